#include "sim/world/forked_run.h"

#include <gtest/gtest.h>

#include <map>

#include "sim/judges/violation.h"

namespace paxos::sim::detail::forked_run_test {

TEST(ForkedRunTest, C3_EachForkIsNoticedAndAMajorityGoesOn) {
  std::map<ForkEnding, int> endings;
  for (std::uint64_t seed = 1; seed <= 100; ++seed) ++endings[RunFork(DrawSwarm(seed, {}))];
  EXPECT_GE(endings[ForkEnding::kOneSideServes], 30);
  EXPECT_GE(endings[ForkEnding::kNobodyServes], 10);
}

TEST(ForkedRunTest, C3_ProgramsThatCompareNoLogsFailItsJudge) {
  const ThrowingChecks throwing;
  int failed = 0;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    try {
      RunFork(DrawSwarm(seed, {}), LogComparing::kOff);
    } catch (const Violation& violation) {
      EXPECT_EQ(violation.tag, "C3");
      ++failed;
    }
  }
  EXPECT_GE(failed, 12);
}

}  // namespace paxos::sim::detail::forked_run_test
