// The files of a journal:
//
//   anchor    a record that is known to be durable (anchor.h); 0: the journal is empty
//   NUMBER/   a generation that begins with that record: a LevelDB that never makes a table
//
// A journal has no meta record, so Anchor::meta counts the later records that are only *noted*. A
// journal that ends before its anchored record is refused. One that lacks only noted records still
// serves the groups that have peers.
//
// Only the generation with the anchored record counts. So a crash while the next one is begun
// leaves the old one or the new one, whole.
//
// A start reads a generation's log file directly and does not open the database, so Examine changes
// no file and need not copy the journal. A generation is small because LevelDB keeps all of it in
// memory. The anchor names the record before the last, so that a bad last record does not make a
// start fail.
#pragma once

#include <leveldb/db.h>

#include <cstdint>
#include <memory>
#include <string>

#include "paxos/log/journal_records.h"
#include "storage/anchor.h"
#include "storage/files/durable_env.h"

namespace paxos::storage::detail {

// Changes nothing. A missing folder is an empty journal. kDamaged: it can vouch for no group.
Result<JournalContent> ReadJournal(const std::string& folder);

// For one thread at a time. After a failure it must not be used again [D2].
class JournalFolder {
 public:
  // `files` must outlive it.
  JournalFolder(FileSystem& files, std::string path, const FileGrowth& growth);

  // Replaces all that the journal holds, and makes the folder if it is missing.
  Status BeginGeneration(const EncodedRecord& first);
  // Writes and syncs.
  Status Append(const EncodedRecord& record);
  Status MoveAnchor(std::uint64_t number);
  // The record is synced, and may be answered for. This does not sync.
  Status Note(std::uint64_t number);
  // No group may need it. The folder stays if it is a link, or holds other files.
  Status Remove();

  // Of this generation, without its first record.
  [[nodiscard]] std::uint64_t appended_bytes() const { return bytes_ - first_bytes_; }

 private:
  void RemoveIfUnanchored(std::uint64_t generation);
  Status OpenAnchor();
  Status ReplaceAnchor(const Anchor& anchor);
  Status RemoveOtherGenerations();

  FileSystem& files_;
  const std::string path_;
  DurableEnv env_;
  std::unique_ptr<AnchorFile> anchor_;
  std::unique_ptr<leveldb::DB> db_;
  std::uint64_t bytes_ = 0;
  std::uint64_t first_bytes_ = 0;
};

}  // namespace paxos::storage::detail
