// What clients hear when the log has no room: the reason, if it is certain that nothing was done.
#include <algorithm>

#include "lockservice/client/client.h"
#include "tests/lockservice/server/server_fixture.h"

namespace lockservice::server_full_log_test {
namespace {

using paxos::SessionId;

class FullLogTest : public ServerFixture {
 protected:
  void SetUp() override {
    ServerOptions options = Options();
    options.replica.log_bytes_max = 4096;
    StartServer(options);
    Lead();
    ann = OpenSession(kAnn);
  }
  // With commands of no effect, until one is refused.
  void FillLog() {
    const auto is_refused = [&](RequestId id) {
      return std::holds_alternative<RetryReason>(LastResponseTo(id).response.body);
    };
    while (seq < 1000 && !is_refused(Ask(kAnn, CallRequest{ann, seq, 1, Touch{}}))) ++seq;
    ASSERT_LT(seq, 1000U);
  }

  SessionId ann;
  std::uint64_t seq = 2;
};

TEST_F(FullLogTest, ASessionThatCannotBeOpenedIsToldWhy) {
  FillLog();
  const RequestId open = Ask(kBob, OpenRequest{{7, ++last_nonce}, seconds{10}});
  EXPECT_TRUE(ResponseTo<Refused>(open).why.starts_with("the log is full (4 KiB)"));
}

TEST_F(FullLogTest, ANewAcquireIsToldWhy) {
  FillLog();
  const RequestId acquire = Ask(kAnn, AcquireCall(ann, seq + 1));
  EXPECT_TRUE(ResponseTo<Refused>(acquire).why.starts_with(kLogIsFull));
}

TEST_F(FullLogTest, AKeyIsStillReleasedButNotPut) {
  FillLog();
  const auto is_refused = [this](std::vector<EditStep> steps) {
    const LeaseCall call{{}, EditKeys{.steps = std::move(steps)}};
    const RequestId id = Ask(kAnn, CallRequest{ann, ++seq, 1, call});
    return std::holds_alternative<Refused>(LastResponseTo(id).response.body);
  };
  const PutKey without_lease{.name = "k", .lease = LeaseId{}};
  EXPECT_TRUE(is_refused({without_lease}));
  EXPECT_TRUE(is_refused({CompareKeys{{"k"}, KeyField::kLease}, without_lease}));
  EXPECT_FALSE(
      is_refused({CompareKeys{{"k"}, KeyField::kLease, Relation::kEqual, 7}, without_lease}));
  EXPECT_FALSE(is_refused({DeleteKeys{{"k"}}}));
}

// [X1] Its first sending was granted: without that answer, the lock would be held for nobody.
TEST_F(FullLogTest, AnAcquireThatWasTakenBeforeGetsItsAnswer) {
  const RequestId first = Ask(kAnn, AcquireCall(ann, 1));
  FillLog();
  const RequestId again = Ask(kBob, AcquireCall(ann, 1));
  EXPECT_EQ(ResponseTo<CommandResult>(again).result, ResponseTo<CommandResult>(first).result);
}

// ---- the client ---------------------------------------------------------------------------------

TEST(ClientOfAFullLogTest, SaysWhyNoSessionIsOpened) {
  ClientOptions options;
  options.endpoints = {"host:1"};
  Client client(options);
  const paxos::Instant now{seconds{1000}};
  const CallId open = client.Open(now, seconds{10});
  const LinkId link = client.TakeOutput().connect->link;
  client.OnConnected(now, link);
  const Request sent = client.TakeOutput().send.at(0);
  client.OnResponse(
      now, link,
      Response{sent.id, Refused{"the log is full (4 KiB): ...", paxos::ErrorReason::kLogFull}});
  const std::vector<Completion> done = client.TakeOutput().done;
  ASSERT_EQ(done.size(), 1U);
  EXPECT_EQ(done[0].call, open);
  EXPECT_EQ(done[0].result,
            CallResult(CallError{CallFailure::kOverloaded, "the log is full (4 KiB): ..."}));
}

}  // namespace
}  // namespace lockservice::server_full_log_test
