// The state machines of realsim, in memory and on SQLite. Each reply and each answer is the count
// of all calls so far, with a hash of them in their order. So any call that a copy has lost,
// doubled or moved shows in its next reply.
#pragma once

#include "sim/machine/machine.h"
#include "sim/real/plan.h"

namespace paxos::sim::real {

// One of the two, with calls and a state of the sizes that the seed draws.
MachineTest<> DrawLedger(const Plan& plan);

}  // namespace paxos::sim::real
