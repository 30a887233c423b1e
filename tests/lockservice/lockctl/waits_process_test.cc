// lockctl while it waits: as long as it was told, with or without servers, and never without a
// word.
#include "tests/lockservice/process_cluster.h"

namespace process {
namespace {

class WaitsTest : public ClusterTest {
 protected:
  std::size_t NodeCount() const override { return 1; }

  void Restart() {
    StartNode(0);
    ASSERT_TRUE(AwaitReady(0));
  }
};

// The session would live for ten minutes more.
TEST_F(WaitsTest, AWaitEndsInTimeThoughTheServersHaveLeft) {
  ASSERT_TRUE(Acquire("a", "1h"));
  const auto waiting = StartCtl({"run", "-w", "3", "--ttl", "10m", "a", "--", "true"});
  ASSERT_TRUE(waiting->AwaitErr("waiting: a is held by"));
  KillNode(0);
  EXPECT_EQ(waiting->ExitCode(), 69);
  EXPECT_NE(waiting->Err().find("not granted within 3s: no leader answers at"), std::string::npos)
      << waiting->Err();
}

// A slow machine needs more attempts.
TEST_F(WaitsTest, AWaitEndsSoonAfterItsTimeThoughTheServerHangs) {
  ASSERT_TRUE(Acquire("a", "1h"));
  const auto ends_soon = [&] {
    const auto began = Clock::now();
    const auto waiting = StartCtl({"run", "-w", "2", "a", "--", "true"});
    const bool is_waiting = waiting->AwaitErr("waiting: a is held by");
    node(0).Signal(SIGSTOP);
    const bool is_unanswered = waiting->ExitCode() == 69;
    const auto took = Clock::now() - began;
    node(0).Signal(SIGCONT);
    return is_waiting && is_unanswered && took < milliseconds{3'700};
  };
  EXPECT_TRUE(Eventually(ends_soon));
}

TEST_F(WaitsTest, AWaitWithoutEndSaysWhenServersLeaveAndGoesOnWithThem) {
  const auto held = Acquire("a", "1h");
  ASSERT_TRUE(held);
  const auto waiting = StartCtl({"run", "--ttl", "10m", "a", "--", "echo", "granted"});
  ASSERT_TRUE(waiting->AwaitErr("waiting: a is held by"));
  KillNode(0);
  ASSERT_TRUE(waiting->AwaitErr("waiting for a: no leader answers at"));
  Restart();
  const std::string token = std::to_string(held->token);
  EXPECT_EQ(Ctl({"release", "--session", held->session, "--token", token, "a"}).exit_code, 0);
  EXPECT_EQ(waiting->ExitCode(), 0) << waiting->Err();
  EXPECT_EQ(waiting->Out(), "granted\n");
}

// Its session was renewed before, while it waited.
TEST_F(WaitsTest, WhoeverWaitedForALockHasItForTheWholeTtl) {
  const auto held = Acquire("a", "1h");
  ASSERT_TRUE(held);
  const auto waiting = StartCtl({"acquire", "--ttl", "3s", "a"});
  ASSERT_TRUE(waiting->AwaitErr("waiting: a is held by"));
  const auto before = Clock::now();
  const std::string token = std::to_string(held->token);
  EXPECT_EQ(Ctl({"release", "--session", held->session, "--token", token, "a"}).exit_code, 0);
  EXPECT_EQ(waiting->ExitCode(), 0) << waiting->Err();
  EXPECT_TRUE(Eventually([&] { return !HolderToken("a"); }));
  EXPECT_GE(Clock::now() - before, seconds{3});
}

TEST_F(WaitsTest, WhoeverFindsNoServerSaysSoBeforeItGivesUp) {
  KillNode(0);
  for (const std::vector<std::string>& words : std::vector<std::vector<std::string>>{
           {"get", "a"}, {"ls"}, {"acquire", "a"}, {"renew", "--session", "5"}}) {
    std::vector<std::string> arguments = {"--patience", "2.5"};
    arguments.insert(arguments.end(), words.begin(), words.end());
    const Ended ended = Ctl(arguments);
    EXPECT_EQ(ended.exit_code, 69);
    EXPECT_NE(ended.err.find("still waiting: no leader answers at"), std::string::npos)
        << words[0] << ": " << ended.err;
  }
}

// ---- a job that takes the lock that it runs under -------------------------------------------

TEST_F(WaitsTest, AJobIsToldThatItWouldWaitForItself) {
  const Ended direct = Ctl({"run", "a", "--", LOCKCTL_PATH, "run", "-E", "9", "a", "--", "true"});
  EXPECT_EQ(direct.exit_code, 9);
  EXPECT_NE(direct.err.find("it would wait for itself"), std::string::npos) << direct.err;
  const Ended nested = Ctl(
      {"run", "a", "--", LOCKCTL_PATH, "run", "b", "--", LOCKCTL_PATH, "acquire", "-E", "9", "a"});
  EXPECT_EQ(nested.exit_code, 9) << nested.err;
}

// As under su(1), sudo(8) and script(1).
TEST_F(WaitsTest, SoIsAJobInASessionOfItsOwn) {
  const Ended ended = Ctl({"run", "a", "--", "setsid", "-w", "sh", "-c",
                           std::string(LOCKCTL_WORD) + " run -E 9 a -- true; exit $?"});
  EXPECT_EQ(ended.exit_code, 9);
  EXPECT_NE(ended.err.find("it would wait for itself"), std::string::npos) << ended.err;
}

// It is left alone by `run`, which gives the lock back without it. Here the job goes on until the
// daemon has found out who holds the lock.
TEST_F(WaitsTest, ADaemonMayWaitForTheLockOfTheJobThatStartedIt) {
  const std::string file = dir() / "ran";
  const std::string said = dir() / "said";
  const std::string daemon = "setsid -f " LOCKCTL_WORD " run a -- touch " + file + " 2>" + said +
                             "; until grep -q 'a is held by' " + said + "; do sleep 0.05; done";
  EXPECT_EQ(Ctl({"run", "a", "--", "sh", "-c", daemon}).exit_code, 0);
  EXPECT_TRUE(Eventually([&] { return std::filesystem::exists(file); }));
}

TEST_F(WaitsTest, AScriptThatHoldsTheLockIsToldSo) {
  const auto held = Acquire("a", "1h");
  ASSERT_TRUE(held);
  const Ended ended = Ctl({"run", "-w", "1", "a", "--", "true"}, {{"LOCK_SESSION", held->session}});
  EXPECT_EQ(ended.exit_code, 1);
  EXPECT_NE(ended.err.find("that is LOCK_SESSION"), std::string::npos) << ended.err;
}

// ---- status ---------------------------------------------------------------------------------

class StatusTest : public ClusterTest {};

TEST_F(StatusTest, EachHealthyServerIsASuccessByItself) {
  const std::size_t leader = Leader();
  for (std::size_t i = 0; i < NodeCount(); ++i) {
    const auto is_well = [&] { return Ctl({"--endpoints", endpoint(i), "status"}).exit_code == 0; };
    EXPECT_TRUE(Eventually(is_well)) << "server " << i;
  }
  for (std::size_t i = 0; i < NodeCount(); ++i)
    if (i != leader) KillNode(i);
  EXPECT_TRUE(Eventually([&] { return Ctl({"status"}).exit_code == 75; })) << "nobody leads";
  KillNode(leader);
  EXPECT_EQ(Ctl({"status"}).exit_code, 69);
}

}  // namespace
}  // namespace process
