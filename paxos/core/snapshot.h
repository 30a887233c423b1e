// [F1] A snapshot is the state of the state machine behind some slot, its *mark*. It stands for the
// log up to there, which may then be forgotten:
//
//   slot 1 ............ forgotten | kept for peers that lag | mark | replayed at a start ... prefix
//
//   forgotten <= mark <= chosen prefix
//
// A machine on disk has its state in its own database. Its log is cut behind a *hollow* snapshot,
// which has no bytes and only says that a checkpoint covers the mark [K1]. The state is written
// into a snapshot only when a peer or a backup needs it.
#pragma once

#include <cstdint>
#include <string_view>

#include "paxos/core/configuration.h"
#include "paxos/core/log_position.h"
#include "paxos/time.h"
#include "paxos/types.h"

namespace paxos {

// Which snapshot. Nodes that are equally far have equal ones, if equal states give equal bytes.
struct SnapshotInfo {
  static constexpr const char* kName = "Snapshot";
  Slot mark{};                 // it covers exactly the slots up to here; 0: there is none
  LogPosition position{};      // of the log there
  std::uint32_t replies = 0;   // CRC-32C over all replies up to there, in order (reply_checks.h)
  std::uint64_t bytes = 0;     // of the state
  std::uint32_t checksum = 0;  // CRC-32C of the state
  SavedMembers members{};      // who votes behind the mark; from kMembersLevel on [M1]
  friend bool operator==(const SnapshotInfo&, const SnapshotInfo&) = default;
};

// What makes a snapshot that is on the disk count: from then on, a start begins with it, and the
// log behind `forgotten`. If the log does not reach the mark, the snapshot came from a peer and
// takes the place of everything up to there.
struct SnapshotNaming {
  static constexpr const char* kName = "Naming";
  SnapshotInfo snapshot{};
  Slot forgotten{};
  friend bool operator==(const SnapshotNaming&, const SnapshotNaming&) = default;
};

// A generous guess at how long it takes to transfer or to restore it: a second for 8 MiB, and an
// hour at most. Only pauses depend on it.
Duration TimeToHandle(const SnapshotInfo& snapshot);

// `snapshot` with the size and checksum of `state`.
SnapshotInfo Describe(SnapshotInfo snapshot, std::string_view state);

template <class Archive>
void serialize(Archive& ar, SnapshotInfo& s, unsigned /*version*/) {
  ar& Named("mark", s.mark) & Named("position", s.position) & Named("replies", s.replies) &
      Named("bytes", s.bytes) & Named("checksum", s.checksum);
  if (s.position.levels.core >= kMembersLevel) ar& Named("members", s.members);  // [U1]
}
PAXOS_SERIALIZE(SnapshotNaming, snapshot, forgotten);

}  // namespace paxos
