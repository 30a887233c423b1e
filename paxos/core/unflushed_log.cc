#include "paxos/core/unflushed_log.h"

#include <algorithm>
#include <utility>

namespace paxos::storage::detail {

UnflushedLog::UnflushedLog(Options options, const DurableState& flushed)
    : options_(std::move(options)), flushed_(flushed.persisted), prefix_(flushed.chosen_prefix) {
  for (const AcceptedEntry& each : flushed.accepted) entries_.emplace(each.slot, each.entry);
}

void UnflushedLog::Add(NumberedBatch batch, bool must_skip) {
  const std::size_t bytes = NoteEntries(batch);
  unflushed_.push_back({bytes, prefix_});
  unflushed_bytes_ += bytes;
  copied_bytes_ += bytes;
  const bool skips = must_skip || batch.naming || bytes > options_.batch_bytes_max ||
                     unflushed_bytes_ > 4 * options_.flush_bytes;
  if (skips) {
    last_skipping_ = batch.seq;
    held_back_.clear();
  } else if (flushed_ < last_skipping_) {
    held_back_.push_back({batch.seq, batch.records});
  } else {
    options_.to_journal({batch.seq, batch.records});
  }
  copies_.push_back(std::move(batch));
  Flush(skips ? 0 : options_.flush_bytes);
}

// As in LogState, a chosen slot keeps its entry, and a batch's marks count after its entries.
std::size_t UnflushedLog::NoteEntries(const NumberedBatch& batch) {
  const auto store = [this](const auto* record) {
    if (record != nullptr && record->slot > prefix_)
      entries_.insert_or_assign(record->slot, record->entry);
  };
  std::size_t bytes = 0;
  Slot mark = batch.naming ? batch.naming->snapshot.mark : Slot{};
  for (const Record& record : batch.records) {
    bytes += RecordBytes(record);
    store(std::get_if<AcceptedRecord>(&record));
    store(std::get_if<LearnedRecord>(&record));
    if (const auto* chosen = std::get_if<ChosenMarkRecord>(&record))
      mark = std::max(mark, chosen->prefix);
  }
  prefix_ = std::max(prefix_, mark);
  return bytes;
}

void UnflushedLog::Flush(std::size_t bytes_min) {
  if (copies_.empty() || copied_bytes_ < bytes_min) return;
  copied_bytes_ = 0;
  options_.to_database(std::exchange(copies_, {}));
}

void UnflushedLog::OnJournaled(PersistSeq seq) {
  if (seq > flushed_) journaled_prefix_ = unflushed_.at(seq - flushed_ - 1).prefix;
}

void UnflushedLog::OnFlushed(PersistSeq seq) {
  entries_.erase(entries_.begin(), entries_.upper_bound(unflushed_.at(seq - flushed_ - 1).prefix));
  for (; flushed_ < seq; ++flushed_) {
    unflushed_bytes_ -= unflushed_.front().bytes;
    unflushed_.pop_front();
  }
  if (flushed_ < last_skipping_) return;
  for (JournaledBatch& batch : std::exchange(held_back_, {}))
    if (batch.seq > flushed_) options_.to_journal(std::move(batch));
}

const SharedEntry* UnflushedLog::FindChosen(Slot slot) const {
  const auto found = entries_.find(slot);
  return found != entries_.end() && slot <= journaled_prefix_ ? &found->second : nullptr;
}

}  // namespace paxos::storage::detail
