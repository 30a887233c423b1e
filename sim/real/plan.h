// What a seed makes of a run of real servers: which classes of faults it has, each single fault,
// and its network and disks. The classes are those of faults/swarm.h, as far as they mean something
// here. docs/internals/real-simulator.md says what each does.
#pragma once

#include <cstdint>
#include <vector>

#include "sim/faults/fault.h"
#include "sim/real/os/kernel.h"
#include "sim/replay/recording.h"
#include "sim/world/chance.h"

namespace paxos::sim::real {

using std::chrono::milliseconds;
using std::chrono::seconds;

struct Plan {
  Chance chance{0};
  FaultClasses classes{};
  Duration noise{};  // for how long faults begin
  // Faults impair one server at a time, so that calls go on while that one falls behind.
  bool spares_a_majority = false;
  // In the order of their times. These do not count the time for which the director waits.
  std::vector<Fault> faults{};
  os::KernelOptions kernel{};
};

Plan PlanOf(const Recipe& recipe);

// Which of so many servers, three, four or six, the fault hits. Faults that follow each other
// closely often hit the same server.
std::size_t VictimOf(const Fault& fault, std::size_t servers);

}  // namespace paxos::sim::real
