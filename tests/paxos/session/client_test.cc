// The session client's promises by their numbers: S01, S06, S08, S14, S15, S16. What a user of it
// makes of waits is tested with locks as well (tests/lockservice/client/timed_wait_test.cc).
#include "paxos/session/client.h"

#include "tests/paxos/session/client_fixture.h"

namespace paxos::session_client_test {
namespace {

class SessionClientTest : public SessionClientFixture {};

// ---- S01: validity ---------------------------------------------------------------------------

TEST_F(SessionClientTest, S01_ValidityCountsFromTheSendingOfTheOpenNotFromItsAnswer) {
  client.Open(now, kTtl);
  Connect();
  const Instant sent_at = now;
  Pass(milliseconds{300});
  Answer(LastId(), CommandResult{SessionOpened{SessionId(5), kTtl}});
  EXPECT_EQ(valid_until(), sent_at + kSpan);
}

TEST_F(SessionClientTest, S01_ARequestSentAgainCountsFromItsFirstSending) {
  OpenSessionFor(kTtl);
  Pass(seconds{1});
  const CallId call = Wait();
  const Instant first_sent = now;
  Disconnect();
  Pass(seconds{2});
  Connect();
  AnswerCall(LastId());
  EXPECT_TRUE(IsDone(call));
  EXPECT_EQ(valid_until(), first_sent + kSpan);
}

TEST_F(SessionClientTest, S01_AKeepAliveOnANewConnectionIsANewSending) {
  OpenSessionFor(kTtl);
  Pass(kTtl / 3);
  ASSERT_EQ(Last<KeepAlive>().session, SessionId(5));
  const RequestId first = LastId();
  Disconnect();
  Connect();
  EXPECT_NE(LastId(), first);
  AnswerKeepAlive(LastId());
  EXPECT_EQ(valid_until(), now + kSpan);
}

TEST_F(SessionClientTest, S01_NewsOfALeaderIsNoProofOfLife) {
  OpenSessionFor(kTtl);
  const Instant until = valid_until();
  Pass(seconds{1});
  EXPECT_TRUE(client.OnNewLeader(now, "elsewhere:1"));
  EXPECT_EQ(valid_until(), until);
}

TEST_F(SessionClientTest, S01_AnAnswerToAnEarlierRequestNeverLowersValidity) {
  OpenSessionFor(kTtl);
  Wait();
  const RequestId early = LastId();
  Pass(milliseconds{500});
  Call();
  AnswerCall(LastId());
  const Instant until = valid_until();
  EXPECT_EQ(until, now + kSpan);
  AnswerCall(early);
  EXPECT_EQ(valid_until(), until);
}

// The kernel may have counted a second too little.
TEST_F(SessionClientTest, S01_AfterASuspendValidityEndsASecondSoonerAndIsRenewedAtOnce) {
  OpenSessionFor(kTtl);
  const Instant until = valid_until();
  const CallId call = Wait();
  const RequestId early = LastId();
  now += milliseconds{500};
  client.OnResume(now);
  Take();
  EXPECT_EQ(valid_until(), until - seconds{1});
  const RequestId renewal = LastId();
  EXPECT_EQ(Last<KeepAlive>().session, SessionId(5));
  AnswerCall(early);
  EXPECT_TRUE(IsDone(call));
  EXPECT_EQ(valid_until(), until - seconds{1}) << "what was asked before says less";
  AnswerKeepAlive(renewal);
  EXPECT_EQ(valid_until(), now + kSpan);
}

TEST_F(SessionClientTest, S01_RefusalsAndErrorsRenewNothing) {
  OpenSessionFor(kTtl);
  const Instant until = valid_until();
  Pass(milliseconds{500});
  for (const SessionAnswer& answer :
       {SessionAnswer(RetryReason::kOverloaded), SessionAnswer(Refused{"no"}),
        SessionAnswer(CommandResult{SessionError::kSeqTooFar}),
        SessionAnswer(CommandResult{SessionError::kAnswered})}) {
    Call();
    Answer(LastId(), answer);
    EXPECT_EQ(valid_until(), until);
  }
}

TEST_F(SessionClientTest, S01_WaitingProvesTheSessionAlive) {
  OpenSessionFor(kTtl);
  Pass(milliseconds{500});
  Wait();
  Answer(LastId(), CallWaits{});
  EXPECT_EQ(valid_until(), now + kSpan);
}

TEST_F(SessionClientTest, S01_ASessionTakenOverIsNotBelievedBeforeAServerConfirmsIt) {
  client.Adopt(SessionId(5), kTtl, 900);
  EXPECT_EQ(state(), SessionState::kJeopardy);
  Connect();
  AnswerKeepAlive(LastId());
  EXPECT_EQ(state(), SessionState::kSafe);
  Wait();
  EXPECT_EQ(Last<SessionCall>().seq, 900U);
}

TEST_F(SessionClientTest, KeepsAnIdleSessionAliveEveryThirdOfItsTtl) {
  OpenSessionFor(kTtl);
  Pass(kTtl / 3 - milliseconds{1});
  EXPECT_TRUE(sent.empty());
  EXPECT_LE(client.next_wakeup(), now + milliseconds{1});
  Pass(milliseconds{1});
  ASSERT_EQ(sent.size(), 1U);
  AnswerKeepAlive(LastId());
  EXPECT_EQ(valid_until(), now + kSpan);
}

TEST_F(SessionClientTest, GoesToAnotherServerWhenAKeepAliveIsNotAnsweredByTheTimeOfTheNext) {
  OpenSessionFor(kTtl);
  Pass(kTtl / 3);
  Pass(kTtl / 3);
  EXPECT_FALSE(is_connected);
  Connect();
  EXPECT_EQ(Last<KeepAlive>().session, SessionId(5));
}

// A server that hangs would tell nobody of a grant, and keep everyone behind it waiting.
TEST_F(SessionClientTest, AsksForASignOfLifeWhileACallWaits) {
  client.Open(now, std::chrono::hours{24});
  Connect();
  Answer(LastId(), CommandResult{SessionOpened{SessionId(5), std::chrono::hours{24}}});
  Wait();
  Answer(LastId(), CallWaits{});
  sent.clear();
  Pass(seconds{10});
  ASSERT_EQ(sent.size(), 1U);
  Last<KeepAlive>();
  Pass(seconds{3});
  EXPECT_FALSE(is_connected) << "nor did it answer that";
}

// The queue of a server may be longer than an answer's time: then leaving it helps nobody.
TEST_F(SessionClientTest, ACallThatWasLeftUnansweredIsGivenTwiceTheTime) {
  OpenSessionFor(kTtl);
  Call();
  for (const seconds patience : {seconds{1}, seconds{2}}) {
    Pass(patience - milliseconds{1});
    EXPECT_TRUE(is_connected);
    Pass(milliseconds{1});
    EXPECT_FALSE(is_connected);
    Connect();
  }
}

// ---- S08: exactly once -----------------------------------------------------------------------

TEST_F(SessionClientTest, S08_ARetryIsTheSameRequestWhateverWentWrong) {
  OpenSessionFor(kTtl);
  Wait();
  const SessionCall original = Last<SessionCall>();
  ASSERT_EQ(original.seq, 1U);

  Disconnect();
  Connect();
  EXPECT_EQ(Last<SessionCall>(), original) << "after a disconnect";

  Pass(Options().answer_timeout);
  EXPECT_FALSE(is_connected);
  Connect();
  EXPECT_EQ(Last<SessionCall>(), original) << "after a time-out";

  Answer(LastId(), NotLeader{});
  EXPECT_FALSE(is_connected);
  Connect();
  EXPECT_EQ(Last<SessionCall>(), original) << "after NotLeader";

  for (RetryReason reason :
       {RetryReason::kOverloaded, RetryReason::kOutcomeUnknown, RetryReason::kSuperseded}) {
    Answer(LastId(), reason);
    sent.clear();
    Pass(milliseconds{100});
    ASSERT_EQ(sent.size(), 1U) << ToText(reason);
    EXPECT_EQ(Last<SessionCall>(), original) << ToText(reason);
  }
}

TEST_F(SessionClientTest, S08_AWaitingCallIsAskedForAgainOnTheNextConnection) {
  OpenSessionFor(kTtl);
  const CallId call = Wait();
  const SessionCall original = Last<SessionCall>();
  Answer(LastId(), CallWaits{});
  Pass(seconds{2});
  EXPECT_TRUE(is_connected) << "a call that waits is no reason to leave";
  Disconnect();
  sent.clear();
  Connect();
  ASSERT_FALSE(sent.empty());
  EXPECT_EQ(std::get<SessionCall>(sent.front().body), original);
  AnswerCall(sent.front().id);
  EXPECT_TRUE(IsDone(call));
}

TEST_F(SessionClientTest, S08_AnsweredBelowIsTheLowestSeqWithoutAnAnswer) {
  OpenSessionFor(kTtl);
  Wait();  // 1
  const RequestId first = LastId();
  Call();  // 2
  AnswerCall(LastId());
  Call();  // 3
  EXPECT_EQ(Last<SessionCall>().seq, 3U);
  EXPECT_EQ(Last<SessionCall>().answered_below, 1U);
  AnswerCall(first);
  Call();  // 4
  EXPECT_EQ(Last<SessionCall>().answered_below, 3U);
}

TEST_F(SessionClientTest, S08_ACallThatWaitsHoldsNothingUp) {
  OpenSessionFor(kTtl);
  Wait();  // 1
  const RequestId waiting = LastId();
  Answer(waiting, CallWaits{});
  Call();  // 2
  EXPECT_EQ(Last<SessionCall>().answered_below, 2U);
  EXPECT_EQ(Last<SessionCall>().unanswered, std::vector<std::uint64_t>{1});
  AnswerCall(LastId());
  AnswerCall(waiting);
  Call();  // 3
  EXPECT_EQ(Last<SessionCall>().answered_below, 3U);
  EXPECT_EQ(Last<SessionCall>().unanswered, std::vector<std::uint64_t>{});
}

// Its server has no room to watch it, so it asks again; that must not take the window.
TEST_F(SessionClientTest, S08_AnUnwatchedWaitHoldsNothingUpAndIsAskedForAgain) {
  OpenSessionFor(kTtl);
  Wait();  // 1
  Answer(LastId(), RetryReason::kWaitsUnwatched);
  Call();  // 2
  EXPECT_EQ(Last<SessionCall>().answered_below, 2U);
  EXPECT_EQ(Last<SessionCall>().unanswered, std::vector<std::uint64_t>{1});
  AnswerCall(LastId());
  Pass(seconds{1});
  EXPECT_EQ(Last<SessionCall>().seq, 1U);
}

// Each asking is a command of the log, and there may be as many unwatched waits as the cluster has
// room for.
TEST_F(SessionClientTest, S08_AnUnwatchedWaitIsAskedForEverMoreRarely) {
  OpenSessionFor(kTtl);
  Wait();
  std::size_t asked = 0;
  for (int second = 0; second < 300; ++second) {
    for (const SessionRequest& request : std::exchange(sent, {})) {
      const bool is_keep_alive = std::holds_alternative<KeepAlive>(request.body);
      if (is_keep_alive) {
        AnswerKeepAlive(request.id);
        continue;
      }
      ++asked;
      Answer(request.id, RetryReason::kWaitsUnwatched);
    }
    Pass(seconds{1});
  }
  EXPECT_GT(asked, 25U);
  EXPECT_LT(asked, 80U);
}

// A call that may wait, whose server answers with a reason to ask again.
class SessionClientRestsTest : public SessionClientTest {
 protected:
  void SetUp() override {
    OpenSessionFor(kTtl);
    Wait();
    waiting = LastId();
  }

  // Its rests have grown far beyond the first one.
  void RestLong(RetryReason reason) {
    for (int i = 0; i < 7; ++i) {
      Answer(waiting, reason);
      Pass(milliseconds{300});
    }
  }

  void Reconnect() {
    sent.clear();
    Disconnect();
    Connect();
  }

  void ExpectAFirstUnwatchedRest() {
    sent.clear();
    Answer(waiting, RetryReason::kWaitsUnwatched);
    Pass(milliseconds{20});
    ASSERT_FALSE(sent.empty());
    EXPECT_EQ(LastId(), waiting);
  }

  RequestId waiting;
};

// What it rested before was for another reason, and says nothing of how long it will wait.
TEST_F(SessionClientRestsTest, S08_ThoseOfAnUnwatchedWaitBeginAnew) {
  RestLong(RetryReason::kOverloaded);
  ExpectAFirstUnwatchedRest();
}

// A leader dies under load: its successor has no room for requests at first.
TEST_F(SessionClientRestsTest, S08_ThoseOfAWaitThatWasWatchedBeginAnewToo) {
  Answer(waiting, CallWaits{});
  Reconnect();
  RestLong(RetryReason::kOverloaded);
  ExpectAFirstUnwatchedRest();
}

// The next server may have room to watch it, or its grant.
TEST_F(SessionClientRestsTest, S08_AnUnwatchedWaitIsAskedForAgainOnANewConnection) {
  RestLong(RetryReason::kWaitsUnwatched);
  Answer(waiting, RetryReason::kWaitsUnwatched);
  Reconnect();
  ASSERT_FALSE(sent.empty());
  EXPECT_EQ(sent.front().id, waiting);
}

TEST_F(SessionClientRestsTest, S08_AnOverloadedClusterIsNotAskedSoonerOnANewConnection) {
  Answer(waiting, CallWaits{});
  Reconnect();
  RestLong(RetryReason::kOverloaded);
  Answer(waiting, RetryReason::kOverloaded);
  Reconnect();
  EXPECT_TRUE(sent.empty());
}

// W waits would otherwise put W seqs into each command of the session, and W * W at each
// reconnection.
TEST_F(SessionClientTest, S08_ManyWaitsAreNamedOnlyWhenTheWindowHasToMove) {
  SessionClientOptions options = Options();
  options.window = 64;
  client = ClientWith(options);
  OpenSessionFor(kTtl);
  for (int i = 0; i < 20; ++i) {  // 1..20
    Wait();
    Answer(LastId(), CallWaits{});
  }
  std::size_t named = 0;
  std::uint64_t told = 0;
  for (int i = 0; i < 200; ++i) {
    Call();
    const auto& call = Last<SessionCall>();
    EXPECT_LT(call.seq, told + options.window);
    named += call.unanswered.empty() ? 0 : 1;
    EXPECT_TRUE(!call.unanswered.empty() || call.answered_below == 1) << "a wait's reply may go";
    if (!call.unanswered.empty()) told = call.answered_below;
    AnswerCall(LastId());
  }
  EXPECT_LE(named, 200 / 32 + 1U);
}

TEST_F(SessionClientTest, S08_ManyWaitsAreSeldomNamedWhileTheWindowIsFull) {
  constexpr std::size_t kWaits = 640;
  constexpr std::size_t kStep = 4;
  SessionClientOptions options = Options();
  options.window = 64;
  client = ClientWith(options);
  OpenSessionFor(kTtl);
  for (std::size_t i = 0; i < kWaits; ++i) Wait();
  std::size_t long_lists = 0;
  std::uint64_t told = 0;
  for (std::size_t i = 0; i < kWaits; ++i) {
    ASSERT_GE(sent.size(), std::min<std::size_t>(kWaits, i + options.window - kStep));
    const auto& call = std::get<SessionCall>(sent[i].body);
    told = std::max(told, call.answered_below);
    EXPECT_LT(call.seq, told + options.window) << "the servers would refuse it";
    EXPECT_EQ(call.unanswered.size(), call.answered_below - 1) << "a wait's reply may go";
    long_lists += call.unanswered.size() > 8 ? 1 : 0;
    Answer(sent[i].id, CallWaits{});
  }
  EXPECT_LE(long_lists, kWaits / kStep);
}

TEST_F(SessionClientTest, S08_AWindowThatDidNotMoveIsToldAgain) {
  OpenSessionFor(kTtl);
  for (int i = 0; i < 20; ++i) {
    Wait();
    Answer(LastId(), CallWaits{});
  }
  Call();
  EXPECT_TRUE(Last<SessionCall>().unanswered.empty());
  Answer(LastId(), CommandResult{SessionError::kSeqTooFar});
  Pass(seconds{1});
  EXPECT_EQ(Last<SessionCall>().seq, 21U);
  EXPECT_EQ(Last<SessionCall>().unanswered.size(), 20U);
}

// With more to say it might no longer fit where it fitted before, and be refused while it waits.
TEST_F(SessionClientTest, S08_ARetryRepeatsWhatItSaidOfEarlierCalls) {
  OpenSessionFor(kTtl);
  Wait();
  const SessionCall original = Last<SessionCall>();
  Answer(LastId(), CallWaits{});
  Call();
  AnswerCall(LastId());
  Disconnect();
  sent.clear();
  Connect();
  EXPECT_EQ(std::get<SessionCall>(sent.front().body), original);
}

TEST_F(SessionClientTest, S08_ARetriedOpenHasTheSameNonce) {
  client.Open(now, kTtl);
  Connect();
  const OpenSession original = Last<OpenSession>();
  Disconnect();
  Connect();
  EXPECT_EQ(Last<OpenSession>(), original);
}

TEST_F(SessionClientTest, S08_AnAnswerFromAConnectionThatWasLeftIsIgnored) {
  OpenSessionFor(kTtl);
  const CallId call = Wait();
  const LinkId old = link;
  const RequestId id = LastId();
  Disconnect();
  Connect();
  client.OnAnswer(now, old, id, Refused{"late"});
  Take();
  EXPECT_FALSE(EndOf(call).has_value());
}

TEST_F(SessionClientTest, AsksANewServerOneThingUntilItAnswers) {
  OpenSessionFor(kTtl);
  Wait();
  Call();
  ASSERT_EQ(sent.size(), 2U);
  const RequestId first = sent[0].id;
  Disconnect();
  sent.clear();
  Connect();
  ASSERT_EQ(sent.size(), 1U);
  Answer(first, NotLeader{});
  Connect();
  ASSERT_EQ(sent.size(), 2U) << "the same question to the next server, and nothing else";
  EXPECT_EQ(sent[1].id, first);
  Answer(first, CallWaits{});
  EXPECT_EQ(sent.size(), 3U);
}

TEST_F(SessionClientTest, FollowsEachHintAtOnceAsLongAsItsCallsAreAnswered) {
  OpenSessionFor(kTtl);
  for (const char* leader : {"n2", "n3", "n4"}) {
    Call();
    Answer(LastId(), NotLeader{NodeId(2), leader});
    ASSERT_TRUE(wish.has_value()) << leader;
    EXPECT_EQ(wish->endpoint, leader);
    Connect();
    AnswerCall(LastId());
  }
}

TEST_F(SessionClientTest, AsksAServerThatSaysNothingTheRestAfterAWhile) {
  OpenSessionFor(kTtl);
  Disconnect();
  Ask("door");
  Ask("gate");
  Connect();
  ASSERT_EQ(sent.size(), 1U);
  EXPECT_EQ(client.next_wakeup(), now + milliseconds{100});
  Pass(milliseconds{100});
  ASSERT_EQ(sent.size(), 2U);
  EXPECT_EQ(Last<Question>().payload, "gate");
}

TEST_F(SessionClientTest, AKeepAliveDoesNotWaitForTheFirstAnswer) {
  OpenSessionFor(kTtl);
  Wait();
  Disconnect();
  Pass(kTtl / 3);
  sent.clear();
  Connect();
  ASSERT_EQ(sent.size(), 2U);
  EXPECT_TRUE(std::holds_alternative<KeepAlive>(sent[0].body));
}

TEST_F(SessionClientTest, CallsBeyondTheWindowWaitInLine) {
  SessionClientOptions options = Options();
  options.window = 2;
  client = ClientWith(options);
  OpenSessionFor(kTtl);
  for (int i = 0; i < 3; ++i) Call();
  ASSERT_EQ(sent.size(), 2U);
  AnswerCall(sent[0].id);
  ASSERT_EQ(sent.size(), 3U);
  EXPECT_EQ(Last<SessionCall>().seq, 3U);
}

TEST_F(SessionClientTest, CallsMadeWhileTheSessionOpensAreSentOnceItIs) {
  client.Open(now, kTtl);
  Wait();
  Connect();
  ASSERT_EQ(sent.size(), 1U);
  Answer(LastId(), CommandResult{SessionOpened{SessionId(5), kTtl}});
  EXPECT_EQ(Last<SessionCall>().session, SessionId(5));
}

TEST_F(SessionClientTest, TooManyCallsCompleteAtOnce) {
  SessionClientOptions options = Options();
  options.calls_max = 1;
  client = ClientWith(options);
  OpenSessionFor(kTtl);
  Wait();
  EXPECT_EQ(FailureOf(Wait()), CallFailure::kOverloaded);
}

TEST_F(SessionClientTest, AnOpenThatTheClientHasNoRoomForFailsAlone) {
  SessionClientOptions options = Options();
  options.calls_max = 1;
  client = ClientWith(options);
  const CallId read = Ask("totals");
  const CallId open = client.Open(now, kTtl);
  Take();
  EXPECT_NE(open, read);
  EXPECT_EQ(FailureOf(open), CallFailure::kOverloaded);
  EXPECT_EQ(FailureOf(Wait()), CallFailure::kNoSession);
}

// Who gives a lock back and asks for it again goes to the end of the queue.
TEST_F(SessionClientTest, S06_CallsAreMadeInTheOrderInWhichTheyWereAsked) {
  OpenSessionFor(kTtl);
  Wait();
  AnswerCall(LastId());
  Disconnect();
  Call();
  Wait();
  sent.clear();
  Connect();
  ASSERT_EQ(sent.size(), 1U) << "a new server gets one call";
  EXPECT_EQ(Last<SessionCall>().payload, "do");
}

// ---- S14: calls that may wait -----------------------------------------------------------------

TEST_F(SessionClientTest, S14_AWaitThatIsOverInTimeIsWithdrawnAndTheLogDecides) {
  OpenSessionFor(kTtl);
  for (const SessionResult& first :
       {SessionResult(SessionError::kCancelled), SessionResult(CallAnswered{"done"})}) {
    const CallId call = Wait(seconds{1});
    Answer(LastId(), CallWaits{});
    Pass(seconds{1});
    EXPECT_FALSE(EndOf(call).has_value());
    EXPECT_EQ(Last<CancelCall>().target, Last<CancelCall>().seq - 1);
    Answer(LastId(), CommandResult{CallCancelled{Encode(first)}});
    if (std::holds_alternative<CallAnswered>(first)) {
      EXPECT_TRUE(IsDone(call));
    } else {
      EXPECT_EQ(FailureOf(call), CallFailure::kTimedOut);
    }
  }
}

// It is the state machine that lets a call wait, whatever the caller thinks of waiting.
TEST_F(SessionClientTest, ACallThatIsNeverWithdrawnMayWaitToo) {
  OpenSessionFor(kTtl);
  const CallId call = Call(seconds{2});
  const RequestId id = LastId();
  Answer(id, CallWaits{});
  EXPECT_TRUE(is_connected);
  Pass(seconds{2});
  EXPECT_EQ(FailureOf(call), CallFailure::kUnreachable);
  EXPECT_EQ(LastId(), id) << "no cancel follows";
  AnswerCall(id);
  EXPECT_EQ(ended.back().audience, Audience::kNobody);
  EXPECT_FALSE(ended.back().IsToBeUndone()) << "it went on for its effect";
}

// Its user may have to undo what it did.
TEST_F(SessionClientTest, S14_AnAnswerThatNobodyWaitsForAnyMoreIsSurfacedAsSuch) {
  OpenSessionFor(kTtl);
  const CallId call = Wait(seconds{1});
  const RequestId id = LastId();
  Answer(id, CallWaits{});
  Disconnect();
  Pass(valid_until() - now);
  ASSERT_EQ(FailureOf(call), CallFailure::kSessionLost);
  Connect();
  AnswerCall(id);
  ASSERT_EQ(ended.size(), 2U);
  EXPECT_EQ(ended.back().call, call);
  EXPECT_TRUE(ended.back().IsToBeUndone());
  EXPECT_EQ(ended.back().asked, "wait");
}

TEST_F(SessionClientTest, WhatUndoesACallIsNotUndoneItself) {
  OpenSessionFor(kTtl);
  EXPECT_TRUE(client.CallUnheard("undo"));
  Take();
  AnswerCall(LastId());
  ASSERT_EQ(ended.size(), 1U);
  EXPECT_EQ(ended.back().asked, "undo");
  EXPECT_EQ(ended.back().audience, Audience::kNobody);
  EXPECT_FALSE(ended.back().IsToBeUndone());
}

// Else the next session would begin with it.
TEST_F(SessionClientTest, NothingIsCalledUnheardWithoutASession) {
  OpenSessionFor(kTtl);
  Call();
  Answer(LastId(), CommandResult{SessionError::kExpired});
  EXPECT_FALSE(client.CallUnheard("undo"));
  Take();
  EXPECT_EQ(client.pending(), 0U);
}

// ---- S15: states ----------------------------------------------------------------------------

TEST_F(SessionClientTest, S15_AnotherSessionMayBeOpenedAfterTheLoss) {
  OpenSessionFor(kTtl);
  Call();
  Answer(LastId(), CommandResult{SessionError::kExpired});
  client.Open(now, kTtl);
  Take();
  Answer(LastId(), CommandResult{SessionOpened{SessionId(6), kTtl}});
  EXPECT_EQ(state(), SessionState::kSafe);
  Wait();
  EXPECT_EQ(Last<SessionCall>().session, SessionId(6));
  EXPECT_EQ(Last<SessionCall>().seq, 1U);
}

TEST_F(SessionClientTest, S15_ANewCallInJeopardyBlocksUntilAServerAnswers) {
  OpenSessionFor(kTtl);
  Disconnect();
  Pass(kTtl);
  ASSERT_EQ(state(), SessionState::kJeopardy);
  const CallId call = Wait();
  EXPECT_FALSE(EndOf(call).has_value());
  Connect();
  for (const SessionRequest& request : sent) {
    if (std::holds_alternative<SessionCall>(request.body)) AnswerCall(request.id);
  }
  EXPECT_TRUE(IsDone(call));
  EXPECT_EQ(state(), SessionState::kSafe);
}

// ---- S16 ------------------------------------------------------------------------------------

TEST_F(SessionClientTest, S16_EnsureReturnsAtOnceIfEnoughValidityIsLeft) {
  OpenSessionFor(kTtl);
  const CallId call = Ensure(seconds{5});
  EXPECT_EQ(EndAs<Ensured>(call).valid_until, valid_until());
  EXPECT_TRUE(sent.empty());
}

TEST_F(SessionClientTest, S16_EnsureRenewsIfNeededEachTime) {
  OpenSessionFor(kTtl);
  for (int time = 1; time <= 2; ++time) {
    sent.clear();
    Pass(seconds{3});
    const CallId call = Ensure(seconds{8});
    EXPECT_FALSE(EndOf(call).has_value());
    ASSERT_EQ(sent.size(), 1U) << "time " << time;
    AnswerCall(LastId());
    EXPECT_EQ(EndAs<Ensured>(call).valid_until, now + kSpan);
  }
}

// lockctl renew: the process that opened the session goes on making calls in it.
TEST_F(SessionClientTest, S16_EnsureWithoutASeqOfItsOwnKeepsAlive) {
  client.Adopt(SessionId(5), kTtl, std::nullopt);
  const CallId call = Ensure(seconds{1});
  Connect();
  ASSERT_EQ(sent.size(), 1U);
  AnswerKeepAlive(LastId());
  EXPECT_EQ(EndAs<Ensured>(call).valid_until, now + kSpan);
  EXPECT_EQ(FailureOf(Wait()), CallFailure::kRefused);
}

TEST_F(SessionClientTest, S16_EnsureOutlivesAnAdoptionByAnotherProcess) {
  OpenSessionFor(kTtl);
  Pass(seconds{3});
  const CallId call = Ensure(seconds{8});
  Answer(LastId(), CommandResult{SessionError::kAnswered});
  EXPECT_FALSE(EndOf(call).has_value());
  AnswerKeepAlive(LastId());
  EXPECT_EQ(EndAs<Ensured>(call).valid_until, now + kSpan);
}

TEST_F(SessionClientTest, X1_ACutOffCallThatWasSentOnceWasNotExecuted) {
  OpenSessionFor(kTtl);
  const CallId once = Call();
  Answer(LastId(), CommandResult{SessionError::kAnswered});
  EXPECT_EQ(FailureOf(once), CallFailure::kRefused);
}

// Its first sending may have been, and the answer been dropped since.
TEST_F(SessionClientTest, X1_ACutOffCallThatWasSentTwiceMayHaveBeenExecuted) {
  OpenSessionFor(kTtl);
  const CallId twice = Call();
  Disconnect();
  Connect();
  Answer(LastId(), CommandResult{SessionError::kAnswered});
  EXPECT_EQ(FailureOf(twice), CallFailure::kUnreachable);
}

TEST_F(SessionClientTest, S16_EnsureOfMoreThanTheTtlGivesIsRefused) {
  OpenSessionFor(kTtl);
  for (const milliseconds too_much : {kTtl, kSpan})
    EXPECT_EQ(FailureOf(Ensure(too_much)), CallFailure::kRefused);
}

TEST_F(SessionClientTest, S16_EnsureWithoutATimeLimitEndsWhenThreeAnswersComeTooLate) {
  OpenSessionFor(kTtl);
  Pass(seconds{3});
  const CallId call = Ensure(milliseconds{8'900});
  for (int i = 0; i < 3; ++i) {
    EXPECT_FALSE(EndOf(call).has_value());
    now += milliseconds{995};
    AnswerCall(LastId());
  }
  EXPECT_EQ(FailureOf(call), CallFailure::kOverloaded);
  EXPECT_EQ(client.pending(), 0U) << "nobody needs another renewal";
}

// ---- calls without a session, and giving up -------------------------------------------------

TEST_F(SessionClientTest, WithoutASessionACallFailsAtOnce) {
  EXPECT_EQ(FailureOf(Wait()), CallFailure::kNoSession);
}

TEST_F(SessionClientTest, AQuestionIsGivenUpAtItsDeadline) {
  const CallId call = Ask("totals", seconds{3});
  Pass(seconds{3});
  EXPECT_EQ(FailureOf(call), CallFailure::kUnreachable);
  EXPECT_EQ(client.pending(), 0U);
}

TEST_F(SessionClientTest, ACallWithoutAnswerGoesOnAfterItsDeadline) {
  OpenSessionFor(kTtl);
  const CallId call = Call(milliseconds{200});
  const RequestId id = LastId();
  Pass(milliseconds{200});
  EXPECT_EQ(FailureOf(call), CallFailure::kUnreachable);
  Disconnect();
  sent.clear();
  Connect();
  EXPECT_EQ(sent.front().id, id) << "what it does must be done";
}

TEST_F(SessionClientTest, AnOpenThatFailsTakesTheCallsThatWaitedForItWithIt) {
  const CallId open = client.Open(now, kTtl, seconds{2});
  const CallId call = Wait();
  Pass(seconds{2});
  EXPECT_EQ(FailureOf(open), CallFailure::kUnreachable);
  EXPECT_EQ(FailureOf(call), CallFailure::kNoSession);
  EXPECT_EQ(state(), SessionState::kNone);
}

// What a client with `seed` does while no server can be reached.
std::string TraceOf(std::uint64_t seed) {
  SessionClientOptions options;
  options.endpoints = {"n1"};
  options.seed = seed;
  SessionClient client(options, {});
  Instant now{seconds{1}};
  client.Open(now, seconds{10});
  std::string trace;
  for (int i = 0; i < 50; ++i) {
    client.Advance(now);
    const SessionClientOutput output = client.TakeOutput();
    if (output.connect) client.OnDisconnected(now, output.connect->link);
    trace += ToText(client.next_wakeup()) + " ";
    now += milliseconds{37};
  }
  return trace;
}

TEST(SessionClientDeterminismTest, SameSeedAndInputsGiveTheSameOutputs) {
  EXPECT_EQ(TraceOf(1), TraceOf(1));
  EXPECT_NE(TraceOf(1), TraceOf(2));
}

TEST_F(SessionClientTest, X1_ARefusalInPlaceOfTheReplyEndsACallThatWasSentTwice) {
  OpenSessionFor(kTtl);
  const CallId call = Call();
  Disconnect();
  Connect();
  Answer(LastId(), Refused{"the reply is too large", ErrorReason::kReplyTooLarge});
  EXPECT_EQ(FailureOf(call), CallFailure::kRefused);
  EXPECT_EQ(client.pending(), 0U);
}

TEST_F(SessionClientTest, X1_ARefusedCallIsAskedAgainIfItsReplyLeavesNoRoomForTheCancel) {
  OpenSessionFor(kTtl);
  const CallId call = Call();
  Disconnect();
  Connect();
  const RequestId request = LastId();
  Answer(request, Refused{"the log is full"});
  ASSERT_EQ(Last<CancelCall>().target, 1U);
  Answer(LastId(), CommandResult{SessionError::kSeqTooFar});
  ASSERT_EQ(LastId(), request);
  AnswerCall(request);
  EXPECT_TRUE(IsDone(call));
}

TEST_F(SessionClientTest, ARefusedKeepAliveIsNotRepeatedAtOnce) {
  for (const SessionAnswer& answer :
       {SessionAnswer(RetryReason::kOverloaded), SessionAnswer(Refused{"not permitted"})}) {
    client = ClientWith(Options());
    OpenSessionFor(kTtl);
    Pass(kTtl / 3);
    Last<KeepAlive>();
    const RequestId id = LastId();
    sent.clear();
    Answer(id, answer);
    EXPECT_TRUE(sent.empty());
    Pass(seconds{1});
    EXPECT_EQ(sent.size(), 1U);
  }
}

TEST_F(SessionClientTest, S16_EnsureEndsWhenTheRenewalIsRefused) {
  OpenSessionFor(kTtl);
  Pass(seconds{3});
  const CallId call = Ensure(seconds{8});
  EXPECT_TRUE(client.IsPending(call));
  Answer(LastId(), Refused{"not permitted"});
  EXPECT_EQ(FailureOf(call), CallFailure::kRefused);
  EXPECT_FALSE(client.IsPending(call));
}

TEST_F(SessionClientTest, AnAnswerToWhatWasNeverAskedIsIgnored) {
  const CallId open = client.Open(now, kTtl);
  const CallId call = Call();
  Connect();
  ASSERT_EQ(sent.size(), 1U);
  AnswerCall(RequestId(call.value()));
  EXPECT_FALSE(EndOf(call).has_value());
  EXPECT_FALSE(EndOf(open).has_value());
}

TEST_F(SessionClientTest, WakesUpWhenAnEnsureIsDue) {
  OpenSessionFor(kTtl);
  Disconnect();
  Pass(seconds{3});
  Ensure(seconds{8}, milliseconds{1});
  EXPECT_LE(client.next_wakeup(), now + milliseconds{1});
}

TEST_F(SessionClientTest, AnAnsweredKeepAliveForgetsEarlierTimeouts) {
  client.Open(now, std::chrono::hours{24});
  Connect();
  Answer(LastId(), CommandResult{SessionOpened{SessionId(5), std::chrono::hours{24}}});
  Pass(std::chrono::hours{8});
  Pass(seconds{3});
  ASSERT_FALSE(is_connected);
  Connect();
  AnswerKeepAlive(LastId());
  Pass(std::chrono::hours{8});
  Last<KeepAlive>();
  Pass(seconds{3});
  EXPECT_FALSE(is_connected);
}

TEST_F(SessionClientTest, AFullClientClosesItsSessionAllTheSame) {
  SessionClientOptions options = Options();
  options.calls_max = 1;
  client = ClientWith(options);
  OpenSessionFor(kTtl);
  Ask("door");
  sent.clear();
  const CallId close = client.Close(now);
  Take();
  EXPECT_FALSE(EndOf(close).has_value());
  ASSERT_EQ(states.size(), 1U) << "the user is told that it is closed";
  ASSERT_FALSE(sent.empty());
  Last<CloseSession>();
}

// ---- questions ------------------------------------------------------------------------------

TEST_F(SessionClientTest, AQuestionNeedsNoSession) {
  const CallId call = Ask("who");
  Connect();
  Answer(LastId(), QuestionAnswered{"me"});
  EXPECT_EQ(EndAs<QuestionAnswered>(call).payload, "me");
  EXPECT_EQ(ended.back().asked, "who");
}

// A watch, say: its news come for as long as the connection lasts, and then from the next one.
TEST_F(SessionClientTest, AQuestionThatWaitsIsAskedAgainOnTheNextConnection) {
  const CallId call = Ask("news");
  Connect();
  const RequestId id = LastId();
  Answer(id, CallWaits{});
  Disconnect();
  sent.clear();
  Connect();
  EXPECT_EQ(LastId(), id);
  EXPECT_TRUE(client.IsPending(call));
}

// There may be no session whose keep-alives would tell that the server hangs.
TEST_F(SessionClientTest, AQuestionThatWaitsIsAskedAgainNowAndThen) {
  Ask("news");
  Connect();
  const RequestId id = LastId();
  for (int i = 0; i < 3; ++i) {
    sent.clear();
    Answer(id, CallWaits{});
    Pass(Options().wait_check_interval - milliseconds{1});
    EXPECT_TRUE(sent.empty());
    Pass(milliseconds{1});
    ASSERT_EQ(sent.size(), 1U);
    EXPECT_EQ(LastId(), id);
  }
  Pass(Options().answer_timeout);
  EXPECT_FALSE(is_connected) << "the server hangs";
}

TEST_F(SessionClientTest, AQuestionThatWaitsEndsWhenItsUserStopsAsking) {
  const CallId call = Ask("news");
  Connect();
  Answer(LastId(), CallWaits{});
  client.StopAsking(call);
  Take();
  EXPECT_EQ(FailureOf(call), CallFailure::kCancelled);
  EXPECT_EQ(client.pending(), 0U);
}

TEST_F(SessionClientTest, APayloadThatNoServerReadsIsRefusedAtOnce) {
  OpenSessionFor(kTtl);
  const CallId call = client.Call(now, std::string(1001, 'x'), WhenLate::kGoOn);
  Take();
  const CallError error = EndAs<CallError>(call);
  EXPECT_EQ(error.why, CallFailure::kRefused);
  EXPECT_TRUE(error.message.ends_with("it has 1001 bytes, and the limit is 1000")) << error.message;
  EXPECT_TRUE(sent.empty());
}

}  // namespace
}  // namespace paxos::session_client_test
