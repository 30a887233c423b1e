// Runs your state machine on three real servers, under crashes, power losses, damaged disks and
// broken networks that a seed draws. The library, LevelDB, OpenSSL, and your machine with its own
// threads and database run unchanged, on a simulated operating system in virtual time. The manual
// is docs/embed/real-servers.md.
//
//   int main(int argc, char** argv) {
//     return paxos::sim::SimulateRealServers<Counter>(
//         {.name = "counter", .draw_call = [](paxos::Random&) { return "add"; }}, argc, argv);
//   }
//
// Link quorate::realsim into a test program of its own. It replaces `operator new` and much of the
// C library there, so it goes with no sanitizer and no other allocator.
#pragma once

#include "sim/machine/machine.h"

namespace paxos::sim {

int RunRealServersCommandLine(const MachineTest<>& test, int argc, char** argv);

// A whole `main`, with the commands run, fuzz, replay, shrink and marks. It takes the test that
// SimulateMachine takes, and has its exit codes. Without arguments it runs 50 seeds, and stops at
// the first failure. No other thread may run when it is called.
template <class Machine = ServiceMachine>
int SimulateRealServers(MachineTest<Machine> test, int argc, char** argv) {
  return RunRealServersCommandLine(WithoutClass(std::move(test)), argc, argv);
}

}  // namespace paxos::sim
