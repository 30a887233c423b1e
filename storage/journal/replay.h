// How a data directory gets back what a journal has kept for it.
#pragma once

#include <string>

#include "paxos/core/journal_records.h"
#include "storage/leveldb_storage.h"

namespace paxos::storage::detail {

// [N1] kConflict, with the way out.
Status RefusalWithoutJournal();

// Stores what the opened log lacks, and frees the directory from the journal. After a crash it can
// be repeated.
Status ReplayShare(const JournalShare& share, LevelDbStorage::Parts& parts);

// The last step, once the database has all batches: writes the share's small files, and then the
// identity without the share.
Status FreeFromJournal(const JournalShare& share, LevelDbStorage::Parts& parts);

}  // namespace paxos::storage::detail
