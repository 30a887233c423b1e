// The client protocol: every message survives the wire. Its bytes: protocol_golden_test.cc.
#include "lockservice/protocol.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "paxos/codec/archive.h"

namespace lockservice::protocol_test {
namespace {

using paxos::SessionId;
using std::chrono::milliseconds;

std::vector<RequestBody> EveryRequest() {
  return {
      OpenRequest{{1, 2}, milliseconds{10'000}},
      CallRequest{SessionId(5), 7, 6, Acquire{"door", OwnerId(1), Queueing::kTry, "why"}},
      CallRequest{SessionId(5), 8, 6, Release{"door", OwnerId(1), Token(9)}},
      CallRequest{SessionId(5), 9, 6, Touch{}, {2, 5}},
      CancelRequest{SessionId(5), 10, 6, 7, {3, 4}},
      KeepAliveRequest{SessionId(5)},
      CloseRequest{SessionId(5)},
      ReadRequest{ListLocks{"jobs/", "jobs/a", 10}},
      StatusRequest{},
      LoginRequest{{}, "token"},
      MembersRequest{},
      ChangeMembersRequest{{}, paxos::AddMember{{paxos::NodeId(4), "n4", "h:1", "h:2"}}},
      HandOverRequest{{}, paxos::NodeId(2)},
      LocalReadRequest{{{GetLock{"door"}}}, milliseconds{1500}},
  };
}

std::vector<ResponseBody> EveryResponse() {
  return {
      CommandResult{paxos::SessionOpened{SessionId(5), milliseconds{10'000}},
                    paxos::CommandIndex(5)},
      Waiting{},
      NotLeader{paxos::NodeId(3), "10.0.0.3:7201"},
      RetryReason::kSuperseded,
      Refused{"the lock name is empty"},
      ReadResult{LockView{"door", Holder{}, 2}, paxos::CommandIndex(9)},
      StatusResult{},
      MembersResult{},
      ChangeResult{},
  };
}

TEST(ProtocolTest, EveryRequestSurvivesTheWire) {
  for (const RequestBody& body : EveryRequest()) {
    const Request request{RequestId(300), body};
    const auto decoded = paxos::Decode<Request>(paxos::Encode(request));
    ASSERT_TRUE(decoded.has_value()) << paxos::ToText(request) << decoded.error().ToString();
    EXPECT_EQ(*decoded, request);
  }
}

TEST(ProtocolTest, EveryResponseSurvivesTheWire) {
  for (const ResponseBody& body : EveryResponse()) {
    const Response response{RequestId(300), body};
    const auto decoded = paxos::Decode<Response>(paxos::Encode(response));
    ASSERT_TRUE(decoded.has_value()) << paxos::ToText(response) << decoded.error().ToString();
    EXPECT_EQ(*decoded, response);
  }
}

TEST(ProtocolTest, AnyCutOrLongerMessageIsDamaged) {
  for (const RequestBody& body : EveryRequest()) {
    const std::string bytes = paxos::Encode(Request{RequestId(300), body});
    for (std::size_t size = 0; size < bytes.size(); ++size)
      EXPECT_FALSE(paxos::Decode<Request>(bytes.substr(0, size)).has_value());
    EXPECT_FALSE(paxos::Decode<Request>(bytes + '\0').has_value());
  }
}

TEST(ProtocolTest, AnUnknownRetryReasonIsDamaged) {
  std::string bytes = paxos::Encode(Response{RequestId(1), RetryReason::kSuperseded});
  bytes.back() = 5;
  EXPECT_FALSE(paxos::Decode<Response>(bytes).has_value());
}

// As a program for the first release has it.
struct OlderVisitor {
  int operator()(const Acquire& /*operation*/) const { return 1; }
  int operator()(const Release& /*operation*/) const { return 2; }
  int operator()(const Touch& /*operation*/) const { return 3; }

  int operator()(const Check& /*query*/) const { return 1; }
  int operator()(const GetLock& /*query*/) const { return 2; }
  int operator()(const ListLocks& /*query*/) const { return 3; }
  int operator()(const GetQueue& /*query*/) const { return 4; }
  int operator()(const GetSession& /*query*/) const { return 5; }
  int operator()(const GetTotals& /*query*/) const { return 6; }

  int operator()(TokenStanding /*reply*/) const { return 1; }
  int operator()(const LockView& /*reply*/) const { return 2; }
  int operator()(const LockViews& /*reply*/) const { return 3; }
  int operator()(const QueueView& /*reply*/) const { return 4; }
  int operator()(const SessionView& /*reply*/) const { return 5; }
  int operator()(const Totals& /*reply*/) const { return 6; }
};

TEST(ProtocolTest, S31_VisitorsOfTheFirstReleaseGoOnWorking) {
  EXPECT_EQ(std::visit(OlderVisitor{}, Operation(Release{})), 2);
  EXPECT_EQ(std::visit(OlderVisitor{}, Query(GetQueue{})), 4);
  EXPECT_EQ(std::visit(OlderVisitor{}, QueryReply(SessionView{})), 5);
  EXPECT_EQ(std::visit(OlderVisitor{}, QueryReply(LockModes{})), 3);
}

// As the product writes them (objects/older_visitors.h).
struct StrictVisitor {
  template <class Other>
  void operator()(const Other&) const = delete;
  void operator()(const Touch& /*operation*/) const {}
  template <detail::OneOf<StatusRequest, LoginRequest> Listed>
  void operator()(const Listed& /*request*/) const {}
};

TEST(ProtocolTest, AStrictVisitorTakesNoAlternativeForAnother) {
  EXPECT_TRUE((std::is_invocable_v<StrictVisitor, Touch>));
  EXPECT_TRUE((std::is_invocable_v<StrictVisitor, LoginRequest>));
  EXPECT_FALSE((std::is_invocable_v<StrictVisitor, Break>));
  EXPECT_FALSE((std::is_invocable_v<StrictVisitor, ChangeMembersRequest>));
}

}  // namespace
}  // namespace lockservice::protocol_test
