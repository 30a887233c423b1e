// lockd and lockctl on machines that were suspended for weeks, or reboot. Time namespaces give the
// processes clocks of their own; this machine's stay as they are.
#include <chrono>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "tests/lockservice/process_cluster.h"

namespace process {
namespace {

// A cluster whose processes see CLOCK_BOOTTIME, or all that a reboot sets back, run ahead.
class ClockNamespaceTest : public ClusterTest {
 protected:
  void SetUp() override {
    if (!SeesItsOwnClock()) GTEST_SKIP() << "this kernel, or this user, makes no time namespaces";
    ClusterTest::SetUp();
  }

  [[nodiscard]] std::vector<std::string> StartedBy() const override {
    return {"/usr/bin/env",
            "unshare",
            geteuid() == 0 ? "--time" : "--map-root-user",
            "--time",
            "--boottime",
            std::to_string((uptime_ + in_suspend_).count()),
            "--monotonic",
            std::to_string(uptime_.count())};
  }

  seconds uptime_{0};
  seconds in_suspend_{0};

 private:
  bool SeesItsOwnClock() {
    const seconds in_suspend = std::exchange(in_suspend_, seconds{100'000'000});
    const Ended uptime = RunToEnd("/bin/cat", {"/proc/uptime"});
    in_suspend_ = in_suspend;
    return uptime.exit_code == 0 && std::stod(uptime.out) >= 1e8;
  }
};

class SuspendedMachinesTest : public ClockNamespaceTest {
 protected:
  SuspendedMachinesTest() { in_suspend_ = std::chrono::hours{24 * 40}; }
};

TEST_F(SuspendedMachinesTest, LocksAreGrantedAndEndAfterWeeksInSuspend) {
  EXPECT_EQ(Ctl({"run", "a", "--", "true"}).exit_code, 0);
  ASSERT_TRUE(Acquire("a", "1s"));
  EXPECT_EQ(Ctl({"run", "a", "--", "true"}).exit_code, 0) << "free once its TTL has passed";
}

TEST_F(SuspendedMachinesTest, ACommandCanCompareItsValidityWithCLOCK_BOOTTIME) {
  const Ended run = Ctl(
      {"run", "--ttl", "1h", "a", "--", "sh", "-c", "echo $LOCK_VALID_UNTIL_MS; cat /proc/uptime"});
  ASSERT_EQ(run.exit_code, 0) << run.err;
  std::istringstream out(run.out);
  double valid_until = 0;
  double uptime = 0;
  out >> valid_until >> uptime;
  EXPECT_GT(valid_until / 1000, uptime) << run.out;
  EXPECT_LT(valid_until / 1000, uptime + 3600.0 * 7 / 8)
      << "an eighth is for who steers that clock";
}

class RebootedMachinesTest : public ClockNamespaceTest {
 protected:
  RebootedMachinesTest() { uptime_ = seconds{1'000'000}; }
};

TEST_F(RebootedMachinesTest, S02_ALockOutlivesAllMachinesByItsTtlAndNoLonger) {
  const auto begin = Clock::now();
  ASSERT_TRUE(Acquire("a", "4s"));
  for (std::size_t i = 0; i < NodeCount(); ++i) KillNode(i);
  uptime_ = seconds{0};
  for (std::size_t i = 0; i < NodeCount(); ++i) StartNode(i);
  for (std::size_t i = 0; i < NodeCount(); ++i) ASSERT_TRUE(AwaitReady(i));
  EXPECT_EQ(Ctl({"run", "-w", "50", "a", "--", "true"}).exit_code, 0);
  EXPECT_GE(Clock::now() - begin, seconds{4});
}

}  // namespace
}  // namespace process
