// `lockctl run`: what belongs to the command, and that all of it ends, whoever is killed or
// stopped.
#include <filesystem>
#include <stdexcept>
#include <system_error>

#include "tests/lockservice/process_cluster.h"

namespace process {
namespace {

bool IsAlive(pid_t pid) { return kill(pid, 0) == 0; }
std::string Text(pid_t pid) { return std::to_string(pid); }

class RunTest : public ClusterTest {
 protected:
  std::size_t NodeCount() const override { return 1; }

  static constexpr const char* kSleep = "echo $$; exec sleep 600";

  std::unique_ptr<Process> StartRun(const std::string& script, const std::string& ttl = "20s") {
    return StartCtl({"run", "--ttl", ttl, "a", "--", "sh", "-c", script, kSleep});
  }
  // The numbers that it has printed, once there are so many.
  static std::vector<pid_t> AwaitPids(const Process& run, std::size_t count) {
    std::vector<pid_t> pids;
    const auto are_there = [&] {
      const std::string out = run.Out();
      std::istringstream words(out.substr(0, out.rfind('\n') + 1));
      pids.assign(std::istream_iterator<pid_t>(words), {});
      return pids.size() >= count;
    };
    // The test must not go on: a signal to pid 0 would reach whoever runs the tests.
    if (!Eventually(are_there)) throw std::runtime_error("too few pids: " + run.Out() + run.Err());
    pids.resize(count);
    return pids;
  }
  // What the next holder of the lock sees.
  void ExpectGoneUnderTheNextHolder(const std::vector<pid_t>& pids) {
    for (pid_t pid : pids) {
      const Ended next = Ctl({"run", "a", "--", "sh", "-c", "kill -0 $0 2>&1", Text(pid)});
      EXPECT_EQ(next.exit_code, 1) << pid << " runs on " << next.out << next.err;
    }
  }
  bool IsHeld() { return HolderToken("a").has_value(); }
};

// ---- what is CMD's ----------------------------------------------------------------------------

// As su(1) and runuser(1) have it.
TEST_F(RunTest, AJobInASessionOfItsOwnIsTheCommandsWhileItDescendsFromIt) {
  const auto run = StartRun("setsid -w sh -c \"$0\"; true", "3s");
  const std::vector<pid_t> job = AwaitPids(*run, 1);
  node(0).Signal(SIGSTOP);
  EXPECT_EQ(run->ExitCode(), 75);
  EXPECT_FALSE(IsAlive(job[0]));
}

TEST_F(RunTest, AJobUnderSuEndsWhenItsLockIsLost) {
  if (geteuid() != 0) GTEST_SKIP() << "su would ask for a password";
  const auto run = StartRun("su -s /bin/sh nobody -c \"$0\"; true", "3s");
  const std::vector<pid_t> job = AwaitPids(*run, 1);
  node(0).Signal(SIGSTOP);
  EXPECT_EQ(run->ExitCode(), 75);
  EXPECT_FALSE(IsAlive(job[0]));
}

TEST_F(RunTest, AJobThatIsAskedToEndStaysTheCommandsWhenWhoStartedItEndsFirst) {
  const std::string go = dir() / "go";
  const std::string job = "trap 'until [ -e " + go +
                          " ]; do sleep 0.05; done; echo cleaned; exit' TERM; echo ready; "
                          "while :; do sleep 0.05; done";
  const auto run = StartCtl({"run", "a", "--", "setsid", "-w", "sh", "-c", job});
  ASSERT_TRUE(run->AwaitOut("ready"));
  run->Signal(SIGTERM);
  EXPECT_EQ(Ctl({"run", "-w", "500ms", "-E", "9", "a", "--", "true"}).exit_code, 9);
  WriteAll(go, "");
  EXPECT_EQ(run->ExitCode(), 128 + SIGTERM);
  EXPECT_NE(run->Out().find("cleaned"), std::string::npos);
}

// The kernel tells nobody that a process begins a session.
TEST_F(RunTest, ADaemonIsLeftAloneHoweverLateItBecomesOne) {
  const auto run = StartRun("(sleep 0.3; exec setsid sh -c \"$0\") & exit 5");
  EXPECT_EQ(run->ExitCode(), 5);
  EXPECT_FALSE(IsHeld());
  const pid_t left = AwaitPids(*run, 1)[0];
  EXPECT_EQ(kill(left, SIGKILL), 0) << "it was ended too";
}

// ---- whoever is killed --------------------------------------------------------------------------

TEST_F(RunTest, AKilledLockctlTakesAllThatTheCommandStartedWithIt) {
  const auto run = StartRun(
      "sh -c \"$0\" & setsid sh -c \"$0\" & timeout 600 sh -c \"$0\" & echo $$; wait", "3s");
  const std::vector<pid_t> all = AwaitPids(*run, 4);
  run->Signal(SIGKILL);
  EXPECT_EQ(run->ExitCode(), 128 + SIGKILL);
  ExpectGoneUnderTheNextHolder(all);
}

TEST_F(RunTest, SoDoesOneThatIsKilledWithItsProcessGroup) {
  const auto run = Start("/usr/bin/setsid",
                         {LOCKCTL_PATH, "run", "--ttl", "3s", "a", "--", "sh", "-c",
                          "sh -c \"$0\" & echo $$; wait", kSleep},
                         {{"LOCK_ENDPOINTS", endpoints()}});
  const std::vector<pid_t> all = AwaitPids(*run, 2);
  ASSERT_EQ(getpgid(run->pid()), run->pid());
  kill(-run->pid(), SIGKILL);
  EXPECT_EQ(run->ExitCode(), 128 + SIGKILL);
  ExpectGoneUnderTheNextHolder(all);
}

// The kernel's own way, prctl(2)'s death signal, ends where a process changes its user.
TEST_F(RunTest, ACommandThatDropsItsRightsDoesNotOutliveLockctl) {
  if (geteuid() != 0) GTEST_SKIP() << "only root can drop them";
  const auto run = StartCtl({"run", "--ttl", "3s", "a", "--", "setpriv", "--reuid=65534",
                             "--regid=65534", "--clear-groups", "sh", "-c", kSleep});
  const std::vector<pid_t> command = AwaitPids(*run, 1);
  run->Signal(SIGKILL);
  EXPECT_EQ(run->ExitCode(), 128 + SIGKILL);
  ExpectGoneUnderTheNextHolder(command);
}

TEST_F(RunTest, IfTheKeeperIsKilledLockctlEndsTheCommand) {
  const auto run = StartRun("echo $PPID $$; setsid -w sh -c \"$0\"");
  const std::vector<pid_t> all = AwaitPids(*run, 3);
  kill(all[0], SIGKILL);
  EXPECT_EQ(run->ExitCode(), 128 + SIGKILL);
  for (pid_t pid : all) EXPECT_FALSE(IsAlive(pid));
  EXPECT_FALSE(IsHeld());
}

TEST_F(RunTest, AStoppedKeeperKeepsNoSignalFromTheCommand) {
  const auto run = StartRun("echo $PPID; exec sleep 600");
  kill(AwaitPids(*run, 1)[0], SIGSTOP);
  run->Signal(SIGTERM);
  EXPECT_EQ(run->ExitCode(), 128 + SIGTERM);
}

TEST_F(RunTest, TheKeeperSaysWhatItIsAndHasNoFileOfTheCommandOpen) {
  const auto run = StartRun("echo $PPID; exec sleep 600");
  const std::filesystem::path keeper = "/proc/" + Text(AwaitPids(*run, 1)[0]);
  EXPECT_EQ(ReadAll(keeper / "comm"), "quorate-keeper\n");
  EXPECT_EQ(ReadAll(keeper / "cmdline").find("quorate-keeper: ends the command if process "), 0U);
  const auto has_only_its_own = [&] {
    const std::filesystem::directory_iterator files(keeper / "fd");
    return std::all_of(begin(files), end(files), [](const auto& file) {
      std::error_code ignored;  // it may be closed by now
      return !std::filesystem::read_symlink(file, ignored).string().starts_with('/');
    });
  };
  EXPECT_TRUE(Eventually(has_only_its_own));
}

// ---- whoever is stopped -------------------------------------------------------------------------

std::chrono::milliseconds BootTime() {
  timespec now{};
  clock_gettime(CLOCK_BOOTTIME, &now);
  return seconds{now.tv_sec} + milliseconds{now.tv_nsec / 1'000'000};
}

// It finds no server that could confirm its session, and hardly any time.
TEST_F(RunTest, ALockctlThatGoesOnJustBeforeValidityEndsStillEndsTheCommand) {
  const auto run =
      StartRun("echo $$ $LOCK_VALID_UNTIL_MS; trap '' TERM; while :; do sleep 0.05; done", "3s");
  ASSERT_TRUE(run->AwaitOut("\n"));
  run->Signal(SIGSTOP);
  node(0).Signal(SIGSTOP);
  std::int64_t command = 0;
  std::int64_t valid_until = 0;
  ASSERT_TRUE(bool(std::istringstream(run->Out()) >> command >> valid_until));
  ASSERT_TRUE(Eventually([&] { return BootTime().count() >= valid_until - 600; }));
  run->Signal(SIGCONT);
  EXPECT_EQ(run->ExitCode(), 75);
  const bool was_in_time = BootTime().count() < valid_until;
  EXPECT_FALSE(IsAlive(static_cast<pid_t>(command)));
  const bool says_so = run->Err().find("was ended before it could be granted") != std::string::npos;
  EXPECT_TRUE(says_so || !was_in_time) << run->Err();
}

TEST_F(RunTest, TheJobOfAStoppedLockctlHasEndedWhenTheLockPassesOn) {
  const auto run =
      StartRun("trap '' TERM; setsid -w sh -c 'echo $PPID $$; exec sleep 600'; true", "3s");
  const std::vector<pid_t> job = AwaitPids(*run, 2);
  run->Signal(SIGSTOP);
  EXPECT_EQ(Ctl({"run", "a", "--", "true"}).exit_code, 0);
  for (const pid_t pid : job) EXPECT_TRUE(Eventually([&] { return !IsAlive(pid); }));
  run->Signal(SIGCONT);
  EXPECT_EQ(run->ExitCode(), 75);
  EXPECT_NE(run->Err().find("lockctl was stopped or hung"), std::string::npos) << run->Err();
}

// The job ends with 0, but was cut short.
TEST_F(RunTest, TheJobOfAStoppedLockctlGetsTermAndIsNotSaidToHaveRunOn) {
  const auto run =
      StartRun("trap 'echo cleaned; exit 0' TERM; echo ready; while :; do sleep 0.05; done", "10s");
  ASSERT_TRUE(run->AwaitOut("ready"));
  run->Signal(SIGSTOP);
  EXPECT_EQ(Ctl({"run", "a", "--", "true"}).exit_code, 0);
  EXPECT_EQ(run->Out(), "ready\ncleaned\n");
  run->Signal(SIGCONT);
  EXPECT_EQ(run->ExitCode(), 75);
  EXPECT_NE(run->Err().find("was ended before it could be"), std::string::npos) << run->Err();
}

TEST_F(RunTest, AJobThatEndsInTimeWhileLockctlIsStoppedKeepsItsExitCode) {
  const auto run = StartRun("trap 'exit 5' USR1; echo $$; while :; do sleep 0.05; done", "8s");
  const pid_t command = AwaitPids(*run, 1)[0];
  run->Signal(SIGSTOP);
  kill(command, SIGUSR1);
  ExpectGoneUnderTheNextHolder({command});
  run->Signal(SIGCONT);
  EXPECT_EQ(run->ExitCode(), 5) << run->Err();
}

// A stopped keeper stands for one that a busy machine does not run.
TEST_F(RunTest, AKeeperThatHasSleptThroughRenewalsEndsNoHealthyJob) {
  const auto run = StartRun(
      "trap 'exit 5' USR1; echo $PPID $LOCK_VALID_UNTIL_MS; while :; do sleep 0.05; done", "6s");
  ASSERT_TRUE(run->AwaitOut("\n"));
  pid_t keeper = 0;
  std::int64_t first_valid_until = 0;
  ASSERT_TRUE(bool(std::istringstream(run->Out()) >> keeper >> first_valid_until));
  kill(keeper, SIGSTOP);
  ASSERT_TRUE(Eventually([&] { return BootTime().count() > first_valid_until + 1'000; }));
  run->Signal(SIGUSR1);
  EXPECT_EQ(run->ExitCode(), 5) << run->Err();
}

TEST_F(RunTest, S05_AHolderThatWasPausedForTooLongIsToldAndItsLateWriteIsRefused) {
  const std::string mark = dir() / "mark";
  const auto run = StartRun("echo $PPID $$ $LOCK_TOKEN; exec sleep 600", "3s");
  ASSERT_TRUE(run->AwaitOut("\n"));
  pid_t keeper = 0;
  pid_t command = 0;
  std::string token;
  ASSERT_TRUE(bool(std::istringstream(run->Out()) >> keeper >> command >> token));
  for (const pid_t paused : {run->pid(), keeper, command}) kill(paused, SIGSTOP);
  const std::string write = "\"$0\" guard " + mark + " $LOCK_TOKEN -- true";
  EXPECT_EQ(Ctl({"run", "a", "--", "sh", "-c", write, LOCKCTL_PATH}).exit_code, 0);
  EXPECT_EQ(Ctl({"guard", mark, token, "--", "true"}).exit_code, 1);
  run->Signal(SIGCONT);
  EXPECT_EQ(run->ExitCode(), 75);
  EXPECT_NE(run->Err().find("RAN ON"), std::string::npos) << run->Err();
  EXPECT_FALSE(IsAlive(command));
}

// ---- around the command -------------------------------------------------------------------------

// `docker stop` sends TERM to process 1, which also has to look after every orphan.
TEST_F(RunTest, AsProcessOneOfAContainerItPassesTermOnAndLeavesNoZombies) {
  const std::vector<std::string> container = {geteuid() == 0 ? "-pf" : "-rpf", "--kill-child",
                                              "--mount-proc"};
  std::vector<std::string> attempt = container;
  attempt.push_back("true");
  if (RunToEnd("/usr/bin/unshare", attempt).exit_code != 0)
    GTEST_SKIP() << "no process namespaces here";
  const std::string script =
      "trap 'while grep -qs \"State:.Z\" /proc/[0-9]*/status; do sleep 0.05; done; echo cleaned; "
      "exit 3' TERM; (sleep 0.1 &); echo up; while :; do sleep 0.05; done";
  std::vector<std::string> arguments = container;
  for (const char* word : {LOCKCTL_PATH, "run", "a", "--", "sh", "-c"}) arguments.push_back(word);
  arguments.push_back(script);
  const auto run = Start("/usr/bin/unshare", arguments, {{"LOCK_ENDPOINTS", endpoints()}});
  ASSERT_TRUE(run->AwaitOut("up"));
  ASSERT_EQ(RunToEnd("/usr/bin/pkill", {"-TERM", "-P", Text(run->pid())}).exit_code, 0);
  EXPECT_EQ(run->ExitCode(), 3);
  EXPECT_EQ(run->Out(), "up\ncleaned\n");
  EXPECT_FALSE(IsHeld());
}

// But for Ctrl-Z, which is ignored: so it is here from the beginning.
TEST_F(RunTest, TheCommandFindsWhatLockctlFound) {
  const std::string launcher =
      "import os, resource, signal, sys\n"
      "for name in 'PIPE', 'CHLD', 'TSTP', 'USR1': "
      "signal.signal(getattr(signal, 'SIG' + name), signal.SIG_IGN)\n"
      "signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR2, signal.SIGCHLD])\n"
      "os.umask(0o027)\n"
      "resource.setrlimit(resource.RLIMIT_NOFILE, (321, 321))\n"
      "open('/proc/self/oom_score_adj', 'w').write('123')\n"
      "os.execv(sys.argv[1], sys.argv[1:])\n";
  const std::vector<std::string> look = {"/usr/bin/grep",
                                         "-hE",
                                         "^(SigBlk|SigIgn|Umask|Max|[0-9]+$)",
                                         "/proc/self/status",
                                         "/proc/self/limits",
                                         "/proc/self/oom_score_adj"};
  const auto launch = [&](std::vector<std::string> words) {
    words.insert(words.begin(), {"python3", "-c", launcher});
    words.insert(words.end(), look.begin(), look.end());
    return RunToEnd("/usr/bin/env", words, {{"LOCK_ENDPOINTS", endpoints()}});
  };
  const Ended alone = launch({});
  const Ended under_lock = launch({LOCKCTL_PATH, "run", "a", "--"});
  EXPECT_EQ(under_lock.exit_code, 0) << under_lock.err;
  EXPECT_EQ(under_lock.out, alone.out);
  EXPECT_NE(alone.out.find("\n123\n"), std::string::npos) << alone.out;
}

TEST_F(RunTest, AStandardFileThatIsClosedIsClosedForTheCommandToo) {
  const std::string look = "[ -e /proc/$$/fd/0 ] || [ -e /proc/$$/fd/1 ] || exit 4";
  const std::string run = "exec " LOCKCTL_WORD " run a -- sh -c \"$0\" <&- >&-";
  const Ended ended = RunToEnd("/bin/sh", {"-c", run, look}, {{"LOCK_ENDPOINTS", endpoints()}});
  EXPECT_EQ(ended.exit_code, 4) << ended.err;
}

}  // namespace
}  // namespace process
