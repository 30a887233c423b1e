#pragma once

#include <leveldb/db.h>
#include <leveldb/write_batch.h>

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <shared_mutex>
#include <string>
#include <utility>
#include <vector>

#include "paxos/core/record.h"
#include "paxos/log/log_state.h"
#include "paxos/log/numbered_batch.h"
#include "quorate/result.h"
#include "storage/log/mending.h"
#include "storage/seal.h"
#include "storage/storage_options.h"

namespace paxos::storage {

namespace detail {
class MergeGate;
struct PatchedTail;
}  // namespace detail

// The log of one group in a LevelDB database. Nothing here is repaired or created on the way:
// what does not add up is kDamaged (N1). The owner may then have the database mended (mending.h).
class LevelDbLog {
 public:
  // Makes an empty database in `directory`, which is there and empty.
  static Status Create(const std::string& directory, leveldb::Env& env, GroupId group);

  // Opens it and checks all of it: every checksum, every slot, the sums over them. `env` must
  // outlive the log.
  static Result<std::unique_ptr<LevelDbLog>> Open(const std::string& directory, leveldb::Env& env,
                                                  GroupId group, const StorageOptions& options);
  ~LevelDbLog();

  // ---- the writer's thread (before it starts: the owner's)

  // The state that the durable batches add up to, and the meta record's seal, which stands for it.
  const LogSummary& summary() const { return state_.summary(); }
  Seal seal() const { return seal_; }
  GroupId group() const { return group_; }
  // What Open found above the chosen prefix; to be taken once.
  std::vector<AcceptedEntry> TakeAccepted() { return std::move(accepted_); }
  [[nodiscard]] const std::vector<AcceptedEntry>& accepted() const { return accepted_; }
  // Finds them anew, after a Commit.
  Status ReadAccepted();

  // With which snapshot the log goes on.
  const LogBase& base() const { return state_.base(); }

  // Makes the batches durable, all or none of them. A failure is final: the caller stops (D2).
  // A batch that names a snapshot comes alone: it looks at what is stored.
  Status Commit(const std::vector<NumberedBatch>& group);

  // Internal. [H1] Replaces all above the chosen prefix in one write, and leaves the log as a
  // mending would. Needs StorageOptions::heals. Before TakeAccepted. A failure is final.
  Status ReplaceTail(const detail::PatchedTail& tail);

  // Bytes handed to Commit, as they are stored.
  std::uint64_t bytes_written() const { return bytes_written_; }

  // [H1] Lets `mend` close and replace the database, and opens it again, as it was before a Commit
  // that has failed. Readers wait meanwhile. A failure is final.
  Status Reopen(const std::function<Status(const detail::RunningLog&)>& mend);

  // ---- any thread

  // A read has met a bad block. The log goes on, but LevelDB will stop at its next merge there.
  [[nodiscard]] bool needs_mending() const { return needs_mending_; }
  // The same, and a start would fail at it.
  [[nodiscard]] bool lives_on_memory() const { return lives_on_memory_; }
  [[nodiscard]] Slot durable_prefix() const { return Slot{readable_.load()}; }
  // The last chosen slot that a mending has left out, or 0; and all of them in words.
  [[nodiscard]] std::pair<Slot, std::string> Lost() const;
  // Makes a table of the log file, which nothing else would read before the next start.
  void EndLogFile();
  // Checks what LevelDB reads only at a start: the MANIFEST, and the indexes of its tables.
  void CheckFiles(const std::function<Status()>& check_manifest);
  // Checks about so many bytes from `key` on, and moves that. False: it is back at the beginning.
  bool CheckSome(std::string& key, std::size_t bytes_max);

  // Removes the next part of the entries that are forgotten [F1], or waits a moment for the merge
  // that frees their space. One thread at a time.
  enum class Removal : std::uint8_t { kDone, kMoreLeft };
  Result<Removal> RemoveSomeForgotten();
  // It ends soon; the next start goes on with it.
  void StopRemoving() { is_stopping_ = true; }

  // Of the table files that make up the database.
  std::uint64_t table_bytes() const;

  // As Storage::ReadChosen; it sees what Commit has made durable.
  Result<std::vector<ChosenEntry>> ReadChosen(Slot first, Slot last, std::size_t bytes_max) const;

 private:
  LevelDbLog(std::string directory, leveldb::Env& env, GroupId group,
             const StorageOptions& options);

  Status OpenDatabase(const CheckProgress* progress);
  Status AddNaming(const NumberedBatch& batch);
  Status Write();
  [[nodiscard]] Result<std::optional<Slot>> FirstStoredBehind(Slot slot) const;
  Status RemoveUpTo(Slot last);
  Result<Removal> RemoveNextPart(Slot last);
  Result<Removal> FollowMerges();
  [[nodiscard]] bool TablesHoldRemoved() const;
  Status ForceMerge();
  void PostponeMerges();
  Result<std::string> ReadValue(leveldb::Iterator& at, Slot slot) const;
  [[nodiscard]] bool IsLost(Slot slot) const;
  [[nodiscard]] std::string LostInWords() const;
  // The size of each, by its number.
  [[nodiscard]] std::map<std::uint64_t, std::uint64_t> Tables() const;
  Status Note(Status status) const;

  const std::string directory_;
  leveldb::Env& env_;
  const GroupId group_;
  const StorageOptions options_;
  mutable std::shared_mutex reopening_;  // guards the next two against the writer's thread
  std::unique_ptr<leveldb::DB> db_;      // null after Reopen has failed
  std::vector<std::pair<Slot, Slot>> lost_;
  LogState state_;
  detail::KnownLog committed_;
  Seal seal_ = 0;
  std::vector<AcceptedEntry> accepted_;
  std::atomic<std::uint64_t> readable_;   // the chosen prefix that is durable
  std::atomic<std::uint64_t> forgotten_;  // slots up to here are gone, or will be
  std::atomic<bool> is_stopping_ = false;
  mutable std::atomic<bool> needs_mending_ = false;
  std::atomic<bool> lives_on_memory_ = false;
  std::atomic<bool> has_logged_ = false;  // since EndLogFile
  Slot removed_;                          // up to here they are: RemoveSomeForgotten's own
  std::uint64_t bytes_written_ = 0;

  // Used again by each Commit.
  leveldb::WriteBatch writes_;
  std::string sealed_;

  std::unique_ptr<detail::MergeGate> gate_;  // the Env of `db_`, and replaced with it
  // While removed entries wait for LevelDB's own merges: at which flush the waiting ends.
  std::optional<std::uint64_t> merge_due_at_;
  std::atomic<std::uint64_t> snapshot_bytes_ = 0;
};

}  // namespace paxos::storage
