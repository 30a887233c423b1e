#include "sim/world/hung_disk_run.h"

#include <gtest/gtest.h>

namespace paxos::sim::detail::hung_disk_run_test {

TEST(HungDiskRunTest, M3_NoRemovalCountsOnADiskThatHangs) {
  int refused = 0;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) refused += RunWithHungDisks(DrawSwarm(seed, {}));
  EXPECT_GE(refused, 5);
}

}  // namespace paxos::sim::detail::hung_disk_run_test
