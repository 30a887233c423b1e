// A storage without a disk: for tests, and for programs that try the library out. It keeps the
// contract, so a test can crash a node (destroy it with its MemoryStorage) and start it again over
// the same MemoryDisk.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "paxos/snapshots/snapshots_in_memory.h"
#include "paxos/storage.h"
#include "storage/post.h"

namespace paxos::storage {

// What is durable. Outlives the storages that use it, one at a time.
class MemoryDisk {
 public:
  // Batches come in the order of their seq, each whole.
  void Apply(const std::vector<Record>& batch, PersistSeq seq);

  // From now on every write fails, for this reason.
  void FailWrites(Status why) { failure_ = std::move(why); }
  const Status& failure() const { return failure_; }

  Status Adopt(const Genesis& genesis);
  Status StoreReadLease(Duration lease);
  DurableState Recover() const;
  Result<std::vector<ChosenEntry>> ReadChosen(Slot first, Slot last, std::size_t bytes_max) const;

  // ---- snapshots
  SnapshotsInMemory& snapshots() { return snapshots_; }
  void Name(const SnapshotNaming& naming, PersistSeq seq);

 private:
  void Store(Slot slot, const Ballot& ballot, const SharedEntry& entry);

  Ballot promised_;
  Ballot ballot_used_;
  Slot chosen_prefix_;
  PersistSeq persisted_;
  std::uint64_t log_bytes_ = 0;
  std::map<Slot, AcceptedEntry> slots_;
  SnapshotsInMemory snapshots_;
  SnapshotInfo named_;
  Slot forgotten_;
  std::optional<Genesis> genesis_;
  Duration read_lease_{};
  Status failure_;
};

// A batch becomes durable when the function that Write posts runs; one that is destroyed before
// loses it, as a crash would. One thread.
class MemoryStorage final : public Storage {
 public:
  MemoryStorage(std::shared_ptr<MemoryDisk> disk, Post post);

  // Who hears what became of batches. Before the first Write; must outlive the storage.
  void Start(StorageEvents& events) { events_ = &events; }

  Status Adopt(const Genesis& genesis) override { return disk_->Adopt(genesis); }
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
  [[nodiscard]] bool KeepsReadLease() const override { return true; }
  Status StoreReadLease(Duration lease) override { return disk_->StoreReadLease(lease); }

 private:
  // One or the other.
  struct Batch {
    PersistSeq seq{};
    std::vector<Record> records{};
    std::optional<SnapshotNaming> naming{};
  };

  void Add(Batch batch);
  // Runs `function` later, unless the storage is gone by then.
  void Later(std::function<void()> function);
  void WriteOut();

  std::shared_ptr<MemoryDisk> disk_;
  Post post_;
  StorageEvents* events_ = nullptr;
  PersistSeq handed_over_;
  std::vector<Batch> waiting_;
  bool has_failed_ = false;
  // Posted functions hold it weakly: gone with the storage.
  std::shared_ptr<MemoryStorage*> self_;
};

}  // namespace paxos::storage
