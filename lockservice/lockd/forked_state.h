// The state of a machine, frozen by copying the whole process: the copy stands still and writes the
// state down, while this process goes on. The system copies a page of memory only once one of the
// two changes it, so the pause is short however large the state is.
#pragma once

#include <memory>

#include "paxos/state_machine.h"

namespace lockservice {

// If no process can be made, the state that this returns cannot be written: the node tries again
// later.
std::unique_ptr<paxos::FrozenState> ForkState(const paxos::StateMachine& machine);

}  // namespace lockservice
