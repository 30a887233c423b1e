// Draws the actions of named holders (S36), and several actions for one command (S37). Few notes
// and numbers of requests are used, so that they meet again.
#pragma once

#include "sim/locks/objects/operations.h"

namespace paxos::sim {

lockservice::LeaseCall DrawHolderCall(Random& random, const LockSpec& spec,
                                      ObjectOperations& operations);

}  // namespace paxos::sim
