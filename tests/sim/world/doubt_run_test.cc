#include "sim/world/doubt_run.h"

#include <gtest/gtest.h>

#include <map>

namespace paxos::sim::detail::doubt_run_test {

TEST(DoubtRunTest, N2_ASlowNeighbourCostsOneElectionAndACrashingOneAFew) {
  std::map<int, int> runs;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) ++runs[RunBesideDoubt(DrawSwarm(seed, {}))];
  EXPECT_GE(runs[1], 4);
  EXPECT_GE(runs[4], 4);
}

// In this seed the node deposes the first leader by an ordinary campaign.
TEST(DoubtRunTest, ACampaignBeforeTheDoubtIsNotCounted) {
  EXPECT_LE(RunBesideDoubt(DrawSwarm(750021780, {})), 4);
}

}  // namespace paxos::sim::detail::doubt_run_test
