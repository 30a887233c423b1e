#include "sim/tools/workers.h"

#include <gtest/gtest.h>

#include <csignal>
#include <set>

namespace paxos::sim::tools_workers_test {
namespace {

TEST(WorkersTest, AProcessThatDiesCostsItsSeedAlone) {
  const std::vector<std::uint64_t> seeds = {10, 11, 12, 13, 14, 15, 16};
  const auto run = [](std::uint64_t seed) {
    if (seed == 12 || seed == 14 || seed == 16) std::raise(SIGKILL);
    SeedResult result;
    result.seed = seed;
    return result;
  };
  std::multiset<std::uint64_t> done;
  std::multiset<std::uint64_t> died;
  Workers workers(run, seeds, 2, WallClock::time_point::max(),
                  {[&](const SeedResult& result) { done.insert(result.seed); },
                   [&](std::uint64_t seed, const std::string&) { died.insert(seed); }});
  while (workers.ReadSome()) {
  }
  EXPECT_EQ(done, (std::multiset<std::uint64_t>{10, 11, 13, 15}));
  EXPECT_EQ(died, (std::multiset<std::uint64_t>{12, 14, 16}));
}

}  // namespace
}  // namespace paxos::sim::tools_workers_test
