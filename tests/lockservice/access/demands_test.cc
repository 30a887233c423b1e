// Every operation and query, with the users who may ask it.
#include "lockservice/access/demands.h"

#include <gtest/gtest.h>

#include <set>

#include "lockservice/objects/leases/script_commit.h"
#include "tests/lockservice/access/users.h"

namespace lockservice::demands_test {
namespace {

constexpr const char* kTakers = "taker admin";
constexpr const char* kReaders = "reader taker breaker admin";
constexpr const char* kWithSessions = "taker other breaker admin";
constexpr const char* kAllUsers = "reader taker other breaker admin";

template <class Request>
std::string WhoMay(Request request) {
  TestUsers users;
  std::string who;
  for (const std::string user : {"", "reader", "taker", "other", "breaker", "admin"}) {
    if constexpr (std::is_same_v<Request, Operation>) {
      if (auto* call = std::get_if<LeaseCall>(&request)) call->tenant.user = user;
    }
    if (users.access.Permit(users.As(user), request).ok())
      who += (who.empty() ? "" : " ") + (user.empty() ? "anonymous" : user);
  }
  return who;
}

template <class Variant>
void ExpectRows(const std::vector<std::pair<Variant, const char*>>& rows) {
  std::set<std::size_t> alternatives;
  for (const auto& [request, who] : rows) {
    alternatives.insert(request.index());
    if constexpr (std::is_same_v<Variant, LeaseAction>) {
      EXPECT_EQ(WhoMay(Operation(LeaseCall{{}, request})), who) << paxos::ToText(request);
    } else if constexpr (std::is_same_v<Variant, RequestBody>) {
      EXPECT_EQ(WhoMay(DemandOf(request)), who) << paxos::ToText(request);
    } else {
      EXPECT_EQ(WhoMay(request), who) << paxos::ToText(request);
    }
  }
  EXPECT_EQ(alternatives.size(), std::variant_size_v<Variant>);
}

const std::vector<Claim> kOwn{{"a/x"}};
const std::vector<Claim> kMixed{{"a/x"}, {"b/x"}};

TEST(DemandsTest, OfOperations) {
  ExpectRows<Operation>({
      {Acquire{"a/x"}, kTakers},
      {Acquire{"a"}, "admin"},
      {Release{"a/x"}, kTakers},
      {Touch{}, kWithSessions},
      {Take{kOwn}, kTakers},
      {Take{kMixed}, "admin"},
      {Give{kOwn}, kTakers},
      {Give{kMixed}, "admin"},
      {Confirm{kOwn}, kTakers},
      {Break{"a/x"}, "breaker admin"},
      {Break{"b/x"}, "admin"},
      {Transact{}, kWithSessions},
      {Transact{.checks = {VersionIs{"a/x"}}}, "taker breaker admin"},
      {Transact{.checks = {HeldWith{"b/x"}}, .writes = {PutValue{"a/x"}}}, "admin"},
      {Transact{.writes = {PutValue{"a/x"}}}, kTakers},
      {Transact{.writes = {PutValue{"a/x"}, DeleteValue{"b/x"}}}, "admin"},
      {Transact{.writes = {AddToValue{"b/x"}}}, "other admin"},
      {Transact{.take = Take{kOwn}}, kTakers},
      {Transact{.gives = {Give{kOwn}, Give{kMixed}}}, "admin"},
      {LeaseCall{}, kWithSessions},
      {Traced{{}, Acquire{"a/x"}}, ""},  // only servers
  });
}

TEST(DemandsTest, OfActionsOnLeases) {
  ExpectRows<LeaseAction>({
      {OpenLease{}, kWithSessions},
      {OpenLease{.take = Take{kOwn}}, kTakers},
      {RenewLease{}, kWithSessions},
      {CloseLease{}, kWithSessions},
      {ContestLease{}, kWithSessions},
      {ResumeLease{}, kWithSessions},
      {detail::OpaqueAction{}, "admin"},
      {EditKeys{.steps = {ListKeys{KeySpan::OfPrefix("a/")}}}, kReaders},
      {EditKeys{.steps = {ListKeys{{"a/", "b"}}}}, "admin"},
      {EditKeys{.steps = {Branch{{CompareKeys{{"b/x"}}}}, PutKey{"a/x"}}}, "admin"},
      {EditKeys{.steps = {DeleteKeys{KeySpan::OfPrefix("a/")}}}, kTakers},
      {EditKeys{.steps = {DeleteKeys{{"a/", ""}}}}, "admin"},
      {EditKeys{.steps = {PutKey{.name = "a/1", .claim = KeyClaim{"a", "a/w"}}}}, kTakers},
      {EditKeys{.steps = {PutKey{.name = "a/1", .claim = KeyClaim{"b/x"}}}}, "admin"},
      {EditKeys{.steps = {PutKey{.name = "a/1", .claim = KeyClaim{"a"}}}}, "admin"},
      {EditKeys{.steps = {PutKey{.name = "a/1", .claim = KeyClaim{"a", "b/w"}}}}, "admin"},
      {TakeInLease{{}, Take{kOwn}}, kTakers},
      {EnterHold{{"a/x"}}, kTakers},
      {EnterHold{{"b/x"}}, "other admin"},
      {LeaveHold{"a/x"}, kTakers},
      {DrawPermits{"a/x"}, kTakers},
      {ActTogether{{{"a/x"}}, {FreeHeld{{"a/x"}}}}, kTakers},
      {detail::ActionFor({{}, {{"a/x"}}, {{"a/x"}}, {{"a/x"}}}), kTakers},
      {detail::ActionFor({{{}, {FreeHeld{{"b/x"}}}}}), "other admin"},
      {detail::ActionFor({.versions = {{"b/x"}}}), "other admin"},
      {detail::ActionFor({.notes = {{"b/x"}}}), "other admin"},
      {detail::ActionFor({.companions = {{"b/x"}}}), "other admin"},
      {ActTogether{{{"b/x"}}, {FreeHeld{{"a/x"}}}}, "admin"},
      {ActTogether{{}, {FreeHeld{{"a/x"}}, OpenLease{.take = Take{{{"b/x"}}}}}}, "admin"},
      {KeepHeld{{"a/x"}}, kTakers},
      {KeepHeld{{"a/x", "b/x"}}, "admin"},
      {RetimeHeld{{{"a/x"}}}, kTakers},
      {RetimeHeld{{{"a/x", "b/x"}}}, "admin"},
      {RewriteHeld{"a/x"}, kTakers},
      {RewriteHeld{"b/x"}, "other admin"},
      {FreeHeld{{"a/x"}}, kTakers},
      {FreeHeld{{"a/x", "b/x"}}, "admin"},
  });
}

TEST(DemandsTest, OfQueries) {
  ExpectRows<Query>({
      {Check{"a/x"}, kReaders},
      {GetLock{"a/x"}, kReaders},
      {GetLock{"a"}, kReaders},  // the root of their tree
      {GetLock{"ab"}, "admin"},
      {GetQueue{"a/x"}, kReaders},
      {DescribeLock{"a/x"}, kReaders},
      {GetValue{"a/x"}, kReaders},
      {GetValue{"a"}, "admin"},
      {ListLocks{"a/"}, kReaders},
      {ListLocks{"a"}, "admin"},
      {ListLocks{""}, "admin"},
      {ListModes{"a/x"}, kReaders},
      {ListValues{"a/"}, kReaders},
      {ListValues{"a"}, "admin"},
      {ReadEvents{"a/x"}, kReaders},
      {ReadEvents{"a/", true}, kReaders},
      {ReadEvents{"", true}, "admin"},
      {ReadEvents{"", true, EndOf(paxos::CommandIndex(UINT64_MAX))}, kAllUsers},
      {DescribeLease{"a/x"}, kReaders},
      {DescribeLease{"", LeaseId(5)}, kAllUsers},
      {GetSession{}, kAllUsers},
      {GetTotals{}, kAllUsers},
      {detail::OpaqueQuery{}, "admin"},
  });
}

TEST(DemandsTest, OfRequests) {
  constexpr const char* kEverybody = "anonymous reader taker other breaker admin";
  ExpectRows<RequestBody>({
      {OpenRequest{}, kWithSessions},
      {CallRequest{}, kWithSessions},
      {CancelRequest{}, kWithSessions},
      {KeepAliveRequest{}, kWithSessions},
      {CloseRequest{}, kWithSessions},
      {ReadRequest{GetLock{"a/x"}}, kReaders},
      {StaleReadRequest{GetLock{"a/x"}}, kReaders},
      {LocalReadRequest{GetLock{"a/x"}}, kReaders},
      {StatusRequest{}, kEverybody},
      {LoginRequest{}, kEverybody},
      {IntroduceRequest{}, kEverybody},
      {MembersRequest{}, kEverybody},
      {ChangeMembersRequest{paxos::AddMember{}}, "admin"},
      {ChangeMembersRequest{paxos::RemoveMember{}}, "admin"},
      {ChangeMembersRequest{paxos::UpdateMember{}}, "admin"},
      {HandOverRequest{}, "admin"},
  });
  EXPECT_EQ(WhoMay(DemandOf(BackupRequest{})), "admin");
}

TEST(DemandsTest, ATreeClaimNeedsTheWholeTree) {
  TestUsers users;
  const Operation tree = Take{{{.name = "a/b/c", .tree = true}}};
  EXPECT_TRUE(users.access.Permit(users.As("taker"), tree).ok());
  EXPECT_TRUE(users.access.Permit(users.As("deep"), Operation(Take{{{"a/b/c"}}})).ok());
  EXPECT_EQ(users.access.Permit(users.As("deep"), tree).message(),
            "user deep may not take the tree below \"a\"");
}

TEST(DemandsTest, TheRootOfATreeIsTakenOnlyWithAnIntention) {
  EXPECT_EQ(WhoMay(Operation(Give{{{"a", Mode::kIntentExclusive}, {"a/x"}}})), kTakers);
  EXPECT_EQ(WhoMay(Operation(Take{{{"a", Mode::kShared}}})), "admin");
}

}  // namespace
}  // namespace lockservice::demands_test
