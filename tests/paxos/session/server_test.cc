#include "paxos/session/server.h"

#include "paxos/session/apply_scheduler.h"
#include "paxos/session/gate.h"
#include "tests/paxos/session/lone_server.h"

namespace paxos::session_server_test {
namespace {

const std::string kWoken = "Answered{payload=\"woken\"}";
const std::string kWaiting = ToText(CallWaits{});
const std::string kNowhere = ToText(NotLeader{});

TEST_F(SessionServerTest, AnswersACallWhenItIsApplied) {
  const SessionId session = Open(kAnn);
  const RequestId call = Ask(kAnn, Call(session, 1, "count"));
  EXPECT_EQ(answers[call], Texts{"Answered{payload=\"applied 1\"}"});
  EXPECT_EQ(answered[call], kAnn);
  EXPECT_EQ(server->pending(), 0U);
}

TEST_F(SessionServerTest, TellsThatACallWaitsAndThenWhatEndsItsWait) {
  const RequestId waiting = Ask(kBob, Call(Open(kBob), 1, "park"));
  EXPECT_EQ(answers[waiting], Texts{kWaiting});
  Ask(kAnn, Call(Open(kAnn), 1, "wake"));
  EXPECT_EQ(answers[waiting], (Texts{kWaiting, kWoken}));
  EXPECT_EQ(answered[waiting], kBob);
}

TEST_F(SessionServerTest, AWaitThatEndsInTheTurnInWhichItBeganIsAnsweredOnce) {
  const SessionId ann = Open(kAnn);
  const SessionId bob = Open(kBob);
  const RequestId waiting = Send(kBob, Call(bob, 1, "park"));
  Send(kAnn, Call(ann, 1, "wake"));
  Settle();
  EXPECT_EQ(answers[waiting], Texts{kWoken});
}

TEST_F(SessionServerTest, X1_ARetryOnAnotherConnectionTakesTheAnswerOver) {
  const SessionId bob = Open(kBob);
  const RequestId first = Ask(kBob, Call(bob, 1, "park"));
  const ConnectionId again(9);
  const RequestId second = Ask(again, Call(bob, 1, "park"));
  server->OnDisconnect(kBob);
  Ask(kAnn, Call(Open(kAnn), 1, "wake"));
  EXPECT_EQ(answers[second], (Texts{kWaiting, kWoken}));
  EXPECT_EQ(answered[second], again);
  EXPECT_EQ(answers[first], Texts{kWaiting});
}

// What stuck in a connection that its client has left comes late, and the connection's end behind
// it.
TEST_F(SessionServerTest, X1_ALateRequestOfAnOlderConnectionTakesNoWaitAlong) {
  const ConnectionId left(8);
  const ConnectionId again(9);
  const SessionId bob = Open(left);
  const RequestId second = Ask(again, Call(bob, 1, "park"));
  Ask(left, Call(bob, 1, "park"));
  server->OnDisconnect(left);
  Ask(kAnn, Call(Open(kAnn), 1, "wake"));
  EXPECT_EQ(answers[second].back(), kWoken);
}

TEST_F(SessionServerTest, X1_ARetryAfterTheAnswerGetsTheSameAnswer) {
  const SessionId session = Open(kAnn);
  const RequestId first = Ask(kAnn, Call(session, 1, "count"));
  const RequestId second = Ask(kBob, Call(session, 1, "count"));
  EXPECT_EQ(answers[first], answers[second]);
}

TEST_F(SessionServerTest, X1_ARetriedOpenIsOneSession) {
  const OpenSession open{{1, 2}, 10s};
  const RequestId first = Ask(kAnn, open);
  const RequestId second = Ask(kBob, open);
  EXPECT_EQ(answers[first], answers[second]);
}

TEST_F(SessionServerTest, ForgetsWhatAClosedConnectionAsked) {
  const RequestId waiting = Ask(kBob, Call(Open(kBob), 1, "park"));
  server->OnDisconnect(kBob);
  EXPECT_EQ(server->pending(), 0U);
  Ask(kAnn, Call(Open(kAnn), 1, "wake"));
  EXPECT_EQ(answers[waiting], Texts{kWaiting}) << "nobody is told of its end";
}

// Else a queue longer than its clients' patience fills with copies of what is in it.
TEST_F(SessionServerTest, X1_ACallWhoseConnectionClosedOnItsWayIsProposedOnce) {
  const SessionId session = Open(kAnn);
  const CommandIndex before = server->applied();
  const RequestId first = Send(kAnn, Call(session, 1, "count"));
  server->OnDisconnect(kAnn);
  const RequestId second = Send(kBob, Call(session, 1, "count"));
  Settle();
  EXPECT_EQ(server->applied(), before.next());
  EXPECT_EQ(answers[first], Texts{});
  EXPECT_EQ(answers[second].size(), 1U);
}

TEST_F(SessionServerTest, ACallThatNobodyComesBackForIsForgottenWithItsOutcome) {
  const SessionId ann = Open(kAnn);
  const SessionId bob = Open(kBob);
  const RequestId counts = Send(kAnn, Call(ann, 1, "count"));
  const RequestId waits = Send(kBob, Call(bob, 1, "park"));
  server->OnDisconnect(kAnn);
  server->OnDisconnect(kBob);
  EXPECT_EQ(server->pending(), 2U);
  Settle();
  EXPECT_EQ(server->pending(), 0U);
  EXPECT_EQ(answers[counts].size() + answers[waits].size(), 0U);
}

TEST_F(SessionServerTest, S14_ACancelAnswersTheWaitAsWell) {
  const SessionId bob = Open(kBob);
  const RequestId waiting = Ask(kBob, Call(bob, 1, "park"));
  const RequestId cancel = Ask(kBob, CancelCall{bob, 2, 1, 1});
  EXPECT_EQ(answers[waiting], (Texts{kWaiting, "cancelled"}));
  ASSERT_EQ(answers[cancel].size(), 1U);
  EXPECT_TRUE(answers[cancel].front().starts_with("CallCancelled{"));
}

TEST_F(SessionServerTest, AReadSeesTheMachineOnceAndAnswersItself) {
  Ask(kAnn, Call(Open(kAnn), 1, "count"));
  std::vector<std::uint64_t> seen;
  server->Read(now, Asker{kAnn, ++last_request}, [&](const Asker& asker) {
    seen.push_back(asker.connection == kAnn ? machine->applied() : 0);
  });
  EXPECT_TRUE(seen.empty()) << "it is not confirmed yet";
  Pass(100ms);
  EXPECT_EQ(seen, std::vector<std::uint64_t>{1});
}

TEST_F(SessionServerTest, AReadOfAClosedConnectionIsNotMade) {
  bool is_made = false;
  server->Read(now, Asker{kAnn, ++last_request}, [&](const Asker&) { is_made = true; });
  server->OnDisconnect(kAnn);
  Pass(100ms);
  EXPECT_FALSE(is_made);
}

class LocalReadTest : public SessionServerTest {
 protected:
  using Ages = std::vector<std::optional<Duration>>;

  RequestId ReadLocal(std::optional<Duration> max_age) {
    server->ReadLocal(now, Asker{kAnn, ++last_request}, max_age,
                      [this](const Asker&, std::optional<Duration> age) { ages.push_back(age); });
    return last_request;
  }

  Ages ages;  // of the reads that were answered
};

TEST_F(LocalReadTest, R2_AStateThatMayBeTooOldIsConfirmedFirst) {
  ReadLocal(1h);
  EXPECT_EQ(ages, Ages{}) << "its age is unknown";
  Pass(990ms);
  ReadLocal(1002ms);
  ReadLocal(1001ms);
  EXPECT_EQ(ages, (Ages{0s, 1001ms}));
  Pass(100ms);
  EXPECT_EQ(ages, (Ages{0s, 1001ms, 0s}));
}

TEST_F(LocalReadTest, R2_WithoutALeaderOnlyAReadThatTakesTheAgeIsAnswered) {
  ReadLocal(std::nullopt);
  server->Read(now, Asker{kAnn, ++last_request}, [](const Asker&) {});
  Pass(99ms);
  server->node().Resign(now);
  ReadLocal(std::nullopt);
  const RequestId too_old = ReadLocal(50ms);
  Settle();
  EXPECT_EQ(ages, (Ages{std::nullopt, 101ms}));
  EXPECT_EQ(answers[too_old], Texts{kNowhere});
}

TEST_F(LocalReadTest, R2_AnIdleServerKeepsItsStateYoungWithoutWriting) {
  SessionServerOptions options = Options();
  options.age_check_interval = 1s;
  StartServer(options);
  Pass(100ms);
  EXPECT_TRUE(server->AgeAt(now).has_value()) << "it asks as soon as there is a leader";
  const PersistSeq written = disk.written;
  for (const Instant until = now + 5s; now < until; now = server->next_wakeup()) {
    Settle();
    ASSERT_LT(server->AgeAt(now).value(), 1100ms);
    ASSERT_EQ(server->pending(), 0U);
  }
  EXPECT_EQ(disk.written, written);
}

TEST_F(LocalReadTest, T1_ANewLeaderKeepsAGreatestAgeOnlyOnceItsClockRuns) {
  server->Read(now, Asker{kAnn, ++last_request}, [](const Asker&) {});
  Pass(100ms);
  server->node().Resign(now);
  while (!server->IsLeading()) Pass(10ms);
  ReadLocal(1h);
  Settle();
  EXPECT_EQ(ages, Ages{});
  Pass(100ms);
  EXPECT_EQ(ages, Ages{0s});
}

TEST_F(LocalReadTest, ChecksWithoutAPauseAreRefused) {
  SessionServerOptions options = Options();
  options.age_check_interval = 0s;
  EXPECT_TRUE(options.Validate().message().starts_with("age_check_interval: "));
}

// A client that hears "refused" may well make a new call of it.
TEST_F(SessionServerTest, X1_ACallIsRefusedOnlyIfNoEarlierSendingWasTaken) {
  const SessionId session = Open(kAnn);
  const RequestId counted = Ask(kAnn, Call(session, 1, "count"));
  const RequestId waiting = Ask(kAnn, Call(session, 2, "park"));
  const auto refuse = [&](std::uint64_t seq) {
    server->Refuse(now, Asker{kBob, ++last_request}, Call(session, seq, "count"),
                   Refused{"too many"});
    const RequestId id = last_request;
    Pass(100ms);
    return answers[id];
  };
  EXPECT_EQ(refuse(1), answers[counted]);
  EXPECT_EQ(refuse(2), Texts{kWaiting});
  EXPECT_EQ(refuse(3), Texts{ToText(Refused{"too many"})});
  EXPECT_EQ(answers[waiting], Texts{kWaiting});
}

TEST_F(SessionServerTest, X1_ACallIsNotRefusedIfAnEarlierSendingIsTakenMeanwhile) {
  const SessionCall call = Call(Open(kAnn), 1, "count");
  const RequestId repeated = ++last_request;
  server->Refuse(now, Asker{kBob, repeated}, call, Refused{"too many"});
  Ask(kAnn, call);
  EXPECT_EQ(answers[repeated], Texts{"Answered{payload=\"applied 1\"}"});
}

TEST(ServerAnswerTest, HasTheBytesThatTheClientReads) {
  const SessionResult result = CallAnswered{"done"};
  const EncodedResult encoded{EncodeResult(result), CommandIndex(7)};
  const std::vector<std::pair<ServerAnswer, SessionAnswer>> cases = {
      {encoded, CommandResult{result, CommandIndex(7)}},
      {CallWaits{}, CallWaits{}},
      {NotLeader{NodeId(2), "host2:1"}, NotLeader{NodeId(2), "host2:1"}},
      {RetryReason::kSuperseded, RetryReason::kSuperseded},
      {Refused{"no"}, Refused{"no"}}};
  ASSERT_EQ(cases.size(), std::variant_size_v<ServerAnswer>);
  for (const auto& [answer, read] : cases)
    EXPECT_EQ(EncodeResponse(RequestId(300), answer), Encode(SessionResponse{RequestId(300), read}))
        << answer.index();
}

// It cannot know what the leader has proposed.
TEST_F(SessionServerTest, AServerThatDoesNotLeadRefusesNoCall) {
  const SessionId session = Open(kAnn);
  server->node().Resign(now);
  server->Refuse(now, Asker{kAnn, ++last_request}, Call(session, 1, "count"), Refused{"too many"});
  Settle();
  EXPECT_EQ(answers[last_request], Texts{ToText(NotLeader{})});
}

// ---- keep-alives ----------------------------------------------------------------------------

TEST_F(SessionServerTest, S03_AKeepAliveIsAnsweredOnceItsRenewIsApplied) {
  const SessionId session = Open(kAnn);
  Pass(2s);
  const auto deadline = server->sessions().deadline(session);
  const RequestId first = KeepAlive(kAnn, session);
  Settle();
  EXPECT_EQ(answers[first], Texts{"Renewed{alive=[" + ToText(session) + "]}"});
  EXPECT_GT(server->sessions().deadline(session), deadline);
}

TEST_F(SessionServerTest, S03_KeepAlivesAreGathered) {
  const SessionId session = Open(kAnn);
  KeepAlive(kAnn, session);
  Settle();
  const CommandIndex before = server->applied();
  std::vector<RequestId> asked;
  for (int i = 0; i < 10; ++i) asked.push_back(KeepAlive(kAnn, session));
  Pass(2s);
  for (const RequestId id : asked) EXPECT_EQ(answers[id].size(), 1U);
  EXPECT_LE(server->applied() - before, 2U);
}

TEST_F(SessionServerTest, AKeepAliveOfAnEndedSessionIsToldSo) {
  const SessionId session = Open(kAnn);
  Ask(kAnn, CloseSession{session}, Urgency::kGivesBack);
  const RequestId id = KeepAlive(kAnn, session);
  Pass(2s);
  EXPECT_EQ(answers[id], Texts{"session expired"});
}

// Else an overloaded cluster would end the very sessions that load it.
TEST_F(SessionServerTest, S03_SessionsAreRenewedHoweverFullTheQueueIs) {
  SessionServerOptions options = Options();
  options.replica.pending_commands_max = 2;
  StartServer(options);
  const SessionId session = Open(kAnn);
  std::vector<RequestId> calls;
  for (std::uint64_t seq = 1; seq <= 3; ++seq)
    calls.push_back(Send(kAnn, SessionCall{session, seq, seq, "count"}));
  const RequestId keep_alive = KeepAlive(kAnn, session);
  Settle();
  EXPECT_EQ(answers[calls.back()], Texts{"overloaded"});
  EXPECT_EQ(answers[keep_alive], Texts{"Renewed{alive=[" + ToText(session) + "]}"});
}

TEST_F(SessionServerTest, S07_ASessionThatStopsRenewingEnds) {
  const SessionId session = Open(kAnn);
  const RequestId waiting = Ask(kAnn, Call(session, 1, "park"));
  Pass(10s);
  EXPECT_TRUE(server->sessions().IsAlive(session));
  Pass(1s);
  EXPECT_EQ(answers[waiting], (Texts{kWaiting, "session expired"}));
}

// ---- losing leadership ----------------------------------------------------------------------

TEST_F(SessionServerTest, ALeaderThatLosesItsRoleAnswersEverythingAtOnce) {
  const SessionId ann = Open(kAnn);
  const RequestId waiting = Ask(kBob, Call(Open(kBob), 1, "park"));
  const RequestId call = Send(kAnn, Call(ann, 1, "count"));
  const RequestId keep_alive = KeepAlive(kAnn, ann);
  const RequestId read = ++last_request;
  server->Read(now, Asker{kAnn, read}, [](const Asker&) { ADD_FAILURE(); });
  server->node().Resign(now);
  Settle();
  for (const RequestId id : {waiting, call, keep_alive, read})
    EXPECT_EQ(answers[id].back(), kNowhere);
  EXPECT_EQ(server->pending(), 0U);
}

// Else a client that died meanwhile would get another TTL from a leader that comes back.
TEST_F(SessionServerTest, S03_ALeaderThatComesBackRenewsNothingOfItsEarlierTerm) {
  const SessionId ann = Open(kAnn);
  KeepAlive(kAnn, ann);
  Settle();
  KeepAlive(kAnn, ann);  // gathered for the next round
  server->node().Resign(now);
  Settle();
  while (!server->IsLeading()) Pass(10ms);
  const CommandIndex before = server->applied();
  Pass(990ms);  // an idle log is told the time after that
  EXPECT_EQ(server->applied(), before);
}

// The next Tick is a millisecond away on a clock that does not run.
TEST_F(SessionServerTest, T1_ALeaderWhoseClockStandsStillDoesNotWakeForATick) {
  Ask(kAnn, OpenSession{{1, 1}, 10s});
  Pass(10'099ms);  // the session ends after 10.1 s
  Ask(kAnn, Tick{});
  ASSERT_LT(server->next_wakeup(), now + 2ms);
  server->node().Resign(now);
  Settle();
  while (!server->IsLeading()) Pass(10ms);
  ASSERT_FALSE(server->node().replica().proposer().leading()->since);
  EXPECT_EQ(server->next_wakeup(), server->node().next_wakeup());
}

TEST_F(SessionServerTest, ALeaderThatResignsBeforeItsFirstEntrySendsItsReadersAway) {
  server->Read(now, Asker{kAnn, ++last_request}, [](const Asker&) { ADD_FAILURE(); });
  Settle();
  server->node().Resign(now);
  Pass(2s);
  EXPECT_EQ(answers[last_request], Texts{kNowhere});
}

TEST_F(SessionServerTest, ANodeThatDoesNotLeadSaysSo) {
  server->node().Resign(now);
  Settle();
  EXPECT_EQ(answers[Ask(kAnn, OpenSession{{1, 1}, 10s})], Texts{kNowhere});
  EXPECT_EQ(answers[KeepAlive(kAnn, SessionId(1))], Texts{kNowhere});
}

TEST_F(SessionServerTest, ANodeWhoseDiskFailedLeadsNoMoreWhateverItHears) {
  const RequestId open = Send(kAnn, OpenSession{{1, 1}, 10s});
  server->node().OnWriteFailed({ErrorCode::kIo, "no space left"});
  Settle();
  EXPECT_EQ(answers[open], Texts{kNowhere});
  EXPECT_EQ(answers[Ask(kAnn, OpenSession{{1, 2}, 10s})], Texts{kNowhere});
  EXPECT_EQ(answers[KeepAlive(kAnn, SessionId(1))], Texts{kNowhere});
}

// ---- bounds ---------------------------------------------------------------------------------

TEST_F(SessionServerTest, ABoundThatLetsNobodyWaitMakesNoSense) {
  SessionServerOptions options = Options();
  EXPECT_TRUE(options.Validate().ok()) << options.Validate().ToString();
  options.requests.requests_per_connection_max = 1;
  EXPECT_FALSE(options.Validate().ok());
}

// What they wait for may be in the hands of those that they would keep out.
TEST_F(SessionServerTest, WaitsLeaveRoomForOthers) {
  SessionServerOptions options = Options();
  options.requests.requests_max = 4;
  StartServer(options);
  for (int i = 0; i < 3; ++i)
    EXPECT_EQ(answers[Ask(kBob, Call(Open(kBob), 1, "park"))], Texts{kWaiting});
  const SessionId late = Open(kBob);
  EXPECT_EQ(answers[Ask(kBob, Call(late, 1, "park"))], Texts{"waits unwatched"});
  Ask(kAnn, Call(Open(kAnn), 1, "wake"));
  EXPECT_EQ(answers[Ask(kBob, Call(late, 1, "park"))], Texts{kWoken});
}

class CrampedSessionServerTest : public SessionServerTest {
 protected:
  void SetUp() override {
    SessionServerOptions options = Options();
    options.requests.requests_max = 3;
    options.requests.requests_per_connection_max = 2;
    StartServer(options);
  }
};

TEST_F(CrampedSessionServerTest, TooManyRequestsAreToldToComeBack) {
  const SessionId ann = Open(kAnn);
  const SessionId bob = Open(kBob);
  for (std::uint64_t seq = 1; seq <= 2; ++seq) Send(kAnn, Call(ann, seq, "count"));
  const RequestId beyond_connection = Send(kAnn, Call(ann, 3, "count"));
  Send(kBob, Call(bob, 1, "count"));
  const RequestId beyond_all = Send(kBob, Call(bob, 2, "count"));
  Settle();
  EXPECT_EQ(answers[beyond_connection], Texts{"overloaded"});
  EXPECT_EQ(answers[beyond_all], Texts{"overloaded"});
  EXPECT_EQ(server->pending(), 0U);
}

TEST_F(CrampedSessionServerTest, AWaitMovesToNoConnectionThatIsFull) {
  const SessionId ann = Open(kAnn);
  const SessionId bob = Open(kBob);
  const RequestId waiting = Ask(kAnn, Call(bob, 1, "park"));
  for (std::uint64_t seq = 2; seq <= 3; ++seq) Send(kBob, Call(bob, seq, "count"));
  const RequestId moved = Send(kBob, Call(bob, 1, "park"));
  Settle();
  EXPECT_EQ(answers[moved], Texts{"overloaded"});
  Ask(kAnn, Call(ann, 1, "wake"));
  EXPECT_EQ(answers[waiting], (Texts{kWaiting, kWoken}));
}

// ---- the gate before it. This cluster has no instance id, unless a test raises its level.

class SessionGateTest : public SessionServerTest {
 protected:
  using Finding = detail::SessionGate::Finding;

  void SetUp() override {
    SessionServerTest::SetUp();
    gate.emplace(*server, *this);
  }
  void Tie(const detail::Tie& tie) { gate->OnTies(kBob, Encode(detail::Ties{tie})); }
  std::optional<Finding> Judge(const detail::SessionGate::Use& use) {
    if (gate->Admits(kBob, use)) return Finding::kOwn;
    std::optional<Finding> found;
    gate->Examine(now, {kBob, ++last_request}, use,
                  [&](const Asker& /*to*/, Finding finding) { found = finding; });
    Pass(200ms);
    return found;
  }

  std::optional<detail::SessionGate> gate;
};

TEST_F(SessionGateTest, X1_TheNonceTellsSessionsApartInAClusterWithoutAnId) {
  const SessionId session = Open(kAnn);
  Tie({session, Nonce{8, 1}});
  EXPECT_EQ(Judge({session}), Finding::kNotHere);
  EXPECT_EQ(Judge({session}), Finding::kNotHere);
  Tie({session, Nonce{7, 1}});
  EXPECT_EQ(Judge({session}), Finding::kOwn);
  EXPECT_FALSE(gate->HasUncheckedTies(kBob));
}

TEST_F(SessionGateTest, X1_AnOpenThatIsUnderWayDoesNotTakeInTheStranger) {
  const SessionId next = Open(kAnn).next();
  Tie({next, Nonce{8, 1}});
  Send(kAnn, OpenSession{{7, 2}, 10s});
  EXPECT_EQ(Judge({next}), Finding::kNotHere);
  EXPECT_TRUE(server->sessions().IsAlive(next));
}

TEST_F(SessionGateTest, ASessionOfAClusterWithAnIdIsNotInAClusterWithout) {
  const SessionId session = Open(kAnn);
  Tie({session, std::nullopt, InstanceId(3)});
  EXPECT_EQ(Judge({session}), Finding::kNotHere);
}

TEST_F(SessionGateTest, TellsTheIdWhenTheClusterGetsOneAndThenGoesByIt) {
  SessionServerOptions options = Options();
  options.replica.levels.core = kCoreLevel;
  disk = OwnDisk{};
  server = std::make_unique<SessionServer>(options, *machine, disk, peers, *this);
  ASSERT_TRUE(server->Start(now).ok());
  gate.emplace(*server, *this);
  Tie({});
  EXPECT_EQ(last_result, detail::InstanceNotice({}));
  Pass(5s);
  gate->TellOfNewInstance();
  const InstanceId ours = server->node().replica().instance();
  ASSERT_NE(ours, InstanceId{});
  EXPECT_EQ(last_result, detail::InstanceNotice(ours));
  const SessionId session = Open(kAnn);
  Tie({session, std::nullopt, ours.next()});
  EXPECT_EQ(Judge({session}), Finding::kNotHere);
  Tie({session, std::nullopt, ours});
  EXPECT_EQ(Judge({session}), Finding::kOwn);
}

TEST_F(SessionGateTest, OnlyTheClientThatOpenedItGoesOnInASessionWithoutAnOwner) {
  const detail::SessionGate::Use use{Open(kAnn), detail::SessionOwner(4)};
  EXPECT_EQ(Judge(use), Finding::kOfAnotherUser);
  EXPECT_EQ(Judge({use.session}), Finding::kOwn);
  Tie({use.session, Nonce{7, 1}});
  EXPECT_EQ(Judge(use), Finding::kOwn);
  EXPECT_EQ(Judge(use), Finding::kOwn);
}

TEST_F(SessionGateTest, T1_DoesNotWaitForAMachineThatIsLentOrLags) {
  const SessionId applied = Open(kAnn);
  detail::ApplyScheduler apply(*server, *machine, 10s, {});
  apply.Start({});
  apply.RunOn([](const auto& /*slice*/, const auto& /*then*/) {});
  gate->LookUpBy(apply);
  Ask(kAnn, Tick{});
  Send(kAnn, Tick{});
  Ask(kAnn, OpenSession{{7, 2}, 10s});
  const SessionId chosen(applied.value() + 3);
  apply.Drain(now);
  apply.EndTurn();
  ASSERT_FALSE(apply.TryAccess());
  for (const detail::Tie& tie : detail::Ties{{applied, Nonce{7, 1}}, {chosen, Nonce{7, 2}}}) {
    Tie(tie);
    EXPECT_TRUE(gate->Admits(kBob, {tie.session}));
    Tie({tie.session, Nonce{8, 1}});
    EXPECT_FALSE(gate->Admits(kBob, {tie.session}));
  }
}

TEST_F(SessionGateTest, KeepsNoTiesBeyondTheBoundOrTheConnection) {
  gate->OnTies(kBob, Encode(detail::Ties(detail::kTiesMax + 1)));
  EXPECT_FALSE(gate->HasUncheckedTies(kBob));
  constexpr std::uint64_t kMost = ~std::uint64_t{0};
  const detail::Tie longest{SessionId(kMost), Nonce{kMost, kMost}, InstanceId(kMost)};
  gate->OnTies(kBob, Encode(detail::Ties(detail::kTiesMax, longest)));
  EXPECT_TRUE(gate->HasUncheckedTies(kBob));
  gate->OnDisconnect(kBob);
  EXPECT_FALSE(gate->HasUncheckedTies(kBob));
}

}  // namespace
}  // namespace paxos::session_server_test
