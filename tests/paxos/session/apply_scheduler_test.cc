// The test is the executor: a slice lasts until Finish.
#include "paxos/session/apply_scheduler.h"

#include <stdexcept>

#include "paxos/session/subscriptions.h"
#include "tests/paxos/session/lone_server.h"

namespace paxos::apply_scheduler_test {
namespace {

using namespace std::chrono_literals;
using session_server_test::Texts;

class ApplySchedulerTest : public session_server_test::SessionServerTest {
 protected:
  void SetUp() override {
    SessionServerTest::SetUp();
    Pass(1s);
    session = Open(kAnn);
    machine->may_revoke = false;
    apply.emplace(*server, *machine, 1h, [this](const Asker& to, const SessionAnswer& answer) {
      if (to.request == RequestId{})
        notices[to.connection] = std::get<Refused>(answer).why;
      else
        answers[to.request].push_back(ToText(answer));
    });
    apply->Start([this](Instant /*begun*/) { return pieces_left-- <= 0; });
    apply->RunOn([this](const auto& work, const auto& then) {
      ASSERT_FALSE(slice);
      slice = [=] { work(), then(); };
    });
  }
  void Drain() override {
    if (!apply) return server->Drain(now);
    apply->Drain(now);
    apply->EndTurn();
  }

  void Finish(int pieces) {
    pieces_left = pieces;
    std::exchange(slice, {})();
    Settle();
  }
  void FinishAll() {
    while (slice) Finish(1000);
  }
  RequestId Work() { return Send(kAnn, Call(session, ++seq, "work")); }
  // `asked` gets the letter, and the number of calls that were applied by then.
  RequestId Question(ConnectionId from, char letter, std::size_t bytes = 0) {
    apply->Ask({from, ++last_request}, bytes,
               [=, this](ServiceMachine& /*machine*/, const Levels& /*levels*/) {
                 if (letter == '!') throw std::length_error("oops");
                 asked += letter + std::to_string(machine->applied());
                 return QuestionAnswered{};
               });
    return last_request;
  }
  void BeginQuestion(ConnectionId from, char letter = 'a') {
    Question(from, letter);
    Settle();
  }
  bool IsRenewedAhead() {
    const RequestId request = KeepAlive(kAnn, session);
    Pass(2s);
    return answers.contains(request) && std::holds_alternative<SessionsRenewed>(last_result);
  }

  std::optional<detail::ApplyScheduler> apply;
  std::function<void()> slice;
  int pieces_left = 0;
  SessionId session;
  std::uint64_t seq = 0;
  std::string asked;
  std::map<ConnectionId, std::string> notices;
};

TEST_F(ApplySchedulerTest, HandsOutTheMachineOnlyBetweenSlices) {
  EXPECT_TRUE(apply->TryAccess());
  BeginQuestion(kAnn);
  EXPECT_FALSE(apply->TryAccess());
  EXPECT_EQ(apply->next_wakeup(), now + 200ms);
  FinishAll();
  EXPECT_TRUE(apply->TryAccess());
  EXPECT_EQ(apply->next_wakeup(), kNever);
}

TEST_F(ApplySchedulerTest, C2_ASliceGoesOnInTheSlotWhereTheLastOneEnded) {
  const std::vector calls{Work(), Work(), Work()};
  Settle();
  const RequestId later = Work();
  Settle();
  Finish(2);
  EXPECT_TRUE(answers.contains(calls[1]) && !answers.contains(calls[2]));
  FinishAll();
  EXPECT_EQ(answers[later], Texts{"Answered{payload=\"applied 4\"}"});
  EXPECT_EQ(server->node().backlog().bytes + server->node().backlog().commands, 0U);
}

TEST_F(ApplySchedulerTest, KeepsAMachineThatHasThrown) {
  BeginQuestion(kAnn, '!');
  EXPECT_THROW(Finish(1), std::length_error);
  EXPECT_FALSE(apply->TryAccess());
}

TEST_F(ApplySchedulerTest, CallsAndEachConnectionsQuestionsTakeTurns) {
  for (int i = 0; i < 2; ++i) Question(kAnn, 'a'), Question(kBob, 'b'), Work(), Work();
  for (Settle(); slice;) Finish(1);
  EXPECT_EQ(asked, "a0b1a2b3");
}

TEST_F(ApplySchedulerTest, CallsGetAsMuchTimeAsTheLastQuestionTook) {
  for (int i = 0; i < 2; ++i) Question(kAnn, 'a'), Work(), Work();
  Pass(10ms);
  Pass(20ms);
  for (; slice; Finish(1)) now += 10ms;
  EXPECT_EQ(asked, "a0a3");
}

TEST_F(ApplySchedulerTest, WithoutAnExecutorAsksForATurnWhileQuestionsAreLeft) {
  apply->RunOn({});
  pieces_left = 1;
  Question(kAnn, 'a');
  BeginQuestion(kAnn, 'b');
  EXPECT_EQ(asked, "a0");
  EXPECT_EQ(apply->next_wakeup(), now);
}

TEST_F(ApplySchedulerTest, DropsTheQuestionsOfAClientThatHasLeft) {
  Question(kAnn, 'a');
  BeginQuestion(kBob, 'b');
  apply->OnDisconnect(kAnn);
  FinishAll();
  EXPECT_EQ(asked, "b0");
}

TEST_F(ApplySchedulerTest, BoundsAConnectionsQuestionsAndGivesTheRoomBack) {
  constexpr std::size_t kLarge = 8 << 20;
  for (int round = 0; round < 20; ++round) {
    Question(kAnn, 'a');
    EXPECT_FALSE(answers.contains(Question(kAnn, 'a', kLarge)));
    EXPECT_TRUE(answers.contains(Question(kAnn, 'a')));
    Settle();
    EXPECT_TRUE(apply->Admit(kBob, kLarge));
    EXPECT_FALSE(apply->Admit(kBob, 0));
    if (round % 2 == 0) apply->OnDisconnect(kAnn);
    FinishAll();
  }
}

TEST_F(ApplySchedulerTest, TellsEachWaitingClientWhatIsSlow) {
  BeginQuestion(kBob);
  Work();
  Pass(100ms);
  EXPECT_TRUE(notices.empty());
  apply->OnPushedBack(ConnectionId{3});
  Pass(100ms);
  EXPECT_TRUE(notices[kBob].ends_with("this client's question for 200 ms"));
  EXPECT_TRUE(notices[kAnn].ends_with("another client's question for 200 ms"));
  EXPECT_EQ(notices[ConnectionId{3}], notices[kAnn]);
}

TEST_F(ApplySchedulerTest, PushesBackOnlyOnceACallHasWaited) {
  BeginQuestion(kBob);
  for (const bool is_refused : {false, true}) {
    Pass(2s);
    const RequestId call = Work();
    Settle();
    EXPECT_EQ(answers.contains(call), is_refused);
  }
}

TEST_F(ApplySchedulerTest, T1_RenewsASessionForLongerThanItsTtlDuringOneSlice) {
  BeginQuestion(kBob);
  for (int i = 0; i < 10; ++i) EXPECT_TRUE(IsRenewedAhead());
  FinishAll();
  EXPECT_TRUE(server->sessions().IsAlive(session));
}

TEST_F(ApplySchedulerTest, T1_ConfirmsNoRenewalAfterAClose) {
  BeginQuestion(kBob);
  Ask(kAnn, CloseSession{session});
  EXPECT_FALSE(IsRenewedAhead());
  Finish(1);  // the Close waits for the next slice too
  EXPECT_FALSE(IsRenewedAhead());
  FinishAll();
  BeginQuestion(kBob);
  EXPECT_FALSE(IsRenewedAhead());
}

TEST_F(ApplySchedulerTest, T1_ConfirmsNoRenewalAfterATickThatMayEndTheSession) {
  BeginQuestion(kBob);
  EXPECT_TRUE(IsRenewedAhead());
  Pass(10s);
  Work();
  Ask(kBob, Tick{}, Urgency::kDuty);
  EXPECT_FALSE(IsRenewedAhead());
  Finish(1);  // the next slice foresees the same commands anew
  EXPECT_FALSE(IsRenewedAhead());
}

TEST_F(ApplySchedulerTest, T1_ConfirmsNoRenewalOfAMachineThatMayRevoke) {
  machine->may_revoke = true;
  BeginQuestion(kBob);
  EXPECT_FALSE(IsRenewedAhead());
}

TEST_F(ApplySchedulerTest, T1_ConfirmsRenewalsBetweenTheShortSlicesOfALongBacklog) {
  apply->RunOn({});  // and no slice gets anything done
  Work();
  EXPECT_TRUE(IsRenewedAhead());
  EXPECT_EQ(machine->applied(), 0U);
}

TEST_F(ApplySchedulerTest, E1_ANodeThatFailsDuringASliceSendsNoPage) {
  std::vector<SessionAnswer> told;
  detail::Subscriptions subscriptions(
      *server, *apply, {},
      [&](const Asker& /*to*/, const SessionAnswer& answer) { told.push_back(answer); },
      [](ConnectionId /*connection*/) { return true; });
  ReadEmitted read{.is_from_now = true};
  read.wait = 1s;
  subscriptions.OnRequest(now, {kBob, ++last_request}, read);
  Pass(100ms);
  Work();
  Pass(2s);
  server->node().OnWriteFailed({ErrorCode::kIo, "gone"});
  FinishAll();
  subscriptions.EndTurn(now);
  ASSERT_EQ(told.size(), 2U);
  EXPECT_TRUE(std::holds_alternative<NotLeader>(told.back()));
}

}  // namespace
}  // namespace paxos::apply_scheduler_test
