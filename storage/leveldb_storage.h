#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "paxos/storage.h"
#include "storage/anchor.h"
#include "storage/background_check.h"
#include "storage/files/directory_lock.h"
#include "storage/files/disk_space.h"
#include "storage/files/durable_env.h"
#include "storage/files/file_system.h"
#include "storage/files/replace_file.h"
#include "storage/identity.h"
#include "storage/log/announcer.h"
#include "storage/log/leveldb_log.h"
#include "storage/log/persister.h"
#include "storage/post.h"
#include "storage/snapshots/snapshot_store.h"
#include "storage/storage_options.h"
#include "storage/worker.h"

namespace paxos {
class Node;
}  // namespace paxos

namespace paxos::storage {

namespace detail {
class Attachment;
class Journal;
inline std::string DoubtPath(const std::string& directory) { return directory + "/doubt"; }
// [N2] An empty file, which only a clean stop removes.
inline std::string RunningPath(const std::string& directory) { return directory + "/running"; }
// Creates an empty file, durably.
Status CreateMark(FileSystem& files, const std::string& path);
inline std::string DiffersPath(const std::string& directory) { return directory + "/differs"; }
}  // namespace detail

// The disk of a node in production: a LevelDB database, and one thread that writes to it. Made by
// OpenStorage (data_directory.h).
//
// Once a write or sync has failed, or free space has run low, nothing is written any more (D2).
// Destroying it writes what was handed over, but tells nobody: shutting down is no promise.
class LevelDbStorage final : public Storage {
 public:
  // What OpenStorage has opened; members are used in their order, destroyed in reverse.
  struct Parts {
    std::string directory{};
    Identity identity{};
    FileSystem* files = nullptr;
    std::unique_ptr<DirectoryLock> lock{};
    std::unique_ptr<AnchorFile> anchor{};
    std::unique_ptr<DurableEnv> env{};
    std::unique_ptr<LevelDbLog> log{};
    std::unique_ptr<SnapshotStore> snapshots{};
    bool was_mended = false;
    bool lacks_snapshot = false;  // that its log names
    bool is_in_doubt = false;
    bool was_interrupted = false;  // the file `running` was there, and the node has not recovered

    [[nodiscard]] Anchor EndOfLog() const;
    Status RememberInAnchor() const;
  };

  LevelDbStorage(Parts parts, const StorageOptions& options, Post post,
                 const detail::HostParts& host);
  ~LevelDbStorage() override;

  // Who hears what became of batches, on the owner's thread. Before the first Write; `events` must
  // outlive the storage, or at least every function that was posted.
  // [N1] `votes_alone` is asked at each Write. If it says yes, the batch is noted in the anchor
  // before it is reported, so a start after a crash of the process refuses a log that lacks it.
  void Start(StorageEvents& events, std::function<bool()> votes_alone = nullptr);
  // The node hears of its batches, and its members tell whether it votes alone.
  void Start(Node& node);

  // Lets the owner's own thread write and sync while the disk is fast, which saves two switches of
  // threads for each batch. The storage must not be destroyed while a lent function runs.
  void LendThread(Lend lend);

  // `on_sync` is told how long each write to the log took, with its sync, on whichever thread has
  // written. Before the first Write.
  void TimeSyncs(std::function<void(Duration)> on_sync) { on_sync_ = std::move(on_sync); }

  // The background check puts this small file of the directory back as it is now, if it changes or
  // goes. Nothing happens if it cannot be read.
  void KeepFile(const std::string& name);

  // Internal. Small batches go through `journal`, which must outlive the storage. Before Recover.
  // `share` is random, and not 0.
  Status AttachTo(detail::Journal& journal, std::uint64_t share);
  // Internal. Null without a journal.
  [[nodiscard]] detail::PutFile journaled_files();

  Status Adopt(const Genesis& genesis) override;
  Result<DurableState> Recover() override;
  Result<std::vector<ChosenEntry>> ReadChosen(Slot first, Slot last,
                                              std::size_t bytes_max) override;
  void Write(std::vector<Record> batch, PersistSeq seq) override;
  [[nodiscard]] bool KeepsSnapshots() const override { return true; }
  void SaveSnapshot(const SnapshotInfo& snapshot, std::unique_ptr<FrozenState> state) override;
  void ReceiveSnapshot(const SnapshotInfo& snapshot, std::uint64_t offset,
                       std::string part) override;
  void NameSnapshot(const SnapshotNaming& naming, PersistSeq seq) override;
  Result<std::string> ReadSnapshot(const SnapshotInfo& snapshot, std::uint64_t offset,
                                   std::size_t bytes_max) override;
  void DoInBackground(std::function<void()> work) override;
  void Condemn(const Status& why) override;
  [[nodiscard]] bool KeepsReadLease() const override { return true; }
  Status StoreReadLease(Duration lease) override;
  [[nodiscard]] bool Heals() const override { return options_.heals; }
  [[nodiscard]] bool IsInDoubt() const override { return parts_.is_in_doubt; }
  [[nodiscard]] bool WasInterrupted() const override { return parts_.was_interrupted; }
  void EndDoubt() override;
  [[nodiscard]] bool IsMarkedAsDiffering() const override;
  Status MarkAsDiffering() override;
  void UnmarkAsDiffering() override;

  // As it was opened, with the members that it has adopted.
  const Identity& identity() const { return parts_.identity; }
  // [H1] Whether the opening has repaired the database.
  [[nodiscard]] bool was_mended() const { return parts_.was_mended; }
  // Syncs of files and directories so far; for measuring.
  std::uint64_t syncs() const { return parts_.env->syncs(); }

 private:
  void HandOver(NumberedBatch batch);
  // For work with the owner's code in it. What that throws is thrown again on the owner's thread,
  // since the worker's thread may serve other storages too.
  void DoForOwner(std::function<void()> work);
  // The worker's thread: removes what the snapshot stands for.
  void RemoveCovered(const SnapshotInfo& snapshot);
  void RemoveForgotten();
  void CheckAfter(std::chrono::milliseconds pause);
  void CheckSmallFiles();
  void Detach();

  // Both threads.
  void OnRead();
  void TellOfRepair(const std::string& name, const Status& repaired);
  void TellOfLostSlots(bool was_mended);
  Status MarkAs(std::uint32_t format);
  Status MarkFor(const SnapshotInfo& snapshot);
  Status RewriteIdentity(std::uint32_t format, Duration read_lease);  // with format_mutex_ held

  // The persister's thread, or the lent one.
  Status Commit(const std::vector<NumberedBatch>& group);
  Status WriteGroup(const std::vector<NumberedBatch>& group, std::uint64_t bytes);
  bool IsDamageForgotten();
  Status Mend();
  Status Tidy();
  void RemoveDoubtDurably();

  Parts parts_;
  const StorageOptions options_;
  const DiskSpace space_;
  std::optional<DurableState> recovered_;
  PersistSeq handed_over_;
  std::function<bool()> votes_alone_;       // may be null
  std::atomic<PersistSeq> last_to_note_{};  // the last batch for which it has said yes
  std::uint64_t space_checked_at_ = 0;      // bytes written
  std::mutex format_mutex_;                 // for the file `identity`, and the next two
  std::uint32_t format_;                    // that the directory was marked as
  Duration read_lease_;
  std::function<void(Duration)> on_sync_;
  std::mutex ending_mutex_;                        // for the next two
  std::optional<Slot> damaged_up_to_;              // as the owner was told, until the mending
  bool is_ending_ = false;                         // the worker must leave the persister alone
  std::map<std::string, std::string> kept_files_;  // under format_mutex_
  bool is_checking_ = false;
  bool has_running_file_ = parts_.was_interrupted;  // only the persister uses it
  bool is_removal_queued_ = false;                  // only the worker uses it
  std::atomic<bool> is_anchor_check_due_ = false;
  std::atomic<bool> may_doubt_return_ = false;  // the removal of its file is not durable yet
  Announcer announcer_;
  std::unique_ptr<detail::Attachment> attachment_;  // null without a journal
  detail::BackgroundCheck check_;
  Worker worker_;        // for snapshots: its thread uses the above,
  Persister persister_;  // and this one's all of it
};

}  // namespace paxos::storage
