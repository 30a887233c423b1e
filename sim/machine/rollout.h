// What an operator does who brings a cluster from the former version of a state machine to the new
// one [U3], in either simulator. Up to twice, the new version is tried on some servers, and they go
// back. Then all are upgraded, and perhaps one goes back just then. Servers change one by one or
// all at once, after a clean stop or a crash. The run's other faults go on meanwhile.
//
// It begins once the log has the shapes of the former version. Nothing holds a new call back before
// that, so clients wait for it too.
//
// So no seed upgrades a cluster without shapes. The bytes of snapshots are not compared in such a
// run, since two versions need not save a state alike.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "sim/world/chance.h"

namespace paxos::sim::detail {

enum class ProgramVersion : std::uint8_t { kFormer, kNew };

struct VersionChange {
  Duration after{};        // the rollout's beginning
  std::size_t server = 0;  // from 0
  ProgramVersion to = ProgramVersion::kNew;
  bool is_clean_stop = false;
  Duration down_for{};
};

struct Rollout {
  // In the order of their times. The last ones may come when the faults have ended, so a simulator
  // must then upgrade the servers that are left.
  std::vector<VersionChange> changes{};
  // If set, the rollout begins by holding the level, so that any server may go back for so long.
  std::optional<Duration> holds_level_for{};
};

// For a run whose faults last for `noise`.
Rollout DrawRollout(const Chance& chance, std::size_t servers, Duration noise);

}  // namespace paxos::sim::detail
