// A disk that keeps the contract of paxos::Storage and nothing beyond it.
//
//   Write -> waiting -> (a sync takes all that wait) -> stored: part of D_i -> reported, later
//
// Batches are atomic and stored in order. A crash keeps what is stored and a random prefix of what
// waits: the system may have written back any of it. A failure, of a write or of a sync, is final
// for this life of the process, and leaves as undefined a prefix behind. A disk that is stuck or
// full stays so over restarts.
//
// Beyond the contract, while no process uses the directory or under it: records that changed, which
// are found when they are read; a directory that is gone; an old copy in its place, which looks
// sound and is not.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "paxos/base/random.h"
#include "paxos/log/log_state.h"
#include "paxos/snapshots/snapshots_in_memory.h"
#include "paxos/storage.h"
#include "sim/world/chance.h"
#include "sim/world/disk_image.h"
#include "sim/world/event_queue.h"

namespace paxos::sim {

struct DiskOptions {
  Duration sync_min = std::chrono::microseconds{50};
  Duration sync_mean = std::chrono::microseconds{200};  // on top of the minimum, exponential
  // From a sync's end to its report: uniform up to this.
  Duration report_max{};
  // One report in eight takes up to this long; those of later syncs overtake it.
  Duration late_report_max{};
  // Now and then a snapshot cannot be saved, a part of one is damaged, or a read in the background
  // fails. Or a peer finds a bad block in one, which stays until the snapshot is written again or
  // the process ends. The log is not affected.
  bool snapshots_fail = false;
  // As Storage::Heals. Such a disk also finds its damage by itself, sooner or later.
  bool heals = false;
  std::uint64_t saves_per_failure = 100;  // with `snapshots_fail`
};

// Sees what happens to the disk itself, before the process does.
class DiskWatcher {
 public:
  virtual ~DiskWatcher() = default;
  virtual void OnWrite(const std::vector<Record>& batch, PersistSeq seq) = 0;
  // The batch is about to become part of the image, whatever happens next.
  virtual void OnStored(const std::vector<Record>& batch, PersistSeq seq) = 0;
  // `state` is saved as this snapshot; the process names one.
  virtual void OnSnapshotTaken(const SnapshotInfo& /*snapshot*/, const std::string& /*state*/) {}
  virtual void OnNaming(const SnapshotNaming& /*naming*/) {}
};

class Disk final : public Storage {
 public:
  // Within so long, a disk that heals tells its process of damage.
  static constexpr Duration kCheckTimeMax = std::chrono::seconds{10};

  // `events` is the process: not called while there is none. All must outlive the disk.
  Disk(EventQueue& queue, Random random, const DiskOptions& options, DiskWatcher& watcher,
       StorageEvents& events);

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
  [[nodiscard]] bool KeepsReadLease() const override { return true; }
  Status StoreReadLease(Duration lease) override {
    image_.StoreReadLease(lease);
    return Status::Ok();
  }

  [[nodiscard]] bool Heals() const override { return options_.heals; }
  [[nodiscard]] bool IsInDoubt() const override { return is_in_doubt_; }
  [[nodiscard]] bool WasInterrupted() const override { return was_interrupted_; }
  void EndDoubt() override;
  [[nodiscard]] bool IsMarkedAsDiffering() const override { return differs_; }
  Status MarkAsDiffering() override {
    differs_ = true;
    return Status::Ok();
  }
  void UnmarkAsDiffering() override { differs_ = false; }

  // Recover finds all damage, as the real one does. Otherwise a replay finds that in its own slots.
  void CheckAllAtStart() { checks_all_ = true; }

  // [N2] From here on a crash is an unclean stop, as on the real disk.
  void NoteCrashes() { notes_crashes_ = true; }

  // The process died, or lost its power.
  void Crash();
  // No sync finishes before `until`.
  void StallUntil(Time until);
  // The `calls`-th write or sync from now on fails, if this life lasts that long.
  void FailLater(std::uint64_t calls) { calls_to_failure_ = calls; }
  // Every write before `until` fails: no space left.
  void FillUntil(Time until);
  // A record of the log, or of what stands before it, has changed. What the process holds in memory
  // is sound.
  void Damage(std::uint64_t draw);
  // The same for a block that holds only what peers can give back: a part of the snapshot, or some
  // chosen slots in a row. Nothing happens if `is_bearable` is false of the outcome.
  void DamageChosen(std::uint64_t draw, const std::function<bool()>& is_bearable);
  // The directory is gone.
  void Lose() { is_lost_ = true; }
  // Somebody copies the directory, and later puts the copy in its place (while no process runs).
  void Copy() {
    copy_ = image_;
    copied_snapshots_ = snapshots_;
    copied_sums_ = sums_;
  }
  void RestoreCopy();
  // [N2] The log ends in a bad record. With the second, the batches since Copy are empty too,
  // unless one has named a snapshot.
  void TearLastRecord() { is_in_doubt_ = true; }
  void SlowDown(Duration sync) { options_.sync_min = sync; }
  void ForgetSinceCopy();
  [[nodiscard]] const DiskImage& copy() const { return copy_; }

  // Is all of it there and readable?
  [[nodiscard]] bool IsSound() const {
    return !is_lost_ && !is_head_damaged_ && damaged_.empty() && !IsSnapshotDamaged();
  }
  // Can a node start on it? Then it is sound, or can heal.
  [[nodiscard]] bool IsUsable() const;
  [[nodiscard]] bool IsSnapshotDamaged() const { return damaged_snapshot_ == image_.snapshot(); }
  [[nodiscard]] const std::set<Slot>& damaged_slots() const { return damaged_; }
  // Has it forgotten what it held, and cannot know it?
  [[nodiscard]] bool IsRolledBack() const { return is_rolled_back_; }

  // Fast from now on; nothing else goes wrong.
  void Calm();

  // D_i.
  [[nodiscard]] const DiskImage& image() const { return image_; }

 private:
  struct Batch {
    std::vector<Record> records{};
    PersistSeq seq{};
    std::optional<SnapshotNaming> naming{};  // in place of records
  };

  void Add(Batch batch);
  // Does what the process asked for besides batches, one after the other.
  void DoSoon(std::function<void()> act);
  void WorkAt(Time when);
  void Work();
  [[nodiscard]] Duration WorkTime();
  [[nodiscard]] bool SnapshotFails(std::uint64_t one_in);
  void CheckReplaces(const SnapshotInfo& written);
  void OnWritten(const SnapshotInfo& snapshot);
  void FindDamageLater();
  void StartSync();
  void FinishSyncAt(Time when, std::size_t batches);
  void FinishSync();
  [[nodiscard]] bool FailsNow();
  void FailSoon(const char* why);
  void Fail(const char* why);
  void Report(PersistSeq seq);
  void Store(std::size_t batches);

  EventQueue& queue_;
  Random random_;
  Random reports_;
  Random files_;
  DiskOptions options_;
  DiskWatcher& watcher_;
  StorageEvents& events_;
  DiskImage image_;
  DiskImage copy_;
  storage::LogState sums_;  // for the checks of the real disk
  storage::LogState copied_sums_;
  SnapshotsInMemory snapshots_;
  SnapshotsInMemory copied_snapshots_;
  std::set<Slot> damaged_;
  std::optional<SnapshotInfo> damaged_snapshot_;
  std::map<Slot, SnapshotInfo> last_written_;
  SnapshotInfo last_named_{};  // by this process, durably or not
  Slot bad_snapshot_{};        // its mark
  bool is_snapshot_unreadable_ = false;
  bool is_head_damaged_ = false;
  bool checks_all_ = false;
  bool is_checked_soon_ = false;
  bool is_lost_ = false;
  bool is_rolled_back_ = false;
  bool is_in_doubt_ = false;
  bool notes_crashes_ = false;
  bool was_interrupted_ = false;
  bool differs_ = false;
  std::deque<Batch> waiting_;
  std::uint64_t life_ = 0;  // of the process; what an earlier one asked for is not reported
  std::deque<std::function<void()>> work_;
  std::uint64_t worked_ = 0;  // the number of the piece that is next; older ones are void
  bool is_syncing_ = false;
  std::size_t syncing_ = 0;             // batches that the sync under way takes
  std::uint64_t sync_ = 0;              // its number
  std::uint64_t calls_to_failure_ = 0;  // 0: none is going to fail
  bool has_failed_ = false;
  Time full_until_{};
  Time stalled_until_{};
  Time last_report_{};
};

}  // namespace paxos::sim
