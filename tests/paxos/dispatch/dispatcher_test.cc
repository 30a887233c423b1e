#include "paxos/dispatch/dispatcher.h"

#include "paxos/core/reasons.h"
#include "tests/paxos/session/lone_server.h"

namespace paxos::service::detail::dispatcher_test {
namespace {

using namespace std::chrono_literals;

// It replies with the call, and answers with as many bytes as the question says.
struct Echo final : ServiceMachine {
  CallOutcome Apply(const CallContext& /*context*/, std::string_view call) override {
    return {std::string(call)};
  }
  [[nodiscard]] std::string Answer(std::string_view asked) const override {
    std::string answer(std::stoul(std::string(asked)), 'x');
    return answer;
  }
  [[nodiscard]] std::string Snapshot() const override { return {}; }
  Status Restore(std::string_view /*snapshot*/) override { return Status::Ok(); }
};

class DispatcherTest : public testing::Test, DispatcherOwner {
 protected:
  DispatcherTest() {
    EXPECT_TRUE(dispatcher_.sessions().Start(now_).ok());
    dispatcher_.scheduler().Start([](Instant /*begun*/) { return false; });
  }

  static DispatcherOptions Options() {
    DispatcherOptions options;
    options.sessions.replica.self = NodeId(1);
    options.sessions.replica.life = 1;
    options.sessions.replica.membership = Membership({NodeId(1)});
    options.sessions.replica.levels = {kCoreLevel, 2};
    return options;
  }
  void Pass(Duration time) {
    SessionServer& sessions = dispatcher_.sessions();
    for (const Instant until = now_ + time; now_ < until; now_ += 10ms) {
      if (sessions.node().durable() < disk_.written) sessions.node().OnDurable(disk_.written);
      if (sessions.next_wakeup() <= now_) sessions.OnTime(now_);
      dispatcher_.Drain(now_);
      dispatcher_.EndTurn(now_);
    }
  }
  SessionAnswer Exchange(SessionRequestBody body) {
    EXPECT_TRUE(
        dispatcher_.OnRequest(ConnectionId{1}, Encode(SessionRequest{++id_, std::move(body)}), true)
            .ok());
    Pass(100ms);
    return answers_.at(id_);
  }
  SessionAnswer Ask(const Inquiry& inquiry) { return Exchange(Question{Encode(inquiry)}); }

  Instant Now() override { return now_; }
  void Send(ConnectionId /*to*/, const std::string& bytes) override {
    const SessionResponse response = *paxos::detail::DecodeWithReasons<SessionResponse>(bytes);
    answers_[response.id] = response.answer;
  }
  [[nodiscard]] bool HasRoom(ConnectionId /*connection*/) const override { return has_room_; }
  [[nodiscard]] std::string_view UserOf(ConnectionId /*connection*/) const override { return {}; }
  void OnServerInquiry(const Asker& asker, const Inquiry& /*inquiry*/, bool /*is_admin*/) override {
    dispatcher_.Tell(asker, "the owner");
  }

  Instant now_{1000s};
  bool has_room_ = true;
  RequestId id_;
  std::map<RequestId, SessionAnswer> answers_;
  session_server_test::OwnDisk disk_;
  session_server_test::NoPeers peers_;
  Echo machine_;
  Dispatcher dispatcher_{Options(), machine_, disk_, peers_, *this};
};

TEST_F(DispatcherTest, AnswersForTheMachineAndLeavesTheRestToItsOwner) {
  Pass(3s);
  EXPECT_EQ(Ask(Question{"2"}), SessionAnswer{QuestionAnswered{"xx"}});
  EXPECT_EQ(Ask(LocalInquiry{"1", 0s}),
            SessionAnswer{QuestionAnswered{Encode(LocalReport{"x", 0s})}});
  EXPECT_EQ(Ask(StatusInquiry{}), SessionAnswer{QuestionAnswered{"the owner"}});
}

TEST_F(DispatcherTest, RefusesWhatItCannotReadOrSend) {
  Pass(3s);
  EXPECT_FALSE(dispatcher_.OnRequest(ConnectionId{1}, "\xff", true).ok());
  EXPECT_EQ(std::get<Refused>(Exchange(Question{"\x7f"})).reason, ErrorReason::kOldServers);
  EXPECT_TRUE(std::holds_alternative<Refused>(Ask(Question{std::to_string(2 * kReplyBytesMax)})));
  has_room_ = false;
  EXPECT_EQ(Ask(Question{"1"}), SessionAnswer{RetryReason::kOverloaded});
}

// The machine may want users from the new level on, and cannot be asked.
TEST_F(DispatcherTest, NoCallIsProposedIfTheLevelHasRisenDuringASlice) {
  paxos::detail::ApplyScheduler& scheduler = dispatcher_.scheduler();
  scheduler.RunOn([](const auto& /*slice*/, const auto& /*then*/) {});
  scheduler.Ask({ConnectionId{2}}, 0,
                [](auto& /*machine*/, const auto& /*levels*/) { return QuestionAnswered{}; });
  scheduler.EndTurn();
  Pass(3s);
  EXPECT_EQ(Exchange(SessionCall{SessionId{1}, 1, 1, "add"}),
            SessionAnswer{RetryReason::kOverloaded});
}

}  // namespace
}  // namespace paxos::service::detail::dispatcher_test
