// The notes that a node keeps in the database of a machine on disk (paxos/disk_state.h) [K1].
#pragma once

#include <string>
#include <string_view>

#include "paxos/core/genesis.h"
#include "paxos/core/record.h"
#include "paxos/options.h"
#include "paxos/storage.h"

namespace paxos::detail {

// Stands in the open transaction only. A database that shows it at a start has committed by itself.
inline constexpr std::string_view kNoteBetweenCheckpoints = "changing";

// Whose database it is.
struct NoteOwner {
  ClusterId cluster{};
  GenesisDigest genesis{};
  friend bool operator==(const NoteOwner&, const NoteOwner&) = default;
  friend PAXOS_SERIALIZE(NoteOwner, cluster, genesis);
};

inline NoteOwner NoteOwnerOf(const ReplicaOptions& options) {
  return {options.cluster, options.genesis().digest()};
}

// Of a checkpoint behind `at.mark`.
std::string NoteOf(const NoteOwner& owner, SnapshotInfo at);

struct ReplayStart {
  // The database's checkpoint, or the log's snapshot, which must be loaded first if it has `bytes`.
  SnapshotInfo after{};
  Status loss{};  // if neither has the state there, so that only a peer can help [H1]
};

// For a database with this note. Errors say what to do.
Result<ReplayStart> WhereToGoOn(std::string_view note, const NoteOwner& owner,
                                const DurableState& log, Storage& entries);

}  // namespace paxos::detail
