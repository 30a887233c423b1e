// Calls that wait in the state machine, and what their clients are told.
#include <utility>

#include "tests/net/service/cluster.h"

namespace paxos::service::waiting_calls_test {
namespace {

// "take" waits for a "put". It does not notice that a client has left.
struct Mailbox : ServiceMachine {
  CallOutcome Apply(const CallContext& context, std::string_view call) override {
    if (call == "take") {
      taker = {context.session, context.seq};
      return {};
    }
    return {"sent", {{taker.first, std::exchange(taker.second, 0), "a letter"}}};
  }
  [[nodiscard]] std::string Answer(std::string_view /*question*/) const override {
    return taker.second == 0 ? "idle" : "waits";
  }
  [[nodiscard]] std::string Snapshot() const override { return Encode(taker); }
  Status Restore(std::string_view snapshot) override {
    const auto state = Decode<decltype(taker)>(snapshot);
    if (!state) return state.error();
    taker = *state;
    return Status::Ok();
  }

  std::pair<SessionId, std::uint64_t> taker{};
};

class WaitingCallsTest : public ServiceCluster {
 protected:
  Service& FoundMailbox() {
    EXPECT_EQ(Service::Init(OptionsOf('a'), FoundingOf('a', "a")), Status::Ok());
    return StartMailbox();
  }
  Service& StartMailbox() {
    services_.clear();
    services_['a'] = *Service::Start(OptionsOf('a'), std::make_unique<Mailbox>());
    return *services_['a'];
  }
  // The first time-out of a "take" that says `words`. On a busy machine, a short time-out can
  // pass before the server has said anything.
  testing::AssertionResult TakeTimesOutSaying(const std::string& words) {
    std::string message;
    for (auto timeout = milliseconds{250}; timeout < kPatience; timeout *= 2) {
      const auto client = *Client::Make({.servers = ClientAddress('a'), .timeout = timeout});
      const Result<std::string> reply = client->Call("take").get();
      message = MessageOf(reply);
      if (reply || reply.error().code() != ErrorCode::kTimeout) break;
      if (Says(message, words) && !Says(message, "majority")) return testing::AssertionSuccess();
    }
    return testing::AssertionFailure() << message;
  }
};

TEST_F(WaitingCallsTest, AReplyToAClientThatHasLeftIsDroppedAlsoAtTheNextStart) {
  Service& service = FoundMailbox();
  auto client = ClientOf('a');
  client->Call("take", [](const auto& /*reply*/) {});
  while (*service.Ask("").get() != "waits") std::this_thread::yield();
  client.reset();
  EXPECT_EQ(*service.Call("put").get(), "sent");
  EXPECT_EQ(*service.Call("put").get(), "sent");
  EXPECT_TRUE(lines_.Await("which does not wait. The reply is dropped (1 so far)"));
  EXPECT_FALSE(Says(lines_.text(), "2 so far"));
  EXPECT_EQ(*StartMailbox().Ask("").get(), "idle");
}

TEST_F(WaitingCallsTest, ATimeOutSaysThatTheCallWaits) {
  ASSERT_EQ(*FoundMailbox().Ask("").get(), "idle");
  EXPECT_TRUE(TakeTimesOutSaying("waits in the state machine"));
}

}  // namespace
}  // namespace paxos::service::waiting_calls_test
