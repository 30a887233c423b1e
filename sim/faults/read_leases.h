// Which read lease a process is started with, in a run that has them [L1].
//
// One seed in four has them. With bad clocks only the ledger does, and it counts stale reads
// instead of failing, so that the rest of the run is judged too. A workload of your own has no
// leases unless it overrides UsesReadLeases.
#pragma once

#include <algorithm>

#include "sim/faults/swarm.h"

namespace paxos::sim {

// Each life of each node has its own: none, the shortest or longest that is allowed, or one
// between. Runs without time-outs go by the heartbeats instead.
inline Duration DrawReadLease(const Chance& chance, const ReplicaOptions& options, NodeId node,
                              std::uint64_t life) {
  const Duration least = 2 * options.heartbeat_interval;
  const Duration most =
      std::min({options.election_timeout_max, 12 * options.heartbeat_interval, kReadLeaseMax});
  if (options.levels.core < kMembersLevel || most < least) return Duration{};
  Random random = chance.Of(Subject::kReadLease, node.value(), life);
  const std::uint64_t kind = random.Below(8);
  if (kind == 0) return Duration{};
  if (kind == 1) return least;
  return kind < 5 ? most : DurationBetween(random, least, most);
}

// Reads by lease depend on clocks, and these have no bounds.
inline bool MayReadStale(const Swarm& swarm) {
  return swarm.classes.Has(FaultClass::kReadLeases) && swarm.classes.Has(FaultClass::kBadClock);
}

}  // namespace paxos::sim
