// Whole runs in which members change.
#include <gtest/gtest.h>

#include <memory>

#include "sim/judges/paxos_marks.h"
#include "sim/ledger.h"
#include "sim/locks/world.h"
#include "sim/members/swarm.h"
#include "sim/simulation.h"

namespace paxos::sim::members_operator_test {
namespace {

// The first `count` swarms of three founders that have changes and partitions, and no other fault.
std::vector<Swarm> SwarmsWithChanges(std::size_t count) {
  SwarmOptions options;
  options.allowed = {};
  options.allowed.Add(FaultClass::kMembers);
  options.allowed.Add(FaultClass::kPartition);
  options.nodes = 3;
  options.noise_min = options.noise_max = seconds{40};
  std::vector<Swarm> swarms;
  for (std::uint64_t seed = 1; swarms.size() < count; ++seed) {
    const Swarm swarm = DrawSwarm(seed, options);
    if (swarm.classes == options.allowed) swarms.push_back(swarm);
  }
  return swarms;
}

TEST(OperatorTest, MembersChangeOverPartitionsAndTheRarePathsAreTaken) {
  MarkSet hits;
  for (const Swarm& swarm : SwarmsWithChanges(16)) {
    LedgerWorkload workload({});
    PaxosMarks marks;
    const RunReport report = Simulate(swarm, workload, marks.spectators());
    ASSERT_FALSE(report.violation) << "seed " << swarm.seed << ": " << report.violation->what;
    EXPECT_GE(report.cluster.member_changes, 1U) << "seed " << swarm.seed;
    hits.Add(marks.hits());
  }
  for (const PaxosMark mark : {PaxosMark::kLearnerRemoved, PaxosMark::kFoundersGone,
                               PaxosMark::kLeavingLeader, PaxosMark::kDismissed}) {
    const auto place = static_cast<std::size_t>(mark);
    EXPECT_TRUE(hits.Has(place)) << PaxosMarkTable()[place].name;
  }
}

TEST(OperatorTest, LocksAreGrantedWhileMembersChange) {
  std::uint64_t changes = 0;
  for (const Swarm& swarm : SwarmsWithChanges(3)) {
    LockWorld world(swarm);
    const RunReport report = Simulate(swarm, world);
    ASSERT_FALSE(report.violation) << "seed " << swarm.seed << ": " << report.violation->what;
    EXPECT_GT(world.judge().totals().grants, 0U);
    changes += report.cluster.member_changes;
  }
  EXPECT_GT(changes, 3U);
}

// Keeps snapshots, and says nothing about members.
class Unaware final : public Workload {
 public:
  std::unique_ptr<Program> Start(const Seams& /*seams*/) override { return nullptr; }
  [[nodiscard]] bool KeepsSnapshots() const override { return true; }
  void Begin(Cluster& /*cluster*/) override {}
  [[nodiscard]] std::string WhyNotSettled() const override { return ""; }
};

TEST(OperatorTest, AWorkloadThatDoesNotAskForChangesKeepsItsRuns) {
  for (const Swarm& swarm : SwarmsWithChanges(5)) {
    std::vector<Fault> others = swarm.faults;
    std::erase_if(others, [](const Fault& fault) { return fault.what == FaultClass::kMembers; });
    const Swarm fitted = FittedTo(Unaware(), swarm);
    EXPECT_EQ(fitted.machines(), 3U);
    EXPECT_EQ(fitted.faults, others);
    EXPECT_EQ(fitted.replica, swarm.replica);
  }
}

}  // namespace
}  // namespace paxos::sim::members_operator_test
