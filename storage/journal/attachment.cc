#include "storage/journal/attachment.h"

#include <algorithm>
#include <utility>

namespace paxos::storage::detail {

namespace {

// Writing more once again costs about as much as the sync that it saves.
constexpr std::size_t kJournaledBytesMax = std::size_t{32} << 10;

}  // namespace

using paxos::detail::MutexLock;

Attachment::Attachment(Journal& journal, ShareId id, Owner owner, const DurableState& flushed,
                       std::size_t part_bytes)
    : journal_(journal),
      id_(id),
      owner_(owner),
      flush_bytes_(
          std::clamp(part_bytes / 4 * 3, 3 * kJournaledBytesMax / 2, 8 * kJournaledBytesMax)),
      unflushed_({.batch_bytes_max = kJournaledBytesMax,
                  .flush_bytes = flush_bytes_,
                  .to_journal = std::bind_front(&Attachment::ToJournal, this),
                  .to_database = std::bind_front(&Persister::AddAll, &owner.persister)},
                 flushed) {}

Status Attachment::Begin(ClusterId cluster, NodeId node) {
  cluster_ = cluster;
  return journal_.Attach(id_, {cluster, node, owner_.log.summary().persisted}, *this);
}

void Attachment::Add(NumberedBatch batch, bool must_skip) {
  const MutexLock lock(mutex_);
  unflushed_.Add(std::move(batch), must_skip);
}

void Attachment::ToJournal(JournaledBatch batch) {
  if (batch.seq <= owner_.last_to_note.load()) return journal_.AddAndNote(id_, std::move(batch));
  journal_.Add(id_, std::move(batch));
}

void Attachment::OnFlushed(PersistSeq seq) {
  journal_.OnFlushed(id_, seq);
  const MutexLock lock(mutex_);
  unflushed_.OnFlushed(seq);
}

void Attachment::OnJournaled(PersistSeq seq, Duration sync_time) {
  MutexLock lock(mutex_);
  unflushed_.OnJournaled(seq);
  lock.unlock();
  if (owner_.on_sync) owner_.on_sync(sync_time);
  owner_.announcer.Durable(seq);
}

// A few bytes are cheaper to copy than to sync.
void Attachment::OnGenerationEnding() {
  const MutexLock lock(mutex_);
  unflushed_.Flush(flush_bytes_ / 16);
}

void Attachment::OnIdle() {
  const MutexLock lock(mutex_);
  unflushed_.Flush();
}

// Slots move from the copies to the database meanwhile, so the copies are asked first.
Result<std::vector<ChosenEntry>> Attachment::ReadChosen(Slot first, Slot last,
                                                        std::size_t bytes_max) {
  std::vector<ChosenEntry> chosen;
  MutexLock lock(mutex_);
  if (first > last || unflushed_.FindChosen(first) == nullptr) {
    lock.unlock();
    auto stored = owner_.log.ReadChosen(first, last, bytes_max);
    if (!stored) return stored;
    chosen = *std::move(stored);
    lock.lock();
  }
  std::size_t bytes = 0;
  for (const ChosenEntry& each : chosen) bytes += EncodedSizeBound(*each.entry);
  for (Slot slot = first + chosen.size(); slot <= last; ++slot) {
    const SharedEntry* const entry = unflushed_.FindChosen(slot);
    if (entry == nullptr) break;
    bytes += EncodedSizeBound(**entry);
    if (bytes > bytes_max && !chosen.empty()) break;
    chosen.push_back({slot, *entry});
  }
  return chosen;
}

void Attachment::End(const std::function<Status(const JournalShare&)>& unmark) {
  journal_.Leave(id_);
  MutexLock lock(mutex_);
  unflushed_.Flush();
  lock.unlock();
  if (owner_.persister.Finish() && unmark(journal_.SharesOf(cluster_).at(id_)).ok())
    journal_.Forget(id_);
}

}  // namespace paxos::storage::detail
