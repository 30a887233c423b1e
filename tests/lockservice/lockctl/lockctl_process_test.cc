// lockctl as scripts use it: exit codes, signals, environment, and a command that never outlives
// its lock.
#include "tests/lockservice/process_cluster.h"

namespace process {
namespace {

class LockctlTest : public ClusterTest {
 protected:
  // Whether a lock of that name is held at all.
  bool IsHeld(const std::string& name) { return HolderToken(name).has_value(); }
  bool AwaitWaiter(const std::string& name) {
    return Eventually([&] { return WaitingFor(name) == 1; });
  }
};

// ---- run ------------------------------------------------------------------------------------

TEST_F(LockctlTest, RunGivesTheCommandsOwnStatus) {
  EXPECT_EQ(Ctl({"run", "a", "--", "true"}).exit_code, 0);
  EXPECT_EQ(Ctl({"run", "a", "--", "sh", "-c", "exit 7"}).exit_code, 7);
  EXPECT_EQ(Ctl({"run", "a", "--", "sh", "-c", "kill -9 $$"}).exit_code, 128 + SIGKILL);
  EXPECT_EQ(Ctl({"run", "a", "--", dir() / "none"}).exit_code, 127);
  EXPECT_EQ(Ctl({"run", "a", "--", dir()}).exit_code, 126);
  EXPECT_FALSE(IsHeld("a"));
}

TEST_F(LockctlTest, RunPassesInputArgumentsAndEnvironment) {
  WriteAll(dir() / "input", "hello");
  const Ended cat = Ctl({"run", "a", "--", "cat"}, {}, dir() / "input");
  EXPECT_EQ(cat.out, "hello");
  const Ended echo = Ctl({"run", "a", "--", "printf", "%s|", "-n", "--", "", "two words"});
  EXPECT_EQ(echo.out, "-n|--||two words|");
  const Ended env = Ctl({"run", "--note", "why", "jobs/nightly", "--", "env"});
  for (const std::string& line :
       {std::string("LOCK_NAME=jobs/nightly\n"), std::string("LOCK_MODE=exclusive\n"),
        "LOCK_ENDPOINTS=" + endpoints() + "\n", std::string("LOCK_TOKEN="),
        std::string("LOCK_SESSION="), std::string("LOCK_VALID_UNTIL_MS=")})
    EXPECT_NE(env.out.find(line), std::string::npos) << line << env.out;
}

TEST_F(LockctlTest, RunRefusesAtOnceWithTheCodeThatWasAskedFor) {
  ASSERT_TRUE(Acquire("a", "60s", {"--note", "nightly backup"}));
  const Ended refused = Ctl({"run", "-n", "a", "--", "true"});
  EXPECT_EQ(refused.exit_code, 1);
  EXPECT_NE(refused.err.find("held by session"), std::string::npos) << refused.err;
  EXPECT_NE(refused.err.find("nightly backup"), std::string::npos) << refused.err;
  EXPECT_EQ(Ctl({"run", "-n", "-E", "9", "a", "--", "true"}).exit_code, 9);
}

TEST_F(LockctlTest, RunWaitsAsLongAsItWasToldAndSaysWhereItStands) {
  const auto held = Acquire("a", "60s");
  ASSERT_TRUE(held);
  const Ended timed_out = Ctl({"run", "-w", "800ms", "-E", "9", "a", "--", "true"});
  EXPECT_EQ(timed_out.exit_code, 9);
  EXPECT_NE(timed_out.err.find("not granted within 800ms"), std::string::npos) << timed_out.err;
  EXPECT_EQ(WaitingFor("a"), 0U);

  const auto waiting = StartCtl({"run", "-w", "60", "a", "--", "echo", "granted"});
  EXPECT_TRUE(waiting->AwaitErr("place 1 of 1 in the queue")) << waiting->Err();
  ASSERT_TRUE(AwaitWaiter("a"));
  const std::string token = std::to_string(held->token);
  ASSERT_EQ(Ctl({"release", "--session", held->session, "--token", token, "a"}).exit_code, 0);
  EXPECT_EQ(waiting->ExitCode(), 0);
  EXPECT_EQ(waiting->Out(), "granted\n");
}

TEST_F(LockctlTest, ASignalToAWaitingCommandTakesItOutOfTheQueue) {
  ASSERT_TRUE(Acquire("a", "60s"));
  const auto interrupt = [&](std::vector<std::string> arguments, int signal) {
    const auto waiting = StartCtl(std::move(arguments));
    ASSERT_TRUE(AwaitWaiter("a"));
    waiting->Signal(signal);
    EXPECT_EQ(waiting->ExitCode(), 128 + signal);
    EXPECT_EQ(WaitingFor("a"), 0U);
  };
  for (int signal : {SIGTERM, SIGINT, SIGUSR1}) interrupt({"run", "a", "--", "true"}, signal);
  interrupt({"acquire", "a"}, SIGINT);
}

// As flock(1) does, whose descriptor they would inherit.
TEST_F(LockctlTest, RunHoldsTheLockForWhatTheCommandLeavesBehind) {
  const std::string script = "sleep 600 >/dev/null 2>&1 & echo $!; exit 5";
  const auto run = StartCtl({"run", "a", "--", "sh", "-c", script});
  ASSERT_TRUE(run->AwaitOut("\n"));
  const pid_t left = std::stoi(run->Out());
  EXPECT_EQ(Ctl({"run", "-w", "1s", "-E", "9", "a", "--", "true"}).exit_code, 9);
  kill(left, SIGTERM);
  EXPECT_EQ(run->ExitCode(), 5);
  EXPECT_FALSE(IsHeld("a"));
}

// timeout(1) begins a group of its own, where a signal to the command's does not reach its job.
// The sleeper itself says when it is there: one that is forked after the signal would never get it.
TEST_F(LockctlTest, RunEndsAndAwaitsWhatHasAGroupOfItsOwn) {
  const std::string script =
      "timeout 600 sh -c 'trap \"echo term; exit\" TERM; (echo ready; exec sleep 600) & "
      "wait'; true";
  const auto run = StartCtl({"run", "a", "--", "bash", "-c", script});
  ASSERT_TRUE(run->AwaitOut("ready"));
  run->Signal(SIGTERM);
  EXPECT_EQ(run->ExitCode(), 128 + SIGTERM);
  EXPECT_NE(run->Out().find("term"), std::string::npos) << "it had ended before the lock was free";
  EXPECT_FALSE(IsHeld("a"));
}

// They were there before: `> >(cat)` even waits for lockctl's end.
TEST_F(LockctlTest, RunLeavesTheChildrenThatItWasStartedWithAlone) {
  const std::string script =
      "sleep 600 & echo $!; exec " LOCKCTL_WORD " run a -- sh -c 'echo ready; exec sleep 600'";
  const auto run = Start("/bin/sh", {"-c", script}, {{"LOCK_ENDPOINTS", endpoints()}});
  ASSERT_TRUE(run->AwaitOut("ready"));
  const pid_t before = std::stoi(run->Out());
  run->Signal(SIGTERM);
  EXPECT_EQ(run->ExitCode(), 128 + SIGTERM);
  EXPECT_EQ(kill(before, SIGKILL), 0) << "it was ended too";
}

// flock(1) documents it as -n.
TEST_F(LockctlTest, AWaitOfNoTimeTakesAFreeLock) {
  EXPECT_EQ(Ctl({"run", "-w", "0", "a", "--", "echo", "ran"}).out, "ran\n");
  ASSERT_TRUE(Acquire("a", "60s"));
  EXPECT_EQ(Ctl({"run", "-w", "0", "-E", "9", "a", "--", "true"}).exit_code, 9);
}

TEST_F(LockctlTest, TheTerminalDoesNotStopACommand) {
  const std::string script =
      "trap 'echo usr1; exit 0' USR1; echo ready; while :; do sleep 0.05; done";
  const auto run = StartCtl({"run", "a", "--", "sh", "-c", script});
  ASSERT_TRUE(run->AwaitOut("ready"));
  run->Signal(SIGTSTP);
  run->Signal(SIGUSR1);
  EXPECT_TRUE(run->AwaitOut("usr1"));
  EXPECT_EQ(run->ExitCode(), 0);
}

TEST_F(LockctlTest, SignalsReachTheCommandAndEveryProcessOfIts) {
  const std::string script =
      "trap 'echo usr1' USR1; trap 'echo term; exit 5' TERM; echo ready; while :; do sleep 0.1; "
      "done";
  const auto run = StartCtl({"run", "a", "--", "sh", "-c", script});
  ASSERT_TRUE(run->AwaitOut("ready"));
  run->Signal(SIGUSR1);
  EXPECT_TRUE(run->AwaitOut("usr1"));
  run->Signal(SIGTERM);
  EXPECT_EQ(run->ExitCode(), 5);
  EXPECT_FALSE(IsHeld("a"));
}

// As nohup(1) starts it.
TEST_F(LockctlTest, ASignalThatIsIgnoredAtTheStartIsIgnoredByTheCommandToo) {
  const std::string script =
      "trap 'echo usr1; exit 4' USR1; echo ready; while :; do sleep 0.05; done";
  const auto run =
      Start("/bin/sh", {"-c", "trap '' HUP; exec " LOCKCTL_WORD " run a -- sh -c \"$0\"", script},
            {{"LOCK_ENDPOINTS", endpoints()}});
  ASSERT_TRUE(run->AwaitOut("ready"));
  run->Signal(SIGHUP);
  run->Signal(SIGUSR1);
  EXPECT_EQ(run->ExitCode(), 4);
}

TEST_F(LockctlTest, ASignalReachesACommandThatIsStopped) {
  const auto run = StartCtl({"run", "a", "--", "sh", "-c", "echo ready; kill -STOP $$; exit 4"});
  ASSERT_TRUE(run->AwaitOut("ready"));
  run->Signal(SIGTERM);
  EXPECT_EQ(run->ExitCode(), 128 + SIGTERM);
  EXPECT_FALSE(IsHeld("a"));
}

// A script(1) is a terminal; the command reads from it, behind a pipe that is its input.
TEST_F(LockctlTest, ACommandGetsTheTerminalWhenItReadsFromIt) {
  const std::string command = std::string("echo piped | " LOCKCTL_WORD " run a -- ") +
                              "sh -c 'read said < /dev/tty; echo got $said'";
  WriteAll(dir() / "typed", "hello\n");
  const Ended ended = RunToEnd("/usr/bin/script", {"-qec", command, "/dev/null"},
                               {{"LOCK_ENDPOINTS", endpoints()}}, dir() / "typed");
  EXPECT_NE(ended.out.find("got hello"), std::string::npos) << ended.out;
  EXPECT_EQ(ended.exit_code, 0);
}

TEST_F(LockctlTest, RunUsageErrors) {
  EXPECT_EQ(Ctl({"run", "a"}).exit_code, 64);
  EXPECT_EQ(Ctl({"run", "--nonsense", "a", "--", "true"}).exit_code, 64);
  EXPECT_EQ(Ctl({"run", "-w", "soon", "a", "--", "true"}).exit_code, 64);
  EXPECT_EQ(Ctl({"run", "--ttl", "4s", "--kill-grace", "3s", "a", "--", "true"}).exit_code, 64);
  const Ended long_name = Ctl({"run", std::string(513, 'x'), "--", "true"});
  EXPECT_EQ(long_name.exit_code, 64);
  EXPECT_NE(long_name.err.find("at most 512"), std::string::npos) << long_name.err;
  const Ended nowhere = RunToEnd(LOCKCTL_PATH, {"get", "a"}, {{"LOCK_ENDPOINTS", ""}});
  EXPECT_EQ(nowhere.exit_code, 64);
  EXPECT_NE(nowhere.err.find("--endpoints"), std::string::npos) << nowhere.err;
}

TEST_F(LockctlTest, AnUnreachableClusterIsSaidToBeUnreachable) {
  const std::string nobody = "127.0.0.1:" + std::to_string(FreePorts(1)[0]);
  const Ended run = RunToEnd(
      LOCKCTL_PATH, {"--endpoints", nobody, "--patience", "500ms", "run", "a", "--", "true"});
  EXPECT_EQ(run.exit_code, 69);
  EXPECT_NE(run.err.find(nobody), std::string::npos) << run.err;
  EXPECT_EQ(RunToEnd(LOCKCTL_PATH, {"--endpoints", nobody, "status"}).exit_code, 69);
}

// The heart of `run`: by the time the lock can be somebody else's, the command is dead, and so is
// what it started, however it clings to life.
//
// The measure is how many steps they take after the cut. A step lasts at least 50 ms, and longer on
// a busy machine, so a step too many was surely taken without the lock. EndingTest has exact times.
TEST_F(LockctlTest, ALostLockEndsTheCommandBeforeValidityDoes) {
  const std::string script =
      "trap '' TERM; step() { while sleep 0.05; do echo $1; done; }; "
      "step g & echo $$ $! >\"$0\"; step c";
  const auto run = StartCtl({"run", "--ttl", "3s", "a", "--", "sh", "-c", script, dir() / "pids"});
  ASSERT_TRUE(run->AwaitOut("c") && run->AwaitOut("g")) << run->Err();
  pid_t command = 0;
  pid_t grandchild = 0;
  ASSERT_TRUE(bool(std::ifstream(dir() / "pids") >> command >> grandchild));
  for (std::size_t i = 0; i < NodeCount(); ++i) node(i).Signal(SIGSTOP);
  const std::size_t cut = run->Out().size();
  EXPECT_EQ(run->ExitCode(), 75);
  for (const pid_t pid : {command, grandchild}) EXPECT_NE(kill(pid, 0), 0);
  // The last answer came before the cut, so validity ended at most a TTL after it.
  const std::string steps = run->Out().substr(cut);
  for (const char who : {'c', 'g'})
    EXPECT_LE(std::ranges::count(steps, who), seconds{3} / milliseconds{50}) << who;
  EXPECT_NE(run->Err().find("lost a"), std::string::npos) << run->Err();
}

TEST_F(LockctlTest, ALostLockEndsWhatHasAGroupOfItsOwn) {
  const std::string job = "trap \"\" TERM; echo $$; while :; do sleep 0.05; done";
  const auto run = StartCtl(
      {"run", "--ttl", "3s", "a", "--", "bash", "-c", "timeout 600 sh -c '" + job + "'; true"});
  ASSERT_TRUE(run->AwaitOut("\n"));
  const pid_t left = std::stoi(run->Out());
  for (std::size_t i = 0; i < NodeCount(); ++i) node(i).Signal(SIGSTOP);
  EXPECT_EQ(run->ExitCode(), 75);
  EXPECT_TRUE(Eventually([&] { return kill(left, 0) != 0; }));
}

TEST_F(LockctlTest, ACommandThatEndsOnTermIsNotKilled) {
  const std::string script =
      "trap 'echo cleaned up; exit 0' TERM; echo ready; "
      "while :; do sleep 0.05; done";
  const auto run =
      StartCtl({"run", "--ttl", "10s", "--kill-grace", "4s", "a", "--", "sh", "-c", script});
  ASSERT_TRUE(run->AwaitOut("ready"));
  for (std::size_t i = 0; i < NodeCount(); ++i) node(i).Signal(SIGSTOP);
  EXPECT_EQ(run->ExitCode(), 75);
  EXPECT_NE(run->Out().find("cleaned up"), std::string::npos);
}

TEST_F(LockctlTest, AKilledHolderTakesItsCommandWithItAndItsLockGoesOnAfterTheTtl) {
  const auto holder =
      StartCtl({"run", "--ttl", "3s", "a", "--", "sh", "-c", "echo $$; exec sleep 60"});
  ASSERT_TRUE(holder->AwaitOut("\n"));
  const pid_t command = std::stoi(holder->Out());
  const auto before = HolderToken("a");
  holder->Signal(SIGKILL);
  EXPECT_TRUE(Eventually([&] { return kill(command, 0) != 0; }));
  EXPECT_EQ(Ctl({"run", "-w", "60", "a", "--", "true"}).exit_code, 0);
  const auto after = Acquire("a", "1h");
  ASSERT_TRUE(before && after);
  EXPECT_GT(after->token, *before);
}

// ---- acquire, renew, release ----------------------------------------------------------------

TEST_F(LockctlTest, ALockOutlivesAcquireUntilItIsReleased) {
  const Ended acquired = Ctl({"acquire", "--ttl", "60s", "it's"});
  EXPECT_EQ(acquired.exit_code, 0);
  EXPECT_EQ(acquired.out.find("LOCK_NAME='it'\\''s'\nLOCK_SESSION="), 0U) << acquired.out;
  EXPECT_TRUE(IsHeld("it's"));
}

// As the help says to use it: without the lock, the script ends.
TEST_F(LockctlTest, AScriptDoesNotGoOnWithoutTheLock) {
  const auto held = Acquire("a", "60s");
  ASSERT_TRUE(held);
  const std::string take = "eval \"$(" LOCKCTL_WORD " acquire -n a)\"";
  const Environment servers = {{"LOCK_ENDPOINTS", endpoints()}};
  for (const std::string& script : {take + " || exit; echo in", "set -e; " + take + "; echo in"}) {
    const Ended ended = RunToEnd("/bin/sh", {"-c", script}, servers);
    EXPECT_EQ(ended.exit_code, 1) << script;
    EXPECT_EQ(ended.out, "") << script;
  }
  Ctl({"release", "--session", held->session, "--token", std::to_string(held->token), "a"});
  const Ended ended = RunToEnd("/bin/sh", {"-c", take + " || exit; echo $LOCK_NAME"}, servers);
  EXPECT_EQ(ended.out, "a\n") << ended.err;
}

TEST_F(LockctlTest, ALockThatNobodyCouldReleaseIsNotKept) {
  const Ended ended = RunToEnd("/bin/sh", {"-c", "exec " LOCKCTL_WORD " acquire a >/dev/full"},
                               {{"LOCK_ENDPOINTS", endpoints()}});
  EXPECT_EQ(ended.exit_code, 74) << ended.err;
  EXPECT_FALSE(IsHeld("a"));
}

TEST_F(LockctlTest, WithoutFileDescriptorsItSaysSo) {
  // The loader needs a descriptor, however many the test has inherited.
  const Ended ended =
      RunToEnd("/bin/sh", {"-c", "exec 3</dev/null 4<&-; ulimit -n 5; exec " LOCKCTL_WORD " get a"},
               {{"LOCK_ENDPOINTS", endpoints()}});
  EXPECT_EQ(ended.exit_code, 71) << ended.err;
  EXPECT_NE(ended.err.find("Too many open files"), std::string::npos) << ended.err;
}

TEST_F(LockctlTest, RenewingKeepsASessionAlive) {
  const auto held = Acquire("a", "3s");
  ASSERT_TRUE(held);
  const auto end = Clock::now() + seconds{5};
  while (Clock::now() < end) EXPECT_EQ(Ctl({"renew", "--session", held->session}).exit_code, 0);
  EXPECT_EQ(HolderToken("a"), held->token);
  EXPECT_TRUE(Eventually([&] { return !IsHeld("a"); })) << "it ends when nobody renews";
  const Ended late = Ctl({"renew", "--session", held->session});
  EXPECT_EQ(late.exit_code, 75);
  EXPECT_NE(late.err.find("has ended"), std::string::npos) << late.err;
}

// Whatever the command does with the session that it runs in, nothing stays held until its TTL
// ends.
TEST_F(LockctlTest, TheCommandMayRenewOrReleaseTheLockThatItRunsUnder) {
  const Ended renewed = Ctl({"run", "--ttl", "60s", "a", "--", LOCKCTL_PATH, "renew"});
  EXPECT_EQ(renewed.exit_code, 0) << renewed.err;
  EXPECT_FALSE(IsHeld("a"));
  const Ended released = Ctl({"run", "--ttl", "60s", "a", "--", LOCKCTL_PATH, "release", "a"});
  EXPECT_EQ(released.exit_code, 0) << released.err;
  EXPECT_EQ(released.err, "");
  EXPECT_FALSE(IsHeld("a"));
}

TEST_F(LockctlTest, S09_ReleaseNeedsTheToken) {
  const auto held = Acquire("a", "60s");
  ASSERT_TRUE(held);
  const std::string wrong = std::to_string(held->token + 1);
  const Ended refused = Ctl({"release", "--session", held->session, "--token", wrong, "a"});
  EXPECT_EQ(refused.exit_code, 1);
  EXPECT_NE(refused.err.find("stale token"), std::string::npos) << refused.err;
  EXPECT_EQ(HolderToken("a"), held->token);
  const Ended released = Ctl({"release", "a"}, {{"LOCK_SESSION", held->session},
                                                {"LOCK_TOKEN", std::to_string(held->token)}});
  EXPECT_EQ(released.exit_code, 0) << released.err;
  EXPECT_FALSE(IsHeld("a"));
}

// ---- looking --------------------------------------------------------------------------------

TEST_F(LockctlTest, CheckTellsHowATokenStands) {
  const auto first = Acquire("a", "60s");
  ASSERT_TRUE(first);
  const std::string token = std::to_string(first->token);
  const Ended valid = Ctl({"check", "a", token});
  EXPECT_EQ(valid.out, "VALID\n");
  EXPECT_EQ(valid.exit_code, 0);
  Ctl({"release", "--session", first->session, "--token", token, "a"});
  EXPECT_EQ(Ctl({"check", "a", token}).out, "NOT_HELD\n");
  ASSERT_TRUE(Acquire("a", "60s"));
  const Ended stale = Ctl({"check", "a", token});
  EXPECT_EQ(stale.out, "STALE\n");
  EXPECT_EQ(stale.exit_code, 1);
  EXPECT_EQ(Ctl({"check", "a", "9000000000000000"}).out, "UNKNOWN\n");
}

TEST_F(LockctlTest, ListsLocksAndQueues) {
  ASSERT_TRUE(Acquire("jobs/a", "60s", {"--note", "evil\x1b[2Jnote"}));
  ASSERT_TRUE(Acquire("jobs/b", "60s"));
  ASSERT_TRUE(Acquire("other", "60s"));
  const auto waiting = StartCtl({"run", "--note", "me too", "jobs/a", "--", "true"});
  ASSERT_TRUE(AwaitWaiter("jobs/a"));
  const Ended list = Ctl({"ls", "jobs/"});
  EXPECT_NE(list.out.find("jobs/a"), std::string::npos) << list.out;
  EXPECT_NE(list.out.find("evil\\x1b[2Jnote"), std::string::npos) << list.out;
  EXPECT_EQ(list.out.find("other"), std::string::npos) << list.out;
  EXPECT_EQ(CtlJson({"ls"}).as_array().size(), 3U);
  const Ended queue = Ctl({"queue", "jobs/a"});
  EXPECT_NE(queue.out.find("me too"), std::string::npos) << queue.out;
  EXPECT_EQ(CtlJson({"queue", "jobs/a"}).at("waiters").as_array().size(), 1U);
  EXPECT_EQ(Ctl({"get", "jobs/none"}).out, "jobs/none: free; 0 waiting\n");
}

TEST_F(LockctlTest, StatusShowsEveryServer) {
  const std::size_t leader = Leader();
  KillNode((leader + 1) % 3);
  const Ended status = Ctl({"status"});
  EXPECT_EQ(status.exit_code, 0);
  for (const char* text : {"leader", "follower", "unreachable"})
    EXPECT_NE(status.out.find(text), std::string::npos) << status.out;
}

TEST_F(LockctlTest, StatusPointsToSalvageOnlyWithoutAMajority) {
  const std::size_t leader = Leader();
  KillNode((leader + 1) % 3);
  EXPECT_FALSE(Ctl({"status"}).err.contains("lockd salvage"));
  KillNode(leader);
  EXPECT_TRUE(Eventually([&] { return Ctl({"status"}).err.contains("lockd salvage"); }));
}

// ---- guard ----------------------------------------------------------------------------------

TEST_F(LockctlTest, S05_TheGuardLetsNoStaleTokenIn) {
  const std::string mark = dir() / "mark";
  EXPECT_EQ(Ctl({"guard", mark, "5", "--", "sh", "-c", "exit 3"}).exit_code, 3);
  EXPECT_EQ(Ctl({"guard", mark, "7", "--", "true"}).exit_code, 0);
  const Ended stale = Ctl({"guard", mark, "6", "--", "touch", dir() / "written"});
  EXPECT_EQ(stale.exit_code, 1);
  EXPECT_NE(stale.err.find("token 6 is stale"), std::string::npos) << stale.err;
  EXPECT_FALSE(std::filesystem::exists(dir() / "written"));
  EXPECT_EQ(Ctl({"guard", mark, "0", "--", "true"}).exit_code, 64);
  EXPECT_EQ(Ctl({"guard", mark, "8", "--", dir() / "none"}).exit_code, 127);
  WriteAll(mark, "garbage");
  EXPECT_EQ(Ctl({"guard", mark, "9", "--", "true"}).exit_code, 65);
}

TEST_F(LockctlTest, S05_TheGuardIsHeldWhileTheCommandRuns) {
  const std::string mark = dir() / "mark";
  const auto inside = StartCtl({"guard", mark, "1", "--", "sh", "-c", "echo in; exec sleep 60"});
  ASSERT_TRUE(inside->AwaitOut("in"));
  EXPECT_EQ(Ctl({"guard", "-w", "100ms", mark, "2", "--", "true"}).exit_code, 75);
  inside->Signal(SIGKILL);
  EXPECT_EQ(inside->ExitCode(), 128 + SIGKILL);
  EXPECT_EQ(Ctl({"guard", mark, "2", "--", "true"}).exit_code, 0);
}

// As ssh(1) does first of all.
TEST_F(LockctlTest, S05_ACommandThatClosesItsFilesIsInsideAllTheSame) {
  const std::string mark = dir() / "mark";
  const std::string script =
      "for file in /proc/$$/fd/*; do fd=${file##*/}; [ $fd -gt 2 ] && eval \"exec $fd>&-\"; done; "
      "echo in; exec sleep 60";
  const auto inside = StartCtl({"guard", mark, "1", "--", "bash", "-c", script});
  ASSERT_TRUE(inside->AwaitOut("in"));
  EXPECT_EQ(Ctl({"guard", "-w", "100ms", mark, "2", "--", "true"}).exit_code, 75);
  inside->Signal(SIGTERM);
  EXPECT_EQ(inside->ExitCode(), 128 + SIGTERM);
  EXPECT_EQ(Ctl({"guard", "-w", "60s", mark, "2", "--", "true"}).exit_code, 0);
}

// `run` kills the group of a command that loses its lock.
TEST_F(LockctlTest, S05_TheGuardOutlivesTheGroupThatItWasStartedIn) {
  const std::string mark = dir() / "mark";
  const std::string script =
      "for file in /proc/$$/fd/*; do fd=${file##*/}; [ $fd -gt 2 ] && eval \"exec $fd>&-\"; done; "
      "echo $$; exec sleep 600";
  const std::string guarded =
      "echo $$; " LOCKCTL_WORD " guard " + mark + " 1 -- setsid bash -c \"$0\"; true";
  const auto run = StartCtl({"run", "a", "--", "sh", "-c", guarded, script});
  pid_t group = 0;
  pid_t inside = 0;
  ASSERT_TRUE(Eventually([&] { return bool(std::istringstream(run->Out()) >> group >> inside); }));
  kill(-group, SIGKILL);
  EXPECT_EQ(run->ExitCode(), 128 + SIGKILL);
  EXPECT_EQ(Ctl({"guard", "-w", "100ms", mark, "2", "--", "true"}).exit_code, 75);
  kill(inside, SIGKILL);
  EXPECT_EQ(Ctl({"guard", "-w", "60s", mark, "2", "--", "true"}).exit_code, 0);
}

TEST_F(LockctlTest, S05_AGuardHasOneMarkUnderAllItsNames) {
  const std::string mark = dir() / "mark";
  EXPECT_EQ(Ctl({"guard", mark, "5", "--", "true"}).exit_code, 0);
  std::filesystem::create_symlink(mark, dir() / "link");
  EXPECT_EQ(Ctl({"guard", dir() / "link", "6", "--", "true"}).exit_code, 0);
  EXPECT_EQ(Ctl({"guard", mark, "5", "--", "true"}).exit_code, 1);
  std::filesystem::create_symlink("not-yet", dir() / "early");
  EXPECT_EQ(Ctl({"guard", dir() / "early", "6", "--", "true"}).exit_code, 0);
  EXPECT_EQ(Ctl({"guard", dir() / "not-yet", "5", "--", "true"}).exit_code, 1);
}

TEST_F(LockctlTest, S05_AGuardWorksHoweverItWasStarted) {
  const std::string guard = std::string("exec " LOCKCTL_WORD " guard ") + (dir() / "mark").string();
  for (const char* how : {">&- ", "<&- ", "<&- >&- 2>&- "}) {
    const auto start = [&](const std::string& rest) {
      return RunToEnd("/bin/sh", {"-c", guard + rest}).exit_code;
    };
    EXPECT_EQ(start(std::string(" 5 ") + how + "-- true"), 0) << how;
    EXPECT_EQ(start(" 5 -- true"), 0) << how;
  }
  const std::string ignoring =
      "import os, signal; signal.signal(signal.SIGCHLD, signal.SIG_IGN); os.execl('" LOCKCTL_PATH
      "', 'lockctl', 'guard', '" +
      (dir() / "mark").string() + "', '5', '--', 'true')";
  EXPECT_EQ(RunToEnd("/usr/bin/env", {"python3", "-c", ignoring}).exit_code, 0);
}

}  // namespace
}  // namespace process
