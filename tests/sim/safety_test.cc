// Consensus alone, under every fault, with its elections replaced by a coin: safety must not depend
// on who campaigns when.
#include <gtest/gtest.h>

#include "sim/ledger.h"
#include "sim/locks/world.h"
#include "sim/simulation.h"

namespace paxos::sim::safety_test {
namespace {

SwarmOptions ShortRuns() {
  SwarmOptions options;
  options.noise_min = seconds{10};
  options.noise_max = seconds{20};
  return options;
}

// No time-out ever comes: nobody campaigns, and no leader steps down, unless the coin says so.
Swarm WithoutTimeouts(Swarm swarm) {
  swarm.replica.election_timeout_min = std::chrono::hours{10};
  swarm.replica.election_timeout_max = std::chrono::hours{20};
  swarm.replica.own_disk_stall_max = std::chrono::hours{10};
  swarm.has_timeouts = false;
  return swarm;
}

class SafetyTest : public testing::TestWithParam<std::uint64_t> {};

TEST_P(SafetyTest, HoldsWhenACoinDecidesWhoCampaigns) {
  Swarm swarm = WithoutTimeouts(DrawSwarm(GetParam(), ShortRuns()));
  swarm.classes.Remove(FaultClass::kReadLeases);
  LedgerOptions options;
  options.elections = Elections::kCoinFlips;
  LedgerWorkload workload(options);
  const RunReport report = Simulate(swarm, workload);
  ASSERT_FALSE(report.violation) << report.violation->what;
  EXPECT_GT(workload.chosen(), 0U);
  EXPECT_GT(report.cluster.leader_changes, 1U);
}

// The coin asks nobody first, so its campaigns meet leases in force. Fewer of them succeed.
TEST_P(SafetyTest, HoldsWhenACoinCampaignsAgainstReadLeases) {
  Swarm swarm = WithoutTimeouts(DrawSwarm(GetParam(), ShortRuns()));
  swarm.classes.Add(FaultClass::kReadLeases);
  LedgerWorkload workload({.elections = Elections::kCoinFlips});
  const RunReport report = Simulate(swarm, workload);
  ASSERT_FALSE(report.violation) << report.violation->what;
  EXPECT_GT(report.cluster.leader_changes, 0U);
}

TEST_P(SafetyTest, HoldsWithTheElectionsOfTheCore) {
  LedgerWorkload workload({});
  const RunReport report = Simulate(DrawSwarm(GetParam(), ShortRuns()), workload);
  ASSERT_FALSE(report.violation) << report.violation->what;
  EXPECT_GT(workload.chosen(), 0U);
}

INSTANTIATE_TEST_SUITE_P(Seeds, SafetyTest, testing::Range<std::uint64_t>(1, 41));

// The judges compare every grant with the specification, and the states of all nodes.
TEST(LockSafetyTest, CompetingLeadersLeaveOneOwnerAndEqualStates) {
  std::uint64_t leader_changes = 0;
  std::uint64_t grants = 0;
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    const Swarm swarm = DrawSwarm(seed, ShortRuns());
    LockWorld world(swarm);
    const RunReport report = Simulate(swarm, world);
    ASSERT_FALSE(report.violation) << report.violation->what;
    leader_changes += report.cluster.leader_changes;
    grants += world.judge().totals().grants;
  }
  EXPECT_GT(leader_changes, 20U);
  EXPECT_GT(grants, 50U);
}

}  // namespace
}  // namespace paxos::sim::safety_test
