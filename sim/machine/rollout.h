// What an operator does who brings a cluster from the former version of a state machine to the new
// one [U3], in either simulator. Up to twice, the new version is tried on some servers, and they go
// back. Then all are upgraded, and perhaps one goes back just then. Servers change one by one or
// all at once, after a clean stop or a crash. The run's other faults go on meanwhile.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "sim/world/chance.h"

namespace paxos::sim::detail {

enum class ProgramVersion : std::uint8_t { kFormer, kNew };

struct VersionChange {
  Time at{};
  std::size_t server = 0;  // from 0
  ProgramVersion to = ProgramVersion::kNew;
  bool is_clean_stop = false;
  Duration down_for{};
};

// In the order of their times. The last ones may come after `noise`, when the faults have ended. So
// a simulator must then upgrade the servers that are left.
std::vector<VersionChange> DrawRollout(const Chance& chance, std::size_t servers, Duration noise);

}  // namespace paxos::sim::detail
