// [C4] A run in which one node's state goes wrong, and a comparison finds that. Then another node
// is away until it needs a snapshot, and nodes restart. The wrong node has the highest priority.
//
//  - Only the wrong node is marked, and it stays so.
//  - It sends no snapshot, and no other node ends with its state.
//  - It does not keep the lead, and is not handed the lead.
#pragma once

#include "sim/faults/swarm.h"

namespace paxos::sim::detail {

// True: the node that was away has come back by a snapshot.
bool RunOutvoted(const Swarm& swarm);

}  // namespace paxos::sim::detail
