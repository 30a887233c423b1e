// Reads the note of a database (notes.h) without its log, for a tool that has nothing else left.
#pragma once

#include <string_view>

#include "paxos/snapshots/notes.h"

namespace paxos::detail {

// The checkpoint that a note names. That of a new database is at slot 0.
Result<SnapshotInfo> CheckpointIn(std::string_view note, const NoteOwner& owner);

}  // namespace paxos::detail
