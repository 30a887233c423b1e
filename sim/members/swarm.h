// What becomes of a swarm under a workload, as far as members are concerned.
#pragma once

#include "sim/faults/swarm.h"
#include "sim/program.h"

namespace paxos::sim {

// Members change and leaders hand over only under a workload that can take it, and only where
// time-outs end what hangs. Any other run is as if these classes of faults did not exist.
Swarm FittedTo(const Workload& workload, Swarm swarm);

}  // namespace paxos::sim
