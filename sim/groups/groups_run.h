// A run of four groups on three machines, which share journals and trunks (groups_world.h).
//
// First come load and overlapping faults (groups_noise.h). Then each promise about time is tried
// alone: slow heartbeats, the news of a commit, isolation, and failover. Throughout, the judges of
// group_judge.h, trunk.h and world/shared_journal.h check safety.
#pragma once

#include <cstdint>

#include "sim/world/journal_run.h"

namespace paxos::sim::detail {

struct GroupsRunCounts {
  int acknowledged = 0;  // commands, during the faults
  int reads = 0;         // that were answered during the faults
  JournalRunCounts journal{};
};

// A violation is a failed PAXOS_CHECK.
void RunGroups(std::uint64_t seed, GroupsRunCounts& counts);

}  // namespace paxos::sim::detail
