// Snapshots, as a node carries them between its state machine, its disk and its peers (F1).
#include <utility>

#include "paxos/check.h"
#include "paxos/node.h"

namespace paxos {

// ---- what the storage says: taken in by Drain ------------------------------------------------

void Node::OnSnapshotSaved(const SnapshotInfo& snapshot) { saved_.push_back(snapshot); }

void Node::OnSnapshotReceived(const SnapshotInfo& snapshot, std::uint64_t bytes) {
  if (TakesInput()) replica_->OnSnapshotReceived(now_, snapshot, bytes);
}

void Node::OnSnapshotLost(Slot mark, const Status& why) {
  if (!TakesInput()) return;
  replica_->OnSnapshotLost(now_, mark);
  if (why.code() == ErrorCode::kTimeout) replica_->OnSnapshotTimedOut();
  snapshot_failure_ = why;
  is_loss_new_ = true;
}

// Only at the end of a turn, when nothing is left to apply.
bool Node::TakeInSaved() {
  if (failed()) return false;
  if (!loader_.IsIdle()) return TakeInLoaded();
  if (saved_.empty()) return false;
  const SnapshotInfo snapshot = saved_.front();
  saved_.pop_front();
  if (snapshot.mark > replica_->learner().prefix()) {
    loader_.Begin(snapshot, machine_, storage_);
    return TakeInLoaded();
  }
  replica_->OnSnapshotSaved(now_, snapshot);
  return true;
}

bool Node::TakeInLoaded() {
  if (!loader_.IsReady() || is_loaded_told_) return false;
  const SnapshotInfo snapshot = loader_.snapshot();
  if (const Status status = loader_.status(); !status.ok()) {  // the log that is here stays
    loader_.Drop(storage_);
    OnSnapshotLost(snapshot.mark, status);
    return true;
  }
  is_loaded_told_ = true;
  replica_->OnSnapshotSaved(now_, snapshot);
  return true;
}

// ---- for backups -----------------------------------------------------------------------------

void Node::AskForSnapshot() {
  if (TakesInput()) replica_->AskForSnapshot();
}

Result<std::string> Node::ReadSnapshot(Instant now, const SnapshotInfo& snapshot,
                                       std::uint64_t offset, std::size_t bytes_max) {
  now_ = now;
  if (TakesInput()) replica_->OnSnapshotRead(now);
  return ReadOrReplace(snapshot, offset, bytes_max);
}

// [F1] The state in memory is whole, so a snapshot that is damaged, unreadable or gone is no reason
// to stop: the cluster may need this node for its majority. Any other snapshot than the newest is
// rightly gone, and a reader may name an offset that does not exist.
Result<std::string> Node::ReadOrReplace(const SnapshotInfo& snapshot, std::uint64_t offset,
                                        std::size_t bytes_max) {
  Result<std::string> bytes = storage_.ReadSnapshot(snapshot, offset, bytes_max);
  if (bytes.has_value() || !TakesInput()) return bytes;
  const Compaction& compaction = replica_->compaction();
  const bool must_exist =
      snapshot.mark != Slot{} && snapshot == compaction.newest() && offset <= snapshot.bytes;
  if (!must_exist) return bytes;
  const Status why = bytes.error().Annotate("the snapshot of slot " + ShortText(snapshot.mark) +
                                            " cannot be read, so a new one is written from memory");
  if (compaction.is_newest_damaged()) return why;
  replica_->OnSnapshotDamaged();
  snapshot_failure_ = why;
  is_loss_new_ = true;
  return why;
}

// ---- what the replica wants ------------------------------------------------------------------

void Node::Serve(const ServeSnapshot& wish) {
  const auto& [snapshot, offset] = wish.part;
  auto bytes = ReadOrReplace(snapshot, offset, options().snapshot_part_bytes);
  if (!bytes.has_value()) return;  // another one takes its place; the peer asks again
  Depart(Outgoing{wish.to, {}, SnapshotPart{snapshot, offset, *std::move(bytes)}});
}

// The replica may have no use for what was loaded: the log was faster.
bool Node::Restore(const Output& output) {
  if (!std::exchange(is_loaded_told_, false)) return true;
  const auto& restore = output.snapshots.restore;
  if (!restore) {
    loader_.Drop(storage_);
    return true;
  }
  const Status restored = loader_.PutInto(machine_, storage_);
  if (restored.ok())
    GoOnBehind(*restore);
  else
    Fail(restored);
  return restored.ok();
}

void Node::GoOnBehind(const SnapshotInfo& snapshot) {
  applied_ = snapshot.mark;
  reply_digest_ = ReplyDigest(snapshot.replies);
  events_.OnRestored(snapshot);
}

void Node::Save(const Output& output) {
  const auto& take = output.snapshots.take;
  if (!take || failed()) return;
  PAXOS_CHECK("F1", take->mark == applied_, *take, applied_);
  SnapshotInfo snapshot = *take;
  snapshot.replies = reply_digest_.value();
  storage_.SaveSnapshot(snapshot, machine_.Freeze());
}

}  // namespace paxos
