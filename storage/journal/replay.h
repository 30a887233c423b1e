// How a data directory gets back what a journal has kept for it.
#pragma once

#include <string>

#include "paxos/log/journal_records.h"
#include "storage/leveldb_storage.h"

namespace paxos::storage::detail {

// [N1] kConflict, with the way out.
Status RefusalWithoutJournal();

// Stores what the opened log lacks of `host.journal_share`, and frees the directory from the
// journal. After a crash it can be repeated. [H1] With `options.heals` it goes on after lost
// batches, as paxos/log/journal_gaps.h describes.
Status ReplayShare(const StorageOptions& options, const HostParts& host,
                   LevelDbStorage::Parts& parts);

// [N2] Whether the directory is in doubt because a replay has missed records that were durable, and
// may lack their votes. A bad last record that was not noted is mostly a write that was never
// reported.
Result<bool> HasMissedVotes(const std::string& directory);

// The last step, once the database has all batches: writes the share's small files, and then the
// identity without the share.
Status FreeFromJournal(const JournalShare& share, LevelDbStorage::Parts& parts);

}  // namespace paxos::storage::detail
