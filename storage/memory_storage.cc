#include "storage/memory_storage.h"

#include <algorithm>
#include <utility>

#include "paxos/check.h"

namespace paxos::storage {

// ---- the disk -----------------------------------------------------------------------------------

void MemoryDisk::Apply(const std::vector<Record>& batch, PersistSeq seq) {
  PAXOS_CHECK("D1", seq == persisted_.next(), seq, persisted_);
  for (const Record& record : batch) {
    if (const auto* promised = std::get_if<PromisedRecord>(&record)) {
      promised_ = std::max(promised_, promised->ballot);
    } else if (const auto* used = std::get_if<BallotUsedRecord>(&record)) {
      ballot_used_ = std::max(ballot_used_, used->ballot);
    } else if (const auto* accepted = std::get_if<AcceptedRecord>(&record)) {
      promised_ = std::max(promised_, accepted->ballot);  // [A2] accepting is promising
      Store(accepted->slot, accepted->ballot, accepted->entry);
    } else if (const auto* learned = std::get_if<LearnedRecord>(&record)) {
      Store(learned->slot, Ballot{}, learned->entry);
    } else if (const auto* chosen = std::get_if<ChosenMarkRecord>(&record)) {
      chosen_prefix_ = std::max(chosen_prefix_, chosen->prefix);
    }
  }
  persisted_ = seq;
}

void MemoryDisk::Store(Slot slot, const Ballot& ballot, const SharedEntry& entry) {
  const auto [kept, is_new] = slots_.try_emplace(slot);
  if (!is_new) log_bytes_ -= EncodedSizeBound(*kept->second.entry);
  log_bytes_ += EncodedSizeBound(*entry);
  kept->second = AcceptedEntry{slot, ballot, entry};
}

Status MemoryDisk::Adopt(const Genesis& genesis) {
  if (!genesis_) genesis_ = genesis;
  return *genesis_ == genesis ? Status::Ok() : RefuseGenesis(ShortText(*genesis_), genesis);
}

Status MemoryDisk::StoreReadLease(Duration lease) {
  if (failure_.ok()) read_lease_ = lease;
  return failure_;
}

DurableState MemoryDisk::Recover() const {
  DurableState state;
  state.promised = promised_;
  state.ballot_used = ballot_used_;
  state.chosen_prefix = chosen_prefix_;
  state.persisted = persisted_;
  state.log_bytes = log_bytes_;
  state.forgotten = forgotten_;
  state.snapshot = named_;
  state.read_lease = read_lease_;
  for (auto at = slots_.upper_bound(chosen_prefix_); at != slots_.end(); ++at) {
    state.accepted.push_back(at->second);
  }
  return state;
}

Result<std::vector<ChosenEntry>> MemoryDisk::ReadChosen(Slot first, Slot last,
                                                        std::size_t bytes_max) const {
  const Slot end = std::min(last, chosen_prefix_);
  if (first <= forgotten_ || first > end) {
    return Status(ErrorCode::kNotFound, "slot " + ShortText(first) + "; the disk has " +
                                            ShortText(forgotten_.next()) + ".." +
                                            ShortText(chosen_prefix_));
  }
  std::vector<ChosenEntry> chosen;
  std::size_t bytes = 0;
  for (auto at = slots_.find(first); at != slots_.end() && at->first <= end; ++at) {
    bytes += EncodedSizeBound(*at->second.entry);
    if (bytes > bytes_max && !chosen.empty()) break;
    chosen.push_back({at->first, at->second.entry});
  }
  return chosen;
}

void MemoryDisk::Name(const SnapshotNaming& naming, PersistSeq seq) {
  PAXOS_CHECK("D1", seq == persisted_.next(), seq, persisted_);
  persisted_ = seq;
  named_ = naming.snapshot;
  forgotten_ = naming.forgotten;
  chosen_prefix_ = std::max(chosen_prefix_, named_.mark);
  snapshots_.RemoveOlderThan(named_);
  for (auto at = slots_.begin(); at != slots_.end() && at->first <= forgotten_;
       at = slots_.erase(at))
    log_bytes_ -= EncodedSizeBound(*at->second.entry);
}

// ---- the storage --------------------------------------------------------------------------------

MemoryStorage::MemoryStorage(std::shared_ptr<MemoryDisk> disk, Post post)
    : disk_(std::move(disk)),
      post_(std::move(post)),
      handed_over_(disk_->Recover().persisted),
      self_(std::make_shared<MemoryStorage*>(this)) {}

Result<DurableState> MemoryStorage::Recover() { return disk_->Recover(); }

Result<std::vector<ChosenEntry>> MemoryStorage::ReadChosen(Slot first, Slot last,
                                                           std::size_t bytes_max) {
  return disk_->ReadChosen(first, last, bytes_max);
}

void MemoryStorage::Write(std::vector<Record> batch, PersistSeq seq) {
  Add(Batch{seq, std::move(batch), {}});
}

void MemoryStorage::NameSnapshot(const SnapshotNaming& naming, PersistSeq seq) {
  Add(Batch{seq, {}, naming});
}

void MemoryStorage::Add(Batch batch) {
  PAXOS_CHECK("STORAGE", events_ != nullptr);
  PAXOS_CHECK("D1", batch.seq == handed_over_.next(), batch.seq, handed_over_);
  handed_over_ = batch.seq;
  if (has_failed_) return;
  waiting_.push_back(std::move(batch));
  if (waiting_.size() == 1) Later([this] { WriteOut(); });
}

void MemoryStorage::Later(std::function<void()> function) {
  post_([self = std::weak_ptr<MemoryStorage*>(self_), function = std::move(function)] {
    if (const auto storage = self.lock()) function();
  });
}

void MemoryStorage::WriteOut() {
  if (!disk_->failure().ok()) {
    has_failed_ = true;
    return events_->OnWriteFailed(disk_->failure());
  }
  // Taken out first: the listener may write again.
  const auto written = std::exchange(waiting_, {});
  for (const Batch& batch : written) {
    if (batch.naming)
      disk_->Name(*batch.naming, batch.seq);
    else
      disk_->Apply(batch.records, batch.seq);
  }
  events_->OnDurable(written.back().seq);
}

// ---- snapshots ----------------------------------------------------------------------------------

void MemoryStorage::SaveSnapshot(const SnapshotInfo& snapshot, std::unique_ptr<FrozenState> state) {
  Later([this, snapshot, state = std::shared_ptr<FrozenState>(std::move(state))] {
    if (has_failed_ || !disk_->failure().ok()) return;
    Result<std::string> bytes = ReadAll(*state);
    if (!bytes) return events_->OnSnapshotLost(snapshot.mark, bytes.error());
    const SnapshotInfo saved = Describe(snapshot, *bytes);
    disk_->snapshots().Save(saved, *std::move(bytes));
    events_->OnSnapshotSaved(saved);
  });
}

void MemoryStorage::ReceiveSnapshot(const SnapshotInfo& snapshot, std::uint64_t offset,
                                    std::string part) {
  Later([this, snapshot, offset, part = std::move(part)] {
    if (has_failed_ || !disk_->failure().ok()) return;
    const Result<std::uint64_t> bytes = disk_->snapshots().Receive(snapshot, offset, part);
    if (!bytes) return events_->OnSnapshotLost(snapshot.mark, bytes.error());
    if (*bytes < snapshot.bytes) return events_->OnSnapshotReceived(snapshot, *bytes);
    events_->OnSnapshotSaved(snapshot);
  });
}

Result<std::string> MemoryStorage::ReadSnapshot(const SnapshotInfo& snapshot, std::uint64_t offset,
                                                std::size_t bytes_max) {
  return disk_->snapshots().Read(snapshot, offset, bytes_max);
}

}  // namespace paxos::storage
