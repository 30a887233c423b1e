// Runs your state machine under random crashes and faults of disks and networks. Any run can be
// repeated from its seed. Describe the calls in a MachineTest, and call one of these from main:
//
//   SimulateMachine      on simulated servers, which is fast. Link quorate::sim, and see
//                        docs/embed/simulate.md and sim/machine/machine.h.
//   SimulateRealServers  on real servers in virtual time. Link quorate::realsim, only into a test
//                        program, and see docs/embed/real-servers.md.
#pragma once

#include "paxos/typed/machine.h"
#include "sim/machine/machine.h"
#include "sim/real/real_servers.h"

namespace quorate {
using paxos::DecodeCall;
using paxos::DecodeReply;
using paxos::EncodeCall;
using paxos::EncodeQuestion;
using paxos::Random;
using paxos::Typed;
using paxos::sim::CheckedCall;
using paxos::sim::FormerVersion;
using paxos::sim::MachineTest;
using paxos::sim::Payload;
using paxos::sim::SimulateMachine;
using paxos::sim::SimulateRealServers;
}  // namespace quorate
