// [N2] A run in which all nodes crash together, and the log of one of them silently loses its end.
// Only a bare majority had voted for the last commands. The nodes come back one after the other,
// some crash again, and one that lacks those commands may be gone for good.
//
//  - No chosen command is lost, if a node that has it is back before the others' wait is over.
//  - The cluster chooses commands again, although one node is gone.
#pragma once

#include <cstdint>

#include "sim/faults/swarm.h"

namespace paxos::sim::detail {

// Returns how many commands the one log had lost.
std::uint64_t RunWithLostEnd(const Swarm& swarm);

}  // namespace paxos::sim::detail
