#pragma once

#include <leveldb/db.h>
#include <leveldb/write_batch.h>

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "paxos/core/record.h"
#include "paxos/result.h"
#include "storage/log/keys.h"
#include "storage/log/log_recovery.h"
#include "storage/log/log_state.h"
#include "storage/storage_options.h"

namespace paxos::storage {

// A batch and its number.
struct NumberedBatch {
  PersistSeq seq{};
  std::vector<Record> records{};
  std::optional<SnapshotNaming> naming{};  // in place of records
};

// The log of one group in a LevelDB database. Nothing here is ever repaired or created on the way:
// what does not add up is kDamaged (N1).
class LevelDbLog {
 public:
  // Makes an empty database in `directory`, which is there and empty.
  static Status Create(const std::string& directory, leveldb::Env& env, GroupId group);

  // Opens it and checks all of it: every checksum, every slot, the sums over them. `env` must
  // outlive the log.
  static Result<std::unique_ptr<LevelDbLog>> Open(const std::string& directory, leveldb::Env& env,
                                                  GroupId group, const StorageOptions& options);

  // ---- the writer's thread (before it starts: the owner's)

  // The state that the durable batches add up to, and the meta record's seal, which stands for it.
  const LogSummary& summary() const { return state_.summary(); }
  Seal seal() const { return seal_; }
  // What Open found above the chosen prefix; to be taken once.
  std::vector<AcceptedEntry> TakeAccepted() { return std::move(accepted_); }

  // With which snapshot the log goes on.
  const LogBase& base() const { return state_.base(); }

  // Makes the batches durable, all or none of them. A failure is final: the caller stops (D2).
  // A batch that names a snapshot comes alone: it looks at what is stored.
  Status Commit(const std::vector<NumberedBatch>& group);

  // Bytes handed to Commit, as they are stored.
  std::uint64_t bytes_written() const { return bytes_written_; }

  // ---- any thread

  // Removes the next part of the entries that are forgotten [F1]. One thread at a time.
  enum class Removal : std::uint8_t { kDone, kMoreLeft };
  Result<Removal> RemoveSomeForgotten();
  // It ends soon; the next start goes on with it.
  void StopRemoving() { is_stopping_ = true; }

  // Of the table files that make up the database.
  std::uint64_t table_bytes() const;

  // As Storage::ReadChosen; it sees what Commit has made durable.
  Result<std::vector<ChosenEntry>> ReadChosen(Slot first, Slot last, std::size_t bytes_max) const;

 private:
  LevelDbLog(std::unique_ptr<leveldb::DB> db, GroupId group, RecoveredLog recovered);

  void Add(const NumberedBatch& batch);
  void Add(const Record& record);
  Status AddNaming(const NumberedBatch& batch);
  Status Write();
  [[nodiscard]] Result<std::optional<Slot>> FirstStoredBehind(Slot slot) const;
  Status RemoveUpTo(Slot last);
  void StoreEntry(Slot slot, const Ballot& ballot, const SharedEntry& entry);
  Result<AcceptedEntry> ReadSlot(const leveldb::Iterator& at, Slot slot) const;

  std::unique_ptr<leveldb::DB> db_;
  GroupId group_;
  LogState state_;
  Seal seal_;
  std::vector<AcceptedEntry> accepted_;
  std::atomic<std::uint64_t> readable_;   // the chosen prefix that is durable
  std::atomic<std::uint64_t> forgotten_;  // slots up to here are gone, or will be
  std::atomic<bool> is_stopping_ = false;
  Slot removed_;  // up to here they are: RemoveSomeForgotten's own
  std::uint64_t bytes_written_ = 0;

  // Used again by each Commit.
  leveldb::WriteBatch writes_;
  std::string sealed_;
};

}  // namespace paxos::storage
