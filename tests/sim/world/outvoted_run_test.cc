#include "sim/world/outvoted_run.h"

#include <gtest/gtest.h>

namespace paxos::sim::detail::outvoted_run_test {

TEST(OutvotedRunTest, C4_ANodeThatWasAwayGetsTheStateOfTheMajority) {
  int pulled = 0;
  for (std::uint64_t seed = 1; seed <= 20; ++seed)
    pulled += RunOutvoted(DrawSwarm(seed, {})) ? 1 : 0;
  EXPECT_GE(pulled, 15);
}

}  // namespace paxos::sim::detail::outvoted_run_test
