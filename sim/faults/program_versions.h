// Which version of the program a process runs, in a cluster that is upgraded node by node [U1].
#pragma once

#include <algorithm>

#include "paxos/levels.h"
#include "sim/faults/swarm.h"

namespace paxos::sim {

// What the newest understands: more than the first release, in both ways.
inline constexpr Levels kNewestProgram{.core = 2, .machine = 2};

// The newest core level of a workload whose members may change. A node of level 3 listens to nodes
// that it does not know, so runs with strangers keep the lower one unless they need this.
inline std::uint32_t NewestCore(const FaultClasses& classes) {
  const bool is_needed = classes.Has(FaultClass::kMembers) || classes.Has(FaultClass::kHandover) ||
                         classes.Has(FaultClass::kReadLeases);
  return is_needed || !classes.Has(FaultClass::kStrangers) ? kCoreLevel : kNewestProgram.core;
}

// Only streams end with the process at the other end: a datagram may reach an older program than
// the one that it was sent to.
inline bool HasUpgrades(const Swarm& swarm) {
  return swarm.classes.Has(FaultClass::kUpgrade) && swarm.network.style == LinkStyle::kStreams;
}

// Nodes begin with old programs, and mostly come back with newer ones. Sometimes an operator goes
// back to an older one. A workload may have more or fewer machine levels than kNewestProgram.
inline Levels DrawProgram(const Chance& chance, NodeId node, std::uint64_t life,
                          const Levels& newest) {
  Random random = chance.Of(Subject::kProgram, node.value(), life);
  const std::uint64_t quarters = life == 1 ? 1 : 3;
  std::uint32_t core = newest.core;
  if (!random.Chance(quarters, 4))
    core = core > 2 ? static_cast<std::uint32_t>(random.Between(1, kReadLeaseLevel)) : 1;
  if (core == kReadLeaseLevel) core = kComparingLevel;  // no release has level 4 as its own
  if (newest.machine == 1 || random.Chance(quarters, 4))
    return {.core = core, .machine = newest.machine};
  return {.core = core,
          .machine = static_cast<std::uint32_t>(random.Between(1, newest.machine - 1))};
}

// The core level of the newest program's floor. The shipped one shuts out every other program that
// DrawProgram makes, so half of the runs have one that admits some.
inline std::uint32_t DrawCoreFloor(const Chance& chance, std::uint32_t newest) {
  const bool is_shipped = chance.Of(Subject::kProgram).Chance(1, 2);
  return std::min(newest, is_shipped ? kCoreFloor : kComparingLevel);
}

}  // namespace paxos::sim
