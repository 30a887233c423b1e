// [C5] A run in which states differ, and an operator picks the one to keep. Meanwhile commands
// come, nodes crash, one may be away, and the operator may give up one node for another.
//
//  - The request ends, also if the picked node is marked or nobody leads.
//  - All nodes end with the state that the picked node had then, also the one that was away.
//  - No node stays marked, and commands are chosen again.
#pragma once

#include "sim/faults/swarm.h"

namespace paxos::sim::detail {

void RunKept(const Swarm& swarm);

}  // namespace paxos::sim::detail
