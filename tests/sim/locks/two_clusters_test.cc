#include "sim/locks/two_clusters.h"

#include <gtest/gtest.h>

namespace paxos::sim::detail::two_clusters_test {

TEST(TwoClustersTest, N3_NoNodeIsHarmedThoughManyLookLikeOldDisks) {
  int suspects = 0;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) suspects += RunTwoClusters(DrawSwarm(seed, {}));
  EXPECT_GE(suspects, 100);
}

}  // namespace paxos::sim::detail::two_clusters_test
