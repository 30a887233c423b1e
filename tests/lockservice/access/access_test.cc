#include "lockservice/access/access.h"

#include <gtest/gtest.h>

#include "tests/lockservice/access/users.h"

namespace lockservice::access_test {
namespace {

using paxos::net::Certified;

constexpr const char* kAfar = "10.0.0.9:40312";
const Certified kMember{TestUsers::kCluster, Certified::Role::kServer, paxos::NodeId(1)};
const Certified kTakersCertificate{TestUsers::kCluster, Certified::Role::kClient, {}, "taker"};
const Operation kTakeOwn = Acquire{"a/x"};

class AccessTest : public testing::Test, protected TestUsers {
 protected:
  bool Admits(const Credentials& credentials) { return access.Admit(credentials).has_value(); }
  template <class Change>
  void ChangeRules(Change change) {
    Rules rules = *access.rules();
    change(rules.users);
    access.SetRules(rules);
  }
};

// ---- who it is ------------------------------------------------------------------------------

TEST_F(AccessTest, WithoutRulesEverybodyMayDoEverything) {
  Access open;
  const Caller caller = *open.Admit({.remote = kAfar, .user = "ann", .token = "any"});
  EXPECT_EQ(caller.user, "");
  EXPECT_TRUE(open.Permit(caller, Operation(LeaseCall{{Door::kRedis, "bob"}})).ok());
  EXPECT_EQ(open.RightsOf(caller), Rights::All());
}

TEST_F(AccessTest, WithTlsAloneEverybodyNeedsACertificate) {
  access = Access({.cluster = kCluster, .needs_certificate = true});
  EXPECT_FALSE(Admits({.remote = "127.0.0.1:4"}));
  EXPECT_FALSE(Admits({.remote = "[::1]:4"}));
  EXPECT_EQ(access.RightsOf({.door = Door::kHttp, .remote = "127.0.0.1:4"}), Rights{});
  EXPECT_TRUE(Admits({.remote = kAfar, .certificate = kTakersCertificate}));
  const auto refused = access.Admit({.remote = kAfar, .token = "taker"});
  EXPECT_NE(refused.error().message().find("need a client certificate"), std::string::npos);
}

TEST_F(AccessTest, AServerThatWasAdmittedLosesItsRightsWithItsRemoval) {
  Access without_rules({.cluster = kCluster, .members = {kMember.node}, .needs_certificate = true});
  for (Access* each : {&access, &without_rules}) {
    const Caller server = *each->Admit({.door = Door::kRedis, .certificate = kMember});
    ASSERT_TRUE(each->Permit(server, kTakeOwn).ok());
    each->SetMembers({paxos::NodeId(2)});
    EXPECT_EQ(each->Permit(server, kTakeOwn).message(), "this server was removed from the cluster");
    EXPECT_EQ(each->RightsOf(server), Rights{});
  }
}

TEST_F(AccessTest, ATokenSaysWhoItIsAndANameMustAgree) {
  EXPECT_EQ(As("taker").user, "taker");
  EXPECT_TRUE(Admits({.user = "taker", .token = "taker"}));
  EXPECT_TRUE(Admits({.door = Door::kRedis, .user = "default", .token = "taker"}));
  EXPECT_FALSE(Admits({.user = "admin", .token = "taker"}));
  EXPECT_FALSE(Admits({.user = "admin"}));
  EXPECT_FALSE(Admits({.token = "wrong"}));
  EXPECT_FALSE(Admits({.token = DigestOfToken("taker")}));
}

TEST_F(AccessTest, ACertificateCountsOnlyIfTheRulesSaySo) {
  EXPECT_FALSE(Admits({.certificate = kTakersCertificate}));
  ChangeRules([](auto& users) { users["taker"].has_certificate = true; });
  EXPECT_TRUE(access.Permit(*access.Admit({.certificate = kTakersCertificate}), kTakeOwn).ok());
  Certified foreign = kTakersCertificate;
  foreign.cluster = paxos::ClusterId(8);
  EXPECT_FALSE(Admits({.certificate = foreign}));
}

TEST_F(AccessTest, ATokenGoesBeforeACertificate) {
  const Caller caller = *access.Admit({.token = "reader", .certificate = kMember});
  EXPECT_FALSE(access.Permit(caller, kTakeOwn).ok());
  EXPECT_FALSE(Admits({.token = "wrong", .certificate = kMember}));
}

TEST_F(AccessTest, OnlyAMemberMayNameAnotherTenant) {
  const Operation of_redis = LeaseCall{{Door::kRedis, "admin"}};
  EXPECT_TRUE(access.Permit(*access.Admit({.certificate = kMember}), of_redis).ok());
  EXPECT_FALSE(access.Permit(As("admin"), of_redis).ok());
  EXPECT_FALSE(access.Permit(As("taker"), Operation(LeaseCall{{Door::kNative, "rival"}})).ok());
  EXPECT_FALSE(Admits({.certificate = {{kCluster, Certified::Role::kServer, paxos::NodeId(2)}}}));
}

TEST_F(AccessTest, AnAdministratorMayOnlyCloseTheLeaseOfAnotherUser) {
  const auto may = [this](Caller caller, Door door, const LeaseAction& action) {
    caller.door = door;
    return access.Permit(caller, Operation(LeaseCall{{door, "taker"}, action})).ok();
  };
  EXPECT_FALSE(may(As("admin"), Door::kConsul, CloseLease{}));
  EXPECT_FALSE(may(As("admin"), Door::kEtcd, CloseLease{}));
  EXPECT_TRUE(may(As("admin"), Door::kNative, CloseLease{}));
  EXPECT_FALSE(may(As("breaker"), Door::kNative, CloseLease{}));
  EXPECT_FALSE(may(As("admin"), Door::kNative, RenewLease{}));
}

TEST_F(AccessTest, AnAdministratorMayOnlyDeleteKeysWithoutATenant) {
  const auto may = [this](const char* user, const EditStep& step) {
    Caller caller = As(user);
    caller.door = Door::kNative;
    return access.Permit(caller, Operation(LeaseCall{{}, EditKeys{KeySpace::kFlat, {step}}})).ok();
  };
  EXPECT_TRUE(may("admin", DeleteKeys{{"a/x"}}));
  EXPECT_FALSE(may("admin", PutKey{"a/x"}));
  EXPECT_FALSE(may("taker", DeleteKeys{{"a/x"}}));
}

TEST_F(AccessTest, NewRulesHoldForCallersThatWereAdmittedBefore) {
  const Caller taker = As("taker");
  const Caller rival = As("rival");
  const Caller reader = As("reader");
  ChangeRules([](auto& users) {
    users["taker"].token_digests = {DigestOfToken("new")};
    users.erase("rival");
    users["reader"].rights.take = {"a/"};
  });
  EXPECT_EQ(access.Permit(taker, kTakeOwn).message(),
            "this token of user taker is no longer accepted");
  EXPECT_EQ(access.RightsOf(rival), Rights{});
  EXPECT_TRUE(access.Permit(reader, kTakeOwn).ok());
  EXPECT_TRUE(access.Permit(As("new"), kTakeOwn).ok());
}

TEST_F(AccessTest, ARefusalHasNoControlCharacters) {
  EXPECT_EQ(access.Permit(As("reader"), Operation(Acquire{"x\r\n+OK"})).message(),
            "user reader may not take \"x??+OK\"");
}

// ---- what it sees ---------------------------------------------------------------------------

TEST_F(AccessTest, ACycleHidesTheNamesOfOthers) {
  const std::vector<CycleLink> cycle{{{}, {}, "a/x"}, {{}, {}, "b/secret"}};
  const std::vector<CycleLink> shown{{{}, {}, "a/x"}, {{}, {}, "(hidden)"}};
  OperationReply denied = Denied{{}, 0, Denial::kDeadlock, "a/x", 0, {}, cycle};
  QueryReply detail = LockDetail{.cycle = cycle};
  access.Conceal(As("admin"), denied);
  EXPECT_EQ(std::get<Denied>(denied).cycle, cycle);
  access.Conceal(As("taker"), denied);
  access.Conceal(As("taker"), detail);
  EXPECT_EQ(std::get<Denied>(denied).cycle, shown);
  EXPECT_EQ(std::get<LockDetail>(detail).cycle, shown);
}

TEST_F(AccessTest, ADenialHidesALockThatTheCallerMayNotRead) {
  OperationReply reply = Denied{Holder{.note = "secret"}, 3, Denial::kHeldOtherwise, "b/x"};
  access.Conceal(As("taker"), reply);
  EXPECT_EQ(reply, OperationReply(Denied{{}, 0, Denial::kHeldOtherwise, "(hidden)"}));
}

TEST_F(AccessTest, ASessionShowsOnlyTheLocksThatTheCallerMayRead) {
  QueryReply reply = SessionView{true, {{"a"}, {"a/x"}, {"b/x"}}};
  access.Conceal(As("reader"), reply);
  EXPECT_EQ(reply, QueryReply(SessionView{true, {{"a"}, {"a/x"}}}));
}

TEST_F(AccessTest, ASessionShowsItsOriginOnlyBesideALockOrToItsOwnUser) {
  const Origin origin{"10.0.0.9:40312", "taker"};
  const auto shown_to = [&](const char* user, const std::vector<AwaitedLock>& waits) {
    QueryReply reply = SessionView{.origin = origin, .waits = waits};
    access.Conceal(As(user), reply);
    return std::get<SessionView>(reply);
  };
  EXPECT_EQ(shown_to("reader", {{"b/x"}}), SessionView{});
  EXPECT_EQ(shown_to("reader", {{"a/x"}}).origin, origin);
  EXPECT_EQ(shown_to("taker", {}).origin, origin);
}

TEST_F(AccessTest, ALeaseThatIsAskedForByItsIdHidesItsUserAndLabelFromOthers) {
  const LeaseFacts lease{LeaseId(5), {Door::kConsul, "taker"}, {}, "label"};
  QueryReply reply = LeaseView{lease};
  access.Conceal(As("taker"), reply);
  EXPECT_EQ(std::get<LeaseView>(reply).lease, lease);
  access.Conceal(As("rival"), reply);
  EXPECT_EQ(std::get<LeaseView>(reply).lease, (LeaseFacts{lease.id, {Door::kConsul, "(hidden)"}}));
}

// ---- the audit log --------------------------------------------------------------------------

TEST_F(AccessTest, ARefusalIsLoggedAtOnceAndItsRepetitionsAreCounted) {
  for (int i = 0; i < 5; ++i) EXPECT_FALSE(access.Permit(As("reader"), kTakeOwn).ok());
  ASSERT_EQ(lines.size(), 1U);
  EXPECT_EQ(lines[0]["time"].as_string().size(), std::string("2026-12-25T21:56:42.120Z").size());
  lines[0].erase("time");
  EXPECT_EQ(lines[0], boost::json::parse(R"({"user": "reader", "door": "native",
      "remote": "10.0.0.9:40312", "action": "take", "names": ["a/x"], "outcome": "refused",
      "why": "user reader may not take \"a/x\"", "count": 1})"));
  audit.Summarize();
  audit.Summarize();
  ASSERT_EQ(lines.size(), 2U);
  EXPECT_EQ(lines[1]["count"], 4);
}

TEST_F(AccessTest, RefusalsFromManyHostsMakeABoundedNumberOfLines) {
  for (int i = 0; i < 250; ++i)
    EXPECT_FALSE(Admits({.remote = "10.0.0." + std::to_string(i) + ":4", .token = "wrong"}));
  audit.Summarize();
  ASSERT_EQ(lines.size(), 101U);
  EXPECT_EQ(lines.back()["count"], 150);
}

TEST_F(AccessTest, NeitherATokenNorAnUnknownNameIsLogged) {
  EXPECT_FALSE(Admits({.user = "hunter2", .token = "hunter2"}));
  EXPECT_EQ(lines.at(0)["action"], "login");
  EXPECT_EQ(boost::json::serialize(lines[0]).find("hunter2"), std::string::npos);
}

TEST_F(AccessTest, ABreakIsLoggedWithItsReasonAlsoIfItsOutcomeIsNeverHeard) {
  access.Follow(As("breaker"), Break{"a/\xff\n%", "it hangs"})->End(OperationReply(Released{}));
  access.Follow(As("breaker"), Break{"a/x", "again"}).reset();
  ASSERT_EQ(lines.size(), 2U);
  EXPECT_EQ(lines[0]["names"], boost::json::array{"a/%FF%0A%25"});
  EXPECT_EQ(lines[0]["reason"], "it hangs");
  EXPECT_EQ(lines[0]["outcome"], "done");
  EXPECT_EQ(lines[1]["outcome"], "unknown");
}

TEST_F(AccessTest, TakesAreLoggedOnlyIfAllIsAskedFor) {
  EXPECT_EQ(access.Follow(As("taker"), kTakeOwn), nullptr);
  TestUsers all(AuditScope::kAll);
  all.access.Follow(all.As("taker"), kTakeOwn)->End(OperationReply(Granted{Token(9)}));
  EXPECT_EQ(all.lines.at(0)["token"], 9);
  EXPECT_EQ(all.access.Follow(all.As("taker"), Touch{}), nullptr);
}

TEST_F(AccessTest, OnlyAReleaseByNameCanSucceedAndHaveFreedNothing) {
  TestUsers all(AuditScope::kAll);
  for (const LeaseAction& action :
       std::vector<LeaseAction>{FreeHeld{{"a"}}, LeaveHold{"a"}, DrawPermits{"a", 1}})
    all.access.Follow(all.As("taker"), LeaseCall{{}, action})->End(OperationReply(Leased{}));
  EXPECT_EQ(all.lines.at(0)["outcome"], "failed");
  EXPECT_EQ(all.lines.at(1)["outcome"], "done");
  EXPECT_EQ(all.lines.at(2)["outcome"], "done");
}

}  // namespace
}  // namespace lockservice::access_test
