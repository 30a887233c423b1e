#include "sim/world/lost_end_run.h"

#include <gtest/gtest.h>

namespace paxos::sim::detail::lost_end_run_test {

TEST(LostEndRunTest, N2_ALogThatLosesItsEndInACrashOfAllNodesLosesNoCommand) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed)
    EXPECT_GT(RunWithLostEnd(DrawSwarm(seed, {})), 0U);
}

}  // namespace paxos::sim::detail::lost_end_run_test
