// [N3] A run of two clusters with one name and the same node ids. While both work, restart and
// truncate their logs, nodes of one dial nodes of the other. The hellos are written, read and
// judged by the code that does so between real processes.
//
//  - Clusters at different addresses never link, and end no node that has an id.
//  - That also holds if one has no id, since one of its founders has never come.
//  - If both have ids and the same addresses, a disk that holds too little is still refused [N1].
#pragma once

#include "sim/faults/swarm.h"

namespace paxos::sim::detail {

// Returns how often a node's disk held less than the other cluster knew of that node id.
int RunTwoClusters(const Swarm& swarm);

}  // namespace paxos::sim::detail
