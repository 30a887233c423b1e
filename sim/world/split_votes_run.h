// [N2] A run in which nodes recover from doubt while their votes differ. Several leaders in a row
// reach only a few voters each, and then some logs end in a bad record. One node may lag, and one
// is heard late. judges/recoveries.h judges it.
#pragma once

#include "sim/faults/swarm.h"

namespace paxos::sim::detail {

// Returns how many votes were replaced by votes for other entries.
int RunWithSplitVotes(const Swarm& swarm);

}  // namespace paxos::sim::detail
