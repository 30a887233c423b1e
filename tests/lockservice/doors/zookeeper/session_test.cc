// Sessions and their connections: time, resumes, and the flow of bytes.
#include "tests/lockservice/doors/zookeeper/door_fixture.h"

namespace lockservice::doors::zookeeper {
namespace {

using ZooKeeperSessionTest = ZooKeeperTest;
constexpr std::chrono::milliseconds kAskedTimeout = DoorRig::kTimeout;

TEST_F(ZooKeeperSessionTest, ATimeoutIsKeptWithinBounds) {
  EXPECT_EQ(one.greeting.timeout, kAskedTimeout);
  EXPECT_EQ(rig.Connect({0ms}).greeting.timeout, kTimeoutMin);
  EXPECT_EQ(rig.Connect({24h}).greeting.timeout, kTimeoutMax);
}

TEST_F(ZooKeeperSessionTest, PingsKeepASessionAndSilenceEndsIt) {
  one.Ask(Create("/one", "", kEphemeral));
  other.Ask(Create("/other", "", kEphemeral));
  for (int i = 0; i < 6; ++i) {
    rig.Advance(kAskedTimeout / 3);
    EXPECT_EQ(one.Ask(RequestOf(Op::kPing)).code, Code::kOk);
  }
  EXPECT_EQ(one.Ask(GetChildren("/")).Texts(), (Texts{"zookeeper", "one"}));
  EXPECT_TRUE(other.stream.is_closed);
  EXPECT_EQ(rig.Connect(other.greeting).greeting.timeout, 0ms);
}

TEST_F(ZooKeeperSessionTest, S35_NothingIsSentWhileNoRenewalIsConfirmed) {
  one.Ask(Exists("/a", Watching::kYes));
  rig.AdvanceWithoutAnswers(kAskedTimeout / 3 + 1ms);
  one.Send(RequestOf(Op::kPing));
  EXPECT_EQ(one.stream.queue, "");
  rig.gateway.Deliver();
  EXPECT_EQ(one.Take().code, Code::kOk);
}

TEST_F(ZooKeeperSessionTest, S35_ALateRenewalCountsFromWhenItWasSent) {
  rig.AdvanceWithoutAnswers(kAskedTimeout / 3 + 1ms);
  one.Send(RequestOf(Op::kPing));
  rig.AdvanceWithoutAnswers(kAskedTimeout / 3 + 1ms);
  rig.gateway.failure = {paxos::ErrorCode::kTimeout, "no leader"};
  rig.gateway.Deliver();
  EXPECT_EQ(one.stream.queue, "");
  EXPECT_TRUE(one.stream.is_closed);
}

TEST_F(ZooKeeperSessionTest, ANotificationDoesNotWaitForTheNextPing) {
  rig.Advance(kAskedTimeout / 5);
  one.Ask(Exists("/a", Watching::kYes));
  rig.Advance(kAskedTimeout / 10);
  rig.Advance(kAskedTimeout / 10);
  other.Ask(Create("/a"));
  EXPECT_EQ(one.TakeEvents(), Texts{"created /a"});
}

TEST_F(ZooKeeperSessionTest, AResumeNeedsThePassword) {
  one.Ask(Create("/a", "", kEphemeral));
  one.HangUp();
  EXPECT_EQ(
      rig.Connect({kAskedTimeout, one.greeting.session, other.greeting.password}).greeting.timeout,
      0ms);
  DoorRig::Client& again = rig.Connect(one.greeting);
  EXPECT_EQ(again.greeting.session, one.greeting.session);
  EXPECT_EQ(again.Ask(Exists("/a")).code, Code::kOk);
}

TEST_F(ZooKeeperSessionTest, S35_AResumeShutsOutTheWritesOfTheFormerConnection) {
  const LeaseId lease{static_cast<std::uint64_t>(one.greeting.session)};
  rig.gateway.Native(LeaseCall{{Door::kZooKeeper}, ResumeLease{lease}});  // at another server
  EXPECT_EQ(one.Ask(Create("/late")).xid, 0);
  EXPECT_TRUE(one.stream.is_closed);
  EXPECT_EQ(rig.Connect(one.greeting).Ask(Create("/late")).code, Code::kOk);
}

TEST_F(ZooKeeperSessionTest, AResumeClosesTheFormerConnectionAtTheSameServer) {
  rig.Connect(one.greeting);
  EXPECT_TRUE(one.stream.is_closed);
}

TEST_F(ZooKeeperSessionTest, ACloseCountsAlsoIfItsClientHangsUpBehindIt) {
  one.Send(Create("/a", "", kEphemeral));
  one.Send(RequestOf(Op::kClose));
  one.HangUp();
  EXPECT_EQ(other.Ask(Exists("/a")).code, Code::kNoNode);
}

TEST_F(ZooKeeperSessionTest, AfterABreakTheConnectionIsClosedAndTheNodeStaysForItsTimeout) {
  one.Ask(Create("/a"));
  const std::string node = one.Ask(Create("/a/lock-", "", kContender)).Text();
  rig.gateway.Native(Break{.name = "/a", .reason = "a test"});
  rig.Advance(kAskedTimeout / 4);
  EXPECT_TRUE(one.stream.is_closed);
  EXPECT_EQ(rig.Connect(one.greeting).greeting.timeout, 0ms);
  EXPECT_EQ(other.Ask(Exists(node)).code, Code::kOk);
}

TEST_F(ZooKeeperSessionTest, ACloseEndsItsNodes) {
  one.Ask(Create("/a", "", kEphemeral));
  EXPECT_EQ(one.Ask(RequestOf(Op::kClose)).code, Code::kOk);
  EXPECT_TRUE(one.stream.is_closed);
  EXPECT_EQ(other.Ask(Exists("/a")).code, Code::kNoNode);
}

TEST_F(ZooKeeperSessionTest, R1_NoReadIsAnsweredWithoutAQuorum) {
  one.Ask(Create("/a"));
  EXPECT_EQ(one.Ask(Exists("/a")).code, Code::kOk);
  rig.gateway.failure = {paxos::ErrorCode::kUnavailable, "no leader"};
  EXPECT_EQ(one.Ask(Exists("/a")).xid, 0);
  EXPECT_EQ(other.Ask(GetChildren("/")).xid, 0);
  EXPECT_TRUE(one.stream.is_closed && other.stream.is_closed);
}

TEST_F(ZooKeeperSessionTest, R1_ReadsShareAConfirmationOnlyIfTheyCameBeforeItBegan) {
  const std::uint64_t before = rig.gateway.counted.reads;
  for (int i = 0; i < 5; ++i) one.Send(Exists("/a"));
  rig.gateway.Deliver();
  for (int i = 0; i < 5; ++i) EXPECT_EQ(one.Take().code, Code::kNoNode);
  EXPECT_EQ(rig.gateway.counted.reads - before, 2U);  // for the first, and for the other four
}

TEST_F(ZooKeeperSessionTest, AnUnknownOutcomeClosesTheConnectionAndOverloadDoesNot) {
  rig.gateway.failure = {paxos::ErrorCode::kOverloaded, "too many"};
  EXPECT_EQ(one.Ask(Create("/a")).code, Code::kTryAgain);
  rig.gateway.failure = {paxos::ErrorCode::kTimeout, "no leader"};
  EXPECT_EQ(one.Ask(Create("/a")).xid, 0);
  EXPECT_TRUE(one.stream.is_closed);
}

TEST_F(ZooKeeperSessionTest, AServerThatCannotServeNeverSaysThatASessionHasEnded) {
  rig.gateway.failure = {paxos::ErrorCode::kUnavailable, "no leader"};
  EXPECT_FALSE(rig.Accept().Greet(one.greeting));
}

TEST_F(ZooKeeperSessionTest, RequestsAreServedInOrderHoweverTheirBytesCome) {
  std::string bytes;
  for (const std::string& request : {Create("/a", "v"), GetData("/a"), Delete("/a"), Exists("/a")})
    Writer(bytes).Text(WithInt("", 1) + request);
  for (const char byte : bytes) one.SendBytes({&byte, 1});
  rig.gateway.Deliver();
  EXPECT_EQ(one.Take().Text(), "/a");
  EXPECT_EQ(one.Take().Text(), "v");
  EXPECT_EQ(one.Take().code, Code::kOk);
  EXPECT_EQ(one.Take().code, Code::kNoNode);
}

TEST_F(ZooKeeperSessionTest, AClientThatDoesNotReadIsHeldBack) {
  one.Ask(Create("/a", std::string(kValueBytesMax, 'x')));
  for (int i = 0; i < 1000; ++i) one.Send(GetData("/a"));
  rig.gateway.Deliver();
  EXPECT_LT(one.stream.queue.size(), Connection::kUnsentBytesMax + 2 * kValueBytesMax);
  EXPECT_TRUE(one.stream.is_paused);
  while (!one.stream.queue.empty()) one.Drain();
  EXPECT_FALSE(one.stream.is_paused);
}

TEST_F(ZooKeeperSessionTest, HalfSentRequestsCountInTheBudgetOfTheStreams) {
  Budget& budget = rig.gateway.budgets().stream_bytes;
  budget.SetLimit(StreamBytes::kFreeBytes);
  const std::string beginning =
      WithInt("", Connection::kRequestBytesMax) + std::string(2 * StreamBytes::kFreeBytes - 4, 'x');
  one.SendBytes(beginning);
  EXPECT_EQ(budget.used(), budget.limit());
  DoorRig::Client& other = rig.Accept();
  ASSERT_TRUE(other.Greet({kAskedTimeout}));
  EXPECT_EQ(other.Ask(Create("/a")).code, Code::kOk);
  other.SendBytes(beginning);
  EXPECT_TRUE(other.stream.is_closed);
  EXPECT_FALSE(one.stream.is_closed);
  EXPECT_EQ(budget.refusals(), 1U);
}

TEST_F(ZooKeeperSessionTest, AnotherProtocolIsClosedAndFourLetterWordsAreAnswered) {
  const auto answer_to = [this](std::string_view bytes) {
    DoorRig::Client& client = rig.Accept();
    client.SendBytes(bytes);
    EXPECT_TRUE(client.stream.is_closed);
    return client.stream.queue;
  };
  EXPECT_EQ(answer_to("GET / HTTP/1.1\r\n"), "");
  EXPECT_EQ(answer_to("ruok\n"), "imok");
  EXPECT_NE(answer_to("srvr").find("Mode: follower"), std::string::npos);
  rig.gateway.failure = {paxos::ErrorCode::kUnavailable, "no leader"};
  EXPECT_NE(answer_to("srvr").find("not currently serving"), std::string::npos);
}

TEST_F(ZooKeeperSessionTest, LastsForItsWholeTimeoutAfterEachAnswer) {
  for (auto pause = 0ms; pause < kAskedTimeout / 2; pause += 300ms) {
    DoorRig::Client& client = rig.Connect();
    rig.Advance(pause);
    client.Ask(RequestOf(Op::kPing));
    client.HangUp();
    rig.Advance(kAskedTimeout);
    EXPECT_EQ(rig.Connect(client.greeting).greeting.timeout, kAskedTimeout) << pause.count();
  }
}

}  // namespace
}  // namespace lockservice::doors::zookeeper
