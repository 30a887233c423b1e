// A search of /proc may take longer than a lock is valid. These tests look at the command during
// one.
#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <optional>

#include "lockservice/lockctl/keeper/family.h"

namespace lockservice::family_test {
namespace {

class FamilyTest : public testing::Test {
 protected:
  void SetUp() override {
    command_ = fork();
    ASSERT_GE(command_, 0);
    if (command_ == 0) {
      constexpr unsigned kSecondsToLive = 60;  // ends the wait of a test that fails
      sleep(kSecondsToLive);
      _exit(0);
    }
    setpgid(command_, command_);
    family_.SetGroup(command_);
  }

  // The signal that stops or ends the command next; 0 if it exits.
  [[nodiscard]] int AwaitSignal(int options) const {
    siginfo_t info{};
    waitid(P_PID, static_cast<id_t>(command_), &info, options);
    return info.si_status;
  }
  void LookOnce() {
    if (!seen_in_search_) seen_in_search_ = AwaitSignal(WSTOPPED | WEXITED | WNOWAIT);
  }

  Family family_{Daemons::kLeftAlone, Children()};
  pid_t command_ = 0;
  std::optional<int> seen_in_search_;
};

TEST_F(FamilyTest, KillStopsTheCommandBeforeItSearchesForOthers) {
  family_.StopWhen([this] {
    LookOnce();
    return false;
  });
  EXPECT_TRUE(family_.Kill());
  EXPECT_EQ(seen_in_search_, SIGSTOP);
  EXPECT_EQ(AwaitSignal(WEXITED), SIGKILL);
}

TEST_F(FamilyTest, AKillOvertakesTheSearchForAnEarlierSignal) {
  int processes = 0;
  family_.StopWhen([&] {
    if (++processes == 2) LookOnce();
    return true;
  });
  EXPECT_TRUE(family_.Signal({SIGCONT}));
  EXPECT_EQ(seen_in_search_, SIGSTOP);
  EXPECT_EQ(AwaitSignal(WEXITED), SIGKILL);
}

}  // namespace
}  // namespace lockservice::family_test
