#include "paxos/core/own_disk.h"

#include "paxos/check.h"

namespace paxos {

OwnDisk::OwnDisk(const ReplicaOptions& options, const DurableState& durable)
    : stall_max_(options.own_disk_stall_max),
      batches_max_(options.disk_batches_max),
      bytes_max_(options.disk_bytes_max),
      issued_(durable.persisted),
      durable_(durable.persisted),
      vote_batch_(durable.persisted) {}

PersistSeq OwnDisk::Write(Instant now, const std::vector<Record>& batch) {
  std::size_t bytes = 0;
  for (const Record& record : batch) bytes += RecordBytes(record);
  if (!batch.empty()) Issue(now, bytes);
  if (vote_batch_ == kThisTurn) vote_batch_ = issued_;
  return issued_;
}

PersistSeq OwnDisk::WriteNaming(Instant now) {
  Issue(now, sizeof(SnapshotNaming));
  return issued_;
}

void OwnDisk::Issue(Instant now, std::size_t bytes) {
  ++issued_;
  unfinished_.push_back(Batch{issued_, bytes});
  unfinished_bytes_ += bytes;
  if (busy_since_ == kNever) busy_since_ = now;
}

bool OwnDisk::OnDurable(Instant now, PersistSeq seq) {
  PAXOS_CHECK("D1", seq <= issued_, seq, issued_);
  if (seq <= durable_) return false;
  const bool was_vote_on_its_way = IsVoteOnItsWay();
  durable_ = seq;
  for (; !unfinished_.empty() && unfinished_.front().seq <= seq; unfinished_.pop_front())
    unfinished_bytes_ -= unfinished_.front().bytes;
  busy_since_ = durable_ == issued_ ? kNever : now;
  return was_vote_on_its_way && !IsVoteOnItsWay();
}

Instant OwnDisk::stuck_from() const {
  const bool is_never = busy_since_ == kNever || stall_max_ >= kNever - busy_since_;
  return is_never ? kNever : busy_since_ + stall_max_ + Duration{1};
}

}  // namespace paxos
