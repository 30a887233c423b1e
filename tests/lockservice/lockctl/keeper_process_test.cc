// `lockctl run`: the process between lockctl and the command. Whoever signals it means the command,
// and the terminal goes to the command and back to the caller.
#include "tests/lockservice/process_cluster.h"

namespace process {
namespace {

class KeeperTest : public ClusterTest {
 protected:
  std::size_t NodeCount() const override { return 1; }

  std::unique_ptr<Process> StartRun(const std::string& script) {
    return StartCtl({"run", "a", "--", "sh", "-c", script});
  }
  // In a pid namespace of its own, but with this one's /proc.
  Ended RunUnderForeignProc(std::vector<std::string> words) {
    words.insert(words.begin(), {geteuid() == 0 ? "-pf" : "-rpf", "--kill-child"});
    return RunToEnd("/usr/bin/unshare", words, {{"LOCK_ENDPOINTS", endpoints()}});
  }
  // `job` runs in bash on a terminal of its own, a script(1), in this test's directory.
  Ended RunOnTerminal(const std::string& job, const std::string& typed) {
    WriteAll(dir() / "job", "cd " + dir().string() + "\n" + job);
    WriteAll(dir() / "typed", typed);
    return RunToEnd("/usr/bin/script",
                    {"-qec", "exec bash " + (dir() / "job").string(), "/dev/null"},
                    {{"LOCK_ENDPOINTS", endpoints()}}, dir() / "typed");
  }
};

// ---- signals ------------------------------------------------------------------------------------

TEST_F(KeeperTest, ASignalToTheCommandsParentIsTheCommands) {
  EXPECT_EQ(StartRun("kill -TERM $PPID; exec sleep 600")->ExitCode(), 128 + SIGTERM);
  for (const std::string signal : {"INT", "HUP", "QUIT", "USR1", "USR2"}) {
    const auto run = StartRun("trap 'exit 5' " + signal + "; kill -" + signal +
                              " $PPID; while :; do sleep 0.05; done");
    EXPECT_EQ(run->ExitCode(), 5) << signal;
  }
}

TEST_F(KeeperTest, ASignalToTheChildrenOfLockctlIsTheCommands) {
  const auto run = StartRun("echo ready; exec sleep 600");
  ASSERT_TRUE(run->AwaitOut("ready"));
  const std::string lockctl = std::to_string(run->pid());
  EXPECT_EQ(RunToEnd("/usr/bin/pkill", {"-TERM", "-P", lockctl}).exit_code, 0);
  EXPECT_EQ(run->ExitCode(), 128 + SIGTERM);
}

TEST_F(KeeperTest, ASignalThatCameBeforeTheCommandDoesNotEndIt) {
  const auto held = Acquire("a", "1h");
  ASSERT_TRUE(held);
  const auto run = StartRun("exit 5");
  ASSERT_TRUE(run->AwaitErr("waiting: a is held by"));
  const std::string lockctl = std::to_string(run->pid());
  EXPECT_EQ(RunToEnd("/usr/bin/pkill", {"-TERM", "-P", lockctl}).exit_code, 0);
  const std::string token = std::to_string(held->token);
  EXPECT_EQ(Ctl({"release", "--session", held->session, "--token", token, "a"}).exit_code, 0);
  EXPECT_EQ(run->ExitCode(), 5);
}

// ---- the terminal -------------------------------------------------------------------------------

// The shell sends no SIGCONT: lockctl was running all the time.
TEST_F(KeeperTest, ACommandThatWaitsForTheTerminalGetsItWithFg) {
  const Ended ended = RunOnTerminal(
      "set -m\n" LOCKCTL_WORD
      " run a -- sh -c 'echo $$ >pid; read said </dev/tty; echo got $said' &\n"
      "until grep -qs 'State:.T' /proc/$(cat pid)/status; do sleep 0.05; done 2>/dev/null\n"
      "fg\n",
      "hello\n");
  EXPECT_NE(ended.out.find("got hello"), std::string::npos) << ended.out;
}

TEST_F(KeeperTest, TheCallerGetsTheTerminalBackEvenIfTheKeeperIsKilled) {
  const Ended ended = RunOnTerminal(LOCKCTL_WORD
                                    " run a -- sh -c 'read said </dev/tty; kill -KILL $PPID; "
                                    "exec sleep 600'\n"
                                    "read said </dev/tty; echo got $said\n",
                                    "first\nsecond\n");
  EXPECT_NE(ended.out.find("got second"), std::string::npos) << ended.out;
}

// A shell gives it to each of its jobs, and may not be there to take it back.
TEST_F(KeeperTest, TheCallerGetsTheTerminalBackFromAJobOfAShellThatWasKilled) {
  const Ended ended = RunOnTerminal(LOCKCTL_WORD
                                    " run a -- bash -ic 'sh -c \"kill -KILL \\$PPID\"; true'\n"
                                    "read said </dev/tty; echo got $said\n",
                                    "hello\n");
  EXPECT_NE(ended.out.find("got hello"), std::string::npos) << ended.out;
}

// As bash does for its jobs. A command that ends by itself may have changed it on purpose.
TEST_F(KeeperTest, ATerminalThatAKilledCommandLeftSilentShowsWhatIsTypedAgain) {
  const std::string look = "stty -a </dev/tty | grep -o -- '-*echo ' | sed 's/^/now /'\n";
  const std::string silence = LOCKCTL_WORD " run a -- sh -c 'stty -echo </dev/tty; ";
  const Ended killed = RunOnTerminal(silence + "kill -KILL $$'\n" + look, "");
  EXPECT_NE(killed.out.find("now echo"), std::string::npos) << killed.out;
  const Ended ended = RunOnTerminal(silence + "true'\n" + look, "");
  EXPECT_NE(ended.out.find("now -echo"), std::string::npos) << ended.out;
}

// ---- what the system withholds ------------------------------------------------------------------

TEST_F(KeeperTest, ACommandEndsThoughProcTellsOfAnotherPidNamespace) {
  if (RunUnderForeignProc({"true"}).exit_code != 0) GTEST_SKIP() << "no process namespaces here";
  EXPECT_EQ(RunUnderForeignProc({LOCKCTL_PATH, "run", "a", "--", "true"}).exit_code, 0);
  const std::string job =
      "sleep 600 & echo $! >" + (dir() / "pid").string() + "; kill -KILL $PPID; wait";
  const std::string look = "\"$0\" run a -- sh -c \"$1\"; ! kill -0 $(cat \"$2\")";
  const Ended ended = RunUnderForeignProc({"sh", "-c", look, LOCKCTL_PATH, job, dir() / "pid"});
  EXPECT_EQ(ended.exit_code, 0) << "it runs on " << ended.err;
}

// The limit has room for lockctl and its keeper. setpriv comes last, since it still has the rights
// to start lockctl from a folder that the user cannot enter.
TEST_F(KeeperTest, WhyNoProcessCanBeMadeIsTold) {
  if (geteuid() != 0) GTEST_SKIP() << "only root can be a user without processes";
  const std::string user = std::to_string(1'000'000 + getpid());
  const Ended ended = RunToEnd("/usr/bin/prlimit",
                               {"--nproc=2", "setpriv", "--reuid=" + user, "--regid=" + user,
                                "--clear-groups", LOCKCTL_PATH, "run", "a", "--", "true"},
                               {{"LOCK_ENDPOINTS", endpoints()}});
  EXPECT_EQ(ended.exit_code, 71);
  EXPECT_NE(ended.err.find("start a process: Resource temporarily unavailable"), std::string::npos)
      << ended.err;
}

}  // namespace
}  // namespace process
