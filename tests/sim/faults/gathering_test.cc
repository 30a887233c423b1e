// Simulated clusters whose leaders gather commands, and whose followers vote before they apply.
#include <gtest/gtest.h>

#include "sim/ledger.h"
#include "sim/simulation.h"

namespace paxos::sim::faults_gathering_test {
namespace {

struct CountWaits final : Spectator {
  void OnTurnEnd(NodeId /*id*/, const Node& node) override {
    if (node.replica().proposer().gathering_end() != kNever) ++turns;
  }
  std::size_t turns = 0;
};

TEST(SimulatedGatheringTest, SomeSeedsWithTinyKnobsLetCommandsWaitAndBreakNoRule) {
  SwarmOptions options{.noise_min = seconds{10}, .noise_max = seconds{10}};
  options.nodes = 3;
  std::size_t runs_with_waits = 0;
  for (std::uint64_t seed = 1; seed <= 300 && runs_with_waits < 5; ++seed) {
    const Swarm swarm = DrawSwarm(seed, options);
    if (swarm.replica.gather_max == Duration{}) continue;
    EXPECT_EQ(swarm.replica.vote_first_commands_min, 1U);
    LedgerWorkload workload({});
    CountWaits waits;
    const RunReport report = Simulate(swarm, workload, {&waits});
    EXPECT_FALSE(report.violation) << "seed " << seed << ": " << report.violation->what;
    if (waits.turns > 0) ++runs_with_waits;
  }
  EXPECT_EQ(runs_with_waits, 5U);
}

}  // namespace
}  // namespace paxos::sim::faults_gathering_test
