// [N3] What a log shows of its beginning, for whoever fixes or uses its numbering.
#pragma once

#include "paxos/replica/replica.h"
#include "paxos/session/numbering.h"

namespace paxos::detail {

// Its newest snapshot is still the backup from which it was restored.
inline bool BeginsWithBackup(const Replica& replica) {
  const SnapshotInfo& snapshot = replica.compaction().newest();
  return snapshot.mark == Slot{1} && snapshot.position.last_first_ballot == Ballot{};
}

// A log that was never raised is new, and gets its numbering once all founders are up. One with
// older members goes on without.
inline bool AwaitsNumbering(const Replica& replica, const Numbering& numbering) {
  const std::uint32_t level = replica.learner().position().levels.core;
  if (level < kTermsLevel) return level <= kSnapshotLevel;
  return numbering.first == 0 || numbering.instance != replica.instance();
}

}  // namespace paxos::detail
