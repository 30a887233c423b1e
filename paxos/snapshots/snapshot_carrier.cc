#include "paxos/snapshots/snapshot_carrier.h"

#include "paxos/check.h"

namespace paxos::detail {

Status SnapshotCarrier::RestoreStored(Applier& applier, const SnapshotInfo& snapshot) {
  Status restored = SnapshotLoader::Restore(snapshot, machine_, storage_);
  if (restored.ok()) applier.GoOnBehind(snapshot);
  return restored;
}

void SnapshotCarrier::Save(const Applier& applier, SnapshotInfo snapshot) {
  PAXOS_CHECK("F1", snapshot.mark == applier.applied(), snapshot, applier.applied());
  snapshot.replies = applier.reply_digest().value();
  storage_.SaveSnapshot(snapshot, machine_.Freeze());
}

// [F1] The state in memory is whole, so a snapshot that is damaged, unreadable or gone is no reason
// to stop: the cluster may need this node for its majority. Any other snapshot than the newest is
// rightly gone, and a reader may name an offset that does not exist.
Result<std::string> SnapshotCarrier::Read(Replica& replica, const SnapshotInfo& snapshot,
                                          std::uint64_t offset, std::size_t bytes_max) {
  Result<std::string> bytes = storage_.ReadSnapshot(snapshot, offset, bytes_max);
  if (bytes.has_value()) return bytes;
  const Compaction& compaction = replica.compaction();
  const bool must_exist =
      snapshot.mark != Slot{} && snapshot == compaction.newest() && offset <= snapshot.bytes;
  if (!must_exist) return bytes;
  const Status why = bytes.error().Annotate("the snapshot of slot " + ShortText(snapshot.mark) +
                                            " cannot be read, so a new one is written from memory");
  if (compaction.is_newest_damaged()) return why;
  replica.OnSnapshotDamaged();
  failure_ = why;
  is_loss_new_ = true;
  return why;
}

void SnapshotCarrier::OnLost(Replica& replica, Instant now, Slot mark, const Status& why) {
  replica.OnSnapshotLost(now, mark);
  if (why.code() == ErrorCode::kTimeout) replica.OnSnapshotTimedOut();
  failure_ = why;
  is_loss_new_ = true;
}

bool SnapshotCarrier::TakeInSaved(Replica& replica, Instant now) {
  if (!loader_.IsIdle()) return TakeInLoaded(replica, now);
  if (saved_.empty()) return false;
  const SnapshotInfo snapshot = saved_.front();
  saved_.pop_front();
  if (snapshot.mark > replica.learner().prefix()) {
    loader_.Begin(snapshot, machine_, storage_);
    return TakeInLoaded(replica, now);
  }
  replica.OnSnapshotSaved(now, snapshot);
  return true;
}

bool SnapshotCarrier::TakeInLoaded(Replica& replica, Instant now) {
  if (!loader_.IsReady() || is_loaded_told_) return false;
  const SnapshotInfo snapshot = loader_.snapshot();
  if (const Status status = loader_.status(); !status.ok()) {  // the log that is here stays
    loader_.Drop(storage_);
    OnLost(replica, now, snapshot.mark, status);
    return true;
  }
  is_loaded_told_ = true;
  replica.OnSnapshotSaved(now, snapshot);
  return true;
}

Status SnapshotCarrier::RestoreOrDrop(Applier& applier, const SnapshotWork& decision) {
  is_loaded_told_ = false;
  if (!decision.restore) {  // the log was faster
    loader_.Drop(storage_);
    return Status::Ok();
  }
  Status restored = loader_.PutInto(machine_, storage_);
  if (restored.ok()) applier.GoOnBehind(*decision.restore);
  return restored;
}

}  // namespace paxos::detail
