// Read leases in simulated clusters [L1]: what clocks within their bounds cannot do to them, and
// what others can.
#include "sim/faults/read_leases.h"

#include <gtest/gtest.h>

#include <initializer_list>
#include <set>

#include "sim/judges/paxos_marks.h"
#include "sim/ledger.h"
#include "sim/locks/world.h"
#include "sim/members/swarm.h"
#include "sim/simulation.h"

namespace paxos::sim::faults_read_leases_test {
namespace {

using enum FaultClass;

// The first `count` seeds that have all of `wanted`, with no other faults than these and `allowed`.
std::vector<Swarm> SwarmsWith(std::initializer_list<FaultClass> wanted,
                              std::initializer_list<FaultClass> allowed, std::size_t count) {
  SwarmOptions options{.allowed = {}, .noise_min = seconds{40}, .noise_max = seconds{40}};
  options.nodes = 3;
  for (const FaultClass each : wanted) options.allowed.Add(each);
  for (const FaultClass each : allowed) options.allowed.Add(each);
  std::vector<Swarm> swarms;
  for (std::uint64_t seed = 1; swarms.size() < count; ++seed) {
    Swarm swarm = DrawSwarm(seed, options);
    const auto is_on = [&](FaultClass each) { return swarm.classes.Has(each); };
    if (std::ranges::all_of(wanted, is_on)) swarms.push_back(std::move(swarm));
  }
  return swarms;
}

// Every other rule is judged as always, those of the log among them.
std::uint64_t StaleReadsOf(const Swarm& swarm, const std::vector<Spectator*>& spectators = {}) {
  LedgerWorkload workload({});
  const RunReport report = Simulate(swarm, workload, spectators);
  EXPECT_FALSE(report.violation) << "seed " << swarm.seed << ": " << report.violation->what;
  return workload.stale_reads();
}

TEST(ReadLeasesTest, L1_ClocksWithinTheirBoundsGiveNoStaleRead) {
  MarkSet hits;
  for (const Swarm& swarm : SwarmsWith(
           {kReadLeases, kDrift, kCrash, kPartition},
           {kHarshCrash, kPause, kSuspend, kStrobe, kCoarse, kResign, kHandover, kMembers}, 20)) {
    PaxosMarks marks;
    EXPECT_EQ(StaleReadsOf(swarm, marks.spectators()), 0U);
    hits.Add(marks.hits());
  }
  for (auto mark = static_cast<std::size_t>(PaxosMark::kReadByLease);
       mark <= static_cast<std::size_t>(PaxosMark::kLeaseWithinChange); ++mark)
    EXPECT_TRUE(hits.Has(mark)) << PaxosMarkTable()[mark].name;
}

TEST(ReadLeasesTest, L1_ClocksBeyondTheirBoundsGiveStaleReadsOnlyWithLeasesAndNeverAWrongLog) {
  std::size_t stale_runs = 0;
  for (Swarm swarm : SwarmsWith({kReadLeases, kBadClock}, {kPause, kPartition}, 100)) {
    if (StaleReadsOf(swarm) == 0) continue;
    swarm.classes.Remove(kReadLeases);
    EXPECT_EQ(StaleReadsOf(swarm), 0U);
    if (++stale_runs == 3) break;
  }
  EXPECT_EQ(stale_runs, 3U);
}

TEST(ReadLeasesTest, TheLockServiceHasThemOnlyWithClocksWithinTheirBounds) {
  Swarm swarm = SwarmsWith({kReadLeases, kBadClock}, {}, 1).front();
  EXPECT_FALSE(FittedTo(LockWorld(swarm), swarm).classes.Has(kReadLeases));
  swarm.classes.Remove(kBadClock);
  EXPECT_TRUE(FittedTo(LockWorld(swarm), swarm).classes.Has(kReadLeases));
}

TEST(ReadLeasesTest, LivesOfANodeDifferInTheirLeaseFromNoneToTheLongest) {
  const ReplicaOptions options{.levels = {.core = kCoreLevel}};
  std::set<Duration> drawn;
  for (std::uint64_t life = 1; life <= 100; ++life)
    drawn.insert(DrawReadLease(Chance(1), options, NodeId{1}, life));
  EXPECT_GT(drawn.size(), 10U);
  EXPECT_EQ(*drawn.begin(), Duration{});
  EXPECT_EQ(*std::next(drawn.begin()), 2 * options.heartbeat_interval);
  EXPECT_EQ(*drawn.rbegin(), options.election_timeout_max);
}

}  // namespace
}  // namespace paxos::sim::faults_read_leases_test
