// [N2] A run in which three of five nodes are healthy, one is in doubt, and the fifth is half dead:
// its disk takes seconds for a sync, or it crashes whenever it is asked for a promise.
//
//  - In 45 s, the node in doubt deposes a leader at most three times.
//  - It recovers beside the slow disk, and once the crashes are over.
#pragma once

#include "sim/faults/swarm.h"

namespace paxos::sim::detail {

// Returns how often the node in doubt has deposed a leader.
int RunBesideDoubt(const Swarm& swarm);

}  // namespace paxos::sim::detail
