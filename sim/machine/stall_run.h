// INV-42 A run without faults, in which chosen slices last for seconds. Its scenes come in any
// order:
//
//  - Followers that are held up by questions cause no push-back, and are not handed the lead.
//  - Followers that are slow with commands do cause push-back, until they have caught up.
//  - A leader in a long call confirms keep-alives, but not that of a session which a waiting
//    command ends. It pushes back, says why, and keeps the lead.
//  - After machine_stall_max it hands over, and refuses the question that has held it up. If the
//    others are held up too, it stays and answers.
//  - A client that goes away gives back the room of its question.
//
// Before these, each database must migrate to the log's level without any client.
#pragma once

#include <string>

#include "sim/faults/swarm.h"
#include "sim/machine/machine.h"

namespace paxos::sim::detail {

// The machine must revoke no session, and reply to `call` at once.
void RunWithStalls(const Swarm& swarm, const MachineTest<>& test, const std::string& call);

}  // namespace paxos::sim::detail
