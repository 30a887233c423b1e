#include "paxos/log/unflushed_log.h"

#include <utility>

namespace paxos::storage::detail {

UnflushedLog::UnflushedLog(Options options, const DurableState& flushed)
    : options_(std::move(options)), flushed_(flushed.persisted), tail_(flushed) {}

void UnflushedLog::Add(NumberedBatch batch, bool must_skip) {
  tail_.Add(batch.records);
  if (batch.naming) tail_.MarkChosen(batch.naming->snapshot.mark);
  std::size_t bytes = 0;
  for (const Record& record : batch.records) bytes += RecordBytes(record);
  unflushed_.push_back({bytes, tail_.chosen_prefix()});
  unflushed_bytes_ += bytes;
  copied_bytes_ += bytes;
  const bool skips = must_skip || batch.naming || bytes > options_.batch_bytes_max ||
                     unflushed_bytes_ > 4 * options_.flush_bytes;
  if (skips) {
    last_skipping_ = batch.seq;
    held_back_.clear();
  } else if (flushed_ < last_skipping_) {
    held_back_.push_back({batch.seq, batch.records, tail_.head()});
  } else {
    options_.to_journal({batch.seq, batch.records, tail_.head()});
  }
  copies_.push_back(std::move(batch));
  Flush(skips ? 0 : options_.flush_bytes);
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
  tail_.Forget(unflushed_.at(seq - flushed_ - 1).prefix);
  for (; flushed_ < seq; ++flushed_) {
    unflushed_bytes_ -= unflushed_.front().bytes;
    unflushed_.pop_front();
  }
  if (flushed_ < last_skipping_) return;
  for (JournaledBatch& batch : std::exchange(held_back_, {}))
    if (batch.seq > flushed_) options_.to_journal(std::move(batch));
}

const SharedEntry* UnflushedLog::FindChosen(Slot slot) const {
  const auto found = tail_.slots().find(slot);
  return found != tail_.slots().end() && slot <= journaled_prefix_ ? &found->second.entry : nullptr;
}

}  // namespace paxos::storage::detail
