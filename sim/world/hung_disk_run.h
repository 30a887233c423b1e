// [M3] A run in which the disks of a minority hang in an idle cluster, where nobody notices. The
// leader is then asked to remove one voter after the other.
//
//  - Whatever it agrees to, the cluster still chooses commands.
#pragma once

#include "sim/faults/swarm.h"

namespace paxos::sim::detail {

// Returns how many removals were refused.
int RunWithHungDisks(const Swarm& swarm);

}  // namespace paxos::sim::detail
