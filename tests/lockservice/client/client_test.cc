// What the lock client promises, by the tags of docs/locks/README.md: S08, S10, S15, S16. S14
// has a file of its own. What it shares with every session client, S01 among it, is tested in
// tests/paxos/session/client_test.cc.
#include "lockservice/client/client.h"

#include "tests/lockservice/client/client_fixture.h"

namespace lockservice::client_client_test {
namespace {

using paxos::SessionError;
using paxos::SessionId;

class ClientTest : public ClientFixture {};

// ---- S08: exactly once -----------------------------------------------------------------------

TEST_F(ClientTest, S08_ARetryIsTheSameRequestWhateverWentWrong) {
  OpenSession();
  Acquire();
  const CallRequest original = Last<CallRequest>();
  ASSERT_EQ(original.seq, 1U);

  Disconnect();
  Connect();
  EXPECT_EQ(Last<CallRequest>(), original) << "after a disconnect";

  Pass(TestClientOptions().answer_timeout);
  EXPECT_FALSE(is_connected);
  Connect();
  EXPECT_EQ(Last<CallRequest>(), original) << "after a time-out";

  Answer(LastId(), NotLeader{});
  EXPECT_FALSE(is_connected);
  Connect();
  EXPECT_EQ(Last<CallRequest>(), original) << "after NotLeader";

  for (RetryReason reason :
       {RetryReason::kOverloaded, RetryReason::kOutcomeUnknown, RetryReason::kSuperseded}) {
    Answer(LastId(), reason);
    sent.clear();
    Pass(milliseconds{100});
    ASSERT_EQ(sent.size(), 1U) << paxos::ToText(reason);
    EXPECT_EQ(Last<CallRequest>(), original) << paxos::ToText(reason);
  }
}

TEST_F(ClientTest, S08_AWaitingAcquireIsAskedForAgainOnTheNextConnection) {
  OpenSession();
  const CallId call = Acquire();
  const CallRequest original = Last<CallRequest>();
  Answer(LastId(), Waiting{});
  Pass(seconds{2});
  EXPECT_TRUE(is_connected) << "an acquire that waits is no reason to leave";
  Disconnect();
  sent.clear();
  Connect();
  ASSERT_FALSE(sent.empty());
  EXPECT_EQ(std::get<CallRequest>(sent.front().body).seq, original.seq);
  EXPECT_EQ(std::get<CallRequest>(sent.front().body).operation, original.operation);
  AnswerCall(sent.front().id, Granted{Token(3)});
  EXPECT_EQ(ResultAs<Granted>(call).token, Token(3));
}

TEST_F(ClientTest, S08_ADuplicateAnswerIsIgnored) {
  OpenSession();
  const CallId call = Acquire();
  AnswerCall(LastId(), Granted{Token(1)});
  AnswerCall(LastId(), Granted{Token(1)});
  EXPECT_TRUE(ResultOf(call).has_value());
  Release(Token(1));
  EXPECT_EQ(client.Holds("door", kOwner, now), std::nullopt) << "it was counted once";
}

TEST_F(ClientTest, S25_WhatNoServerWouldReadIsRefusedAtOnce) {
  OpenSession();
  AcquireOptions acquire{"door", kOwner, Queueing::kWait, std::string(kNoteBytesMax + 1, 'x'), {}};
  client.Acquire(now, acquire);
  Take();
  EXPECT_EQ(sent.size(), 1U) << "a little too long: the servers say why";
  acquire.note.resize(kRequestBytesMax);
  const CallId call = client.Acquire(now, acquire);
  Take();
  EXPECT_EQ(FailureOf(call), CallFailure::kRefused);
  EXPECT_EQ(sent.size(), 1U);
}

// ---- S10: owners and counts -----------------------------------------------------------------

TEST_F(ClientTest, S10_AReentryNeedsAReleaseOfItsOwn) {
  OpenSession();
  for (std::uint32_t count : {1U, 2U}) {
    Acquire();
    AnswerCall(LastId(), Granted{Token(4), count});
  }
  Release(Token(4));
  EXPECT_EQ(client.Holds("door", kOwner, now), Token(4));
  Release(Token(4));
  EXPECT_EQ(client.Holds("door", kOwner, now), std::nullopt);
}

// The second release could only free what the acquire on its way enters again.
TEST_F(ClientTest, S10_AReleaseMoreThanThereWereAcquiresIsRefused) {
  OpenSession();
  Acquire();
  AnswerCall(LastId(), Granted{Token(4)});
  Acquire();
  const RequestId again = LastId();
  Release(Token(4));
  sent.clear();
  EXPECT_EQ(FailureOf(Release(Token(4))), CallFailure::kRefused);
  EXPECT_TRUE(sent.empty());
  AnswerCall(again, Granted{Token(4), 2});
  EXPECT_EQ(client.Holds("door", kOwner, now), Token(4));
}

// The servers have the re-entry already; its answer is late.
TEST_F(ClientTest, S10_AReleaseThatLeavesAReentryIsNotTheLast) {
  OpenSession();
  Acquire();
  AnswerCall(LastId(), Granted{Token(4)});
  Acquire();
  Release(Token(4));
  AnswerCall(LastId(), Released{1});
  EXPECT_EQ(FailureOf(Release(Token(4))), CallFailure::kRefused);
}

TEST_F(ClientTest, S10_AGrantThatIsOverIsForTheServersToRefuse) {
  OpenSession();
  Acquire();
  AnswerCall(LastId(), Granted{Token(4)});
  Release(Token(4));
  AnswerCall(LastId(), Released{});
  sent.clear();
  Release(Token(4));
  ASSERT_EQ(sent.size(), 1U);
  EXPECT_EQ(std::get<lockservice::Release>(Last<CallRequest>().operation).token, Token(4));
}

// A process that took the session over may give back what another acquired.
TEST_F(ClientTest, S10_InAnAdoptedSessionOnlyTheServersCount) {
  client.Adopt(now, SessionId(5), kTtl, 100);
  Connect();
  Acquire();
  AnswerCall(LastId(), Granted{Token(4), 2});
  Release(Token(4));
  sent.clear();
  Release(Token(4));
  EXPECT_EQ(std::get<lockservice::Release>(Last<CallRequest>().operation).token, Token(4));
}

TEST_F(ClientTest, S10_AReleaseThatTheClientHasNoRoomForChangesNoBelief) {
  ClientOptions options = TestClientOptions();
  options.calls_max = 1;
  client = Client(options);
  OpenSession();
  Acquire();
  AnswerCall(LastId(), Granted{Token(4)});
  client.Read(now, GetTotals{});
  EXPECT_EQ(FailureOf(Release(Token(4))), CallFailure::kOverloaded);
  EXPECT_EQ(client.Holds("door", kOwner, now), Token(4));
}

TEST_F(ClientTest, BeliefEndsAsTheReleaseLeaves) {
  OpenSession();
  Acquire();
  AnswerCall(LastId(), Granted{Token(4)});
  ASSERT_EQ(client.Holds("door", kOwner, now), Token(4));
  const CallId call = Release(Token(4));
  EXPECT_EQ(client.Holds("door", kOwner, now), std::nullopt);
  AnswerCall(LastId(), Released{});
  EXPECT_EQ(ResultAs<Released>(call).count, 0U);
}

TEST_F(ClientTest, S09_AReleaseWithAnotherTokenChangesNoBelief) {
  OpenSession();
  Acquire();
  AnswerCall(LastId(), Granted{Token(4)});
  const CallId call = Release(Token(3));
  AnswerCall(LastId(), LockError::kStaleToken);
  EXPECT_EQ(ResultAs<LockError>(call), LockError::kStaleToken);
  EXPECT_EQ(client.Holds("door", kOwner, now), Token(4));
}

// ---- S15: states ----------------------------------------------------------------------------

TEST_F(ClientTest, S15_JeopardyWhenValidityPassesThenSafeWithTheSameToken) {
  OpenSession();
  const paxos::Instant valid_until = client.valid_until();
  Acquire();
  AnswerCall(LastId(), Granted{Token(4)});
  Disconnect();

  Pass(valid_until - now - milliseconds{1});
  EXPECT_EQ(client.Holds("door", kOwner, now), Token(4));
  EXPECT_LE(client.next_wakeup(), valid_until);
  states.clear();
  Pass(milliseconds{1});
  ASSERT_EQ(states.size(), 1U);
  EXPECT_EQ(states[0], (StateChange{SessionId(5), SessionState::kSafe, SessionState::kJeopardy}));
  EXPECT_EQ(client.Holds("door", kOwner, now), std::nullopt);

  Connect();
  AnswerKeepAlive(LastId());
  EXPECT_EQ(states.back().to, SessionState::kSafe);
  EXPECT_EQ(client.Holds("door", kOwner, now), Token(4));
}

TEST_F(ClientTest, S15_LostWhenAServerSaysSoAndForEver) {
  OpenSession();
  Acquire();
  AnswerCall(LastId(), Granted{Token(4)});
  const CallId waiting = Acquire();
  Answer(LastId(), Waiting{});
  Pass(kTtl / 3);
  Answer(LastId(), CommandResult{SessionError::kExpired});
  EXPECT_EQ(states.back().to, SessionState::kLost);
  EXPECT_EQ(client.Holds("door", kOwner, now), std::nullopt);
  EXPECT_EQ(FailureOf(waiting), CallFailure::kSessionLost);
  EXPECT_EQ(FailureOf(Acquire()), CallFailure::kSessionLost);
  EXPECT_EQ(client.state(now), SessionState::kLost);
}

TEST_F(ClientTest, ClosingEndsEveryBeliefAtOnce) {
  OpenSession();
  Acquire();
  AnswerCall(LastId(), Granted{Token(4)});
  const CallId waiting = Acquire();
  const CallId close = client.Close(now);
  EXPECT_EQ(client.Holds("door", kOwner, now), std::nullopt);
  Take();
  EXPECT_EQ(FailureOf(waiting), CallFailure::kNoSession);
  EXPECT_EQ(Last<CloseRequest>().session, SessionId(5));
  Answer(LastId(), CommandResult{paxos::SessionClosed{}});
  ResultAs<paxos::SessionClosed>(close);
}

// ---- S16 ------------------------------------------------------------------------------------

// Each answer takes a tenth of the TTL.
class SlowEnsureTest : public ClientTest {
 protected:
  void SetUp() override {
    OpenSession();
    Pass(seconds{3});
    call = client.Ensure(now, milliseconds{8'900});
    Take();
  }
  void AnswerLate(int times) {
    for (int i = 0; i < times; ++i) {
      EXPECT_FALSE(ResultOf(call).has_value());
      now += milliseconds{995};
      AnswerCall(LastId(), Touched{});
    }
  }
  CallId call;
};

TEST_F(SlowEnsureTest, S16_EndsWithoutATimeLimitWhenEachAnswerComesTooLate) {
  AnswerLate(3);
  EXPECT_EQ(FailureOf(call), CallFailure::kOverloaded);
  EXPECT_EQ(client.pending(), 0U) << "nobody needs another renewal";
}

TEST_F(SlowEnsureTest, S16_GoesOnAfterASlowAnswerOrTwo) {
  AnswerLate(2);
  AnswerCall(LastId(), Touched{});
  EXPECT_EQ(ResultAs<Ensured>(call).valid_until, now + kSpan);
}

// ---- calls without a session, and giving up -------------------------------------------------

// A number from a configuration file, say.
TEST_F(ClientTest, AnAcquireThatNeitherTriesNorWaitsIsRefused) {
  OpenSession();
  // NOLINTNEXTLINE(bugprone-invalid-enum-default-initialization): that is the question
  const CallId call = client.Acquire(now, {.name = "door", .mode = Queueing{}});
  Take();
  EXPECT_EQ(FailureOf(call), CallFailure::kRefused);
  EXPECT_TRUE(sent.empty());
}

TEST_F(ClientTest, AReadIsGivenUpAtItsDeadline) {
  const CallId call = client.Read(now, GetTotals{}, seconds{3});
  Take();
  Pass(seconds{3});
  EXPECT_EQ(FailureOf(call), CallFailure::kUnreachable);
  EXPECT_EQ(client.pending(), 0U);
}

TEST_F(ClientTest, S01_ALocalReadProvesNothingAboutTheSessionOrItsLocks) {
  OpenSession();
  const paxos::Instant valid_until = client.valid_until();
  Pass(seconds{1});
  const CallId call = client.ReadLocal(now, GetLock{"door"});
  Take();
  EXPECT_TRUE(Last<StaleReadRequest>().query == Query(GetLock{"door"}));
  const Holder own{.session = *client.session(), .owner = kOwner, .token = Token(4)};
  Answer(LastId(), StaleResult{{LockView{"door", own}}, milliseconds{3}});
  EXPECT_TRUE(ResultAs<StaleResult>(call).age == milliseconds{3});
  EXPECT_EQ(client.valid_until(), valid_until);
  EXPECT_EQ(client.Holds("door", kOwner, now), std::nullopt);
}

TEST_F(ClientTest, S05_ALocalReadOfATokenTakesNoAge) {
  client.ReadLocal(now, Check{"door", Token(4)}, {.max_age = seconds{5}});
  Connect();
  EXPECT_TRUE(Last<LocalReadRequest>().max_age == seconds{0});
}

TEST_F(ClientTest, S23_AReadOfEventsWithAGreatestAgeDoesNotWait) {
  const ReadEvents events{.name = "door", .wait = seconds{2}};
  const CallId call = client.ReadLocal(now, events, {.max_age = seconds{5}});
  Connect();
  EXPECT_EQ(std::get<ReadEvents>(Last<LocalReadRequest>().query).wait.count(), 0);
  Answer(LastId(), StaleResult{{EventPage{}, paxos::CommandIndex(9)}, seconds{0}});
  EXPECT_TRUE(ResultAs<StaleResult>(call) ==
              (StaleResult{{EventPage{}, paxos::CommandIndex(9)}, seconds{0}}));
}

TEST_F(ClientTest, AReleaseWithoutAnswerGoesOnAfterItsDeadline) {
  OpenSession();
  const CallId call =
      client.Release(now, ReleaseOptions{"door", kOwner, Token(4), milliseconds{200}});
  Take();
  const RequestId id = LastId();
  Pass(milliseconds{200});
  EXPECT_EQ(FailureOf(call), CallFailure::kUnreachable);
  Disconnect();
  sent.clear();
  Connect();
  EXPECT_EQ(sent.front().id, id) << "the lock must not stay held for that";
}

TEST_F(ClientTest, S24_NoticesTheSuccessorOfAClusterThatHadNoIdWhenItAnswered) {
  const auto tell = [this](std::uint64_t id) {
    Answer(paxos::detail::kTieRequest,
           CommandResult{paxos::detail::InstanceNotice(paxos::InstanceId{id})});
  };
  OpenSession();
  tell(1);
  Disconnect();
  client.Read(now, GetTotals{});
  Connect();
  const RequestId read = std::ranges::find_if(sent, [](const Request& each) {
                           return std::holds_alternative<ReadRequest>(each.body);
                         })->id;
  tell(2);
  Answer(read, ReadResult{});
  EXPECT_EQ(client.cluster_changes(), 1U);
}

}  // namespace
}  // namespace lockservice::client_client_test
