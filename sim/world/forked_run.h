// [C3] A run in which an old copy of a disk goes unnoticed and votes, so that the log forks. That
// breaks nearly every invariant of a Cluster, so it has a small world and a judge of its own.
//
// One node chooses entries with one half of its peers, forgets them, and chooses others with the
// other half. Then all meet again, idle or busy, and some after a restart. The machine gives no
// replies, so only the logs can tell. Five seconds later, and from then on:
//  - of two nodes whose histories conflict, at most one serves;
//  - some node reports the fork.
//
// A fork need not be reported if a snapshot has replaced one side's log. The run has no other
// faults than restarts, and is not recorded in the seed's trace.
#pragma once

#include <cstdint>

#include "sim/faults/swarm.h"

namespace paxos::sim::detail {

enum class ForkEnding : std::uint8_t {
  kNoConflict,  // a snapshot has replaced one side
  kOneSideServes,
  kNobodyServes,
};
// The second stands for older programs, and shows that the judge can fail.
enum class LogComparing : std::uint8_t { kOn, kOff };

// It takes the seed, the style of links and the sizes of the log from `swarm`.
ForkEnding RunFork(const Swarm& swarm, LogComparing comparing = LogComparing::kOn);

}  // namespace paxos::sim::detail
