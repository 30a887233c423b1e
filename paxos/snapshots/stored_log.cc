#include "paxos/snapshots/stored_log.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "paxos/check.h"

namespace paxos::detail {
namespace {

// The database has yet to commit a checkpoint, or to switch to a peer's snapshot.
bool HasStepAhead(const ReplicaView& view, const Outbox& outbox) {
  const SnapshotWork& work = outbox.output().snapshots;
  return view.machine.is_pausing || work.checkpoint || work.restore;
}

// [U3] Without the agreed shapes, the state would be saved in a form that only this program reads.
// In a new cluster they are the first command.
bool AwaitsTerms(const ReplicaView& view) {
  return view.options.program.shapes != 0 && view.level() >= kTermsLevel &&
         view.learner.position().last_index == CommandIndex{};
}

// In this time, a node that gets no snapshot has asked each member.
Duration TimeToAskAround(const ReplicaView& view) {
  return 8 * (std::ssize(view.everyone().voters()) + 2) * view.options.retransmit_interval;
}

}  // namespace

StoredLog::StoredLog(const ReplicaOptions& options, const DurableState& durable,
                     std::uint64_t log_bytes)
    : compaction_(options, durable, log_bytes) {
  if (durable.checkpoint) checkpoints_.emplace(options);
  if (options.program.build != 0) inherited_ = durable.start().mark;
}

void StoredLog::OnReplayed(const Entry& entry) {
  compaction_.OnReplayed(EncodedSizeBound(entry));
  if (checkpoints_) checkpoints_->OnDelivered(entry);
}

void StoredLog::OnDelivered(Slot slot, const Entry& entry) {
  compaction_.OnDelivered(slot, EncodedSizeBound(entry));
  if (checkpoints_) checkpoints_->OnDelivered(entry);
}

// Programs below the level would ask for slots that nobody has any more [U1].
void StoredLog::TakeSnapshotIfDue(const ReplicaView& view, Outbox& outbox) {
  if (view.learner.IsHealing()) return;
  if (checkpoints_) return CheckpointIfDue(view, outbox);
  if (view.level() < kSnapshotLevel || !compaction_.IsDue(view.now) || AwaitsTerms(view)) return;
  compaction_.OnTaken(view.learner.delivered());
  outbox.snapshots().take = view.BehindDelivered();
}

void StoredLog::SaveForStop(const ReplicaView& view, Outbox& outbox) {
  compaction_.KeepLog();
  if (!HasUnsavedCommands(view)) return;
  if (checkpoints_) {
    if (!HasStepAhead(view, outbox)) checkpoints_->Begin(outbox, view.BehindDelivered());
  } else if (!compaction_.IsTaking()) {
    compaction_.OnTaken(view.learner.delivered());
    outbox.snapshots().take = view.BehindDelivered();
  }
}

bool StoredLog::HasUnsavedCommands(const ReplicaView& view) const {
  if (view.learner.IsHealing()) return false;
  if (checkpoints_) return checkpoints_->HasNews();
  return view.level() >= kSnapshotLevel && !compaction_.IsPausing(view.now) &&
         compaction_.newest().position.last_index < view.learner.position().last_index;
}

// [H1] The newest snapshot covers the whole log, so no other is needed to forget the damage.
std::uint64_t StoredLog::CutDamageIfCovered(const ReplicaView& view, Outbox& outbox) {
  if (!compaction_.CoversDamage(view.prefix()) || view.learner.IsHealing()) return 0;
  if (outbox.snapshots().name || HasStepAhead(view, outbox)) return 0;
  compaction_.OnTaken(view.prefix());
  return OnSaved(view, outbox, SnapshotInfo(compaction_.newest())).value_or(0);
}

// [K1] Checkpoints go on while a snapshot waits for its readers, so that a replay stays short.
void StoredLog::CheckpointIfDue(const ReplicaView& view, Outbox& outbox) {
  if (HasStepAhead(view, outbox)) return;
  const Slot delivered = view.learner.delivered();
  const bool is_snapshot_due = view.level() >= kSnapshotLevel && compaction_.IsDue(view.now);
  const bool needs_state = is_snapshot_due && compaction_.NeedsState(delivered);
  if (is_snapshot_due && !needs_state)
    outbox.snapshots().take_hollow = compaction_.TakeHollow(delivered);
  if (!needs_state && !checkpoints_->IsDue()) return;
  const SnapshotInfo at = view.BehindDelivered();
  checkpoints_->Begin(outbox, at);
  if (view.level() >= kSnapshotLevel) compaction_.OnCheckpoint(at);  // [U1]
  if (!needs_state) return;
  compaction_.OnTaken(delivered);
  outbox.snapshots().take = at;
}

void StoredLog::OnComparison(const ReplicaView& view, Outbox& outbox, bool may_save) {
  const SnapshotInfo& at = view.learner.comparison();
  PAXOS_CHECK("C4", compared_.slot < at.mark && at.mark <= view.prefix(), at, compared_);
  compared_ = {at.mark, ComparedState::Step::kSkipped};
  if (!may_save || outbox.snapshots().restore || !compaction_.IsFree(view.now)) return;
  compared_.step = ComparedState::Step::kSaving;
  compaction_.OnTaken(at.mark);
  outbox.snapshots().take = at;
  outbox.snapshots().compares = true;
  if (!checkpoints_) return;
  outbox.PersistMark(view.prefix());  // [K2]
  outbox.snapshots().checkpoint = at;
}

// The snapshot may have been lost, or a peer's may have taken its place.
ComparedState StoredLog::compared() const {
  const bool is_given_up =
      compared_.step == ComparedState::Step::kSaving && !compaction_.IsTaking(compared_.slot);
  return is_given_up ? ComparedState{compared_.slot, ComparedState::Step::kSkipped} : compared_;
}

std::optional<ComparedState> StoredLog::SavedAt(Slot slot) const {
  if (compared_.slot == slot && compared_.step == ComparedState::Step::kSaved) return compared_;
  const SnapshotInfo& newest = compaction_.newest();
  if (newest.mark != slot || !compaction_.HasState()) return std::nullopt;
  return ComparedState{slot, ComparedState::Step::kSaved, newest.bytes, newest.checksum};
}

void StoredLog::Withhold(const ReplicaView& view) {
  if (view.now > withheld_last_ + TimeToAskAround(view)) withheld_since_ = view.now;
  withheld_last_ = view.now;
}

bool StoredLog::IsLastSource(const ReplicaView& view) const {
  return view.Differs() && view.now <= withheld_last_ + TimeToAskAround(view) &&
         withheld_last_ >= withheld_since_ + TimeToAskAround(view);
}

std::optional<std::uint64_t> StoredLog::OnSaved(const ReplicaView& view, Outbox& outbox,
                                                const SnapshotInfo& snapshot) {
  if (!compaction_.IsTaking(snapshot.mark)) return std::nullopt;  // a peer's; the log was faster
  const bool is_compared =
      snapshot.mark == compared_.slot && compared_.step == ComparedState::Step::kSaving;
  if (is_compared)
    compared_ = {snapshot.mark, ComparedState::Step::kSaved, snapshot.bytes, snapshot.checksum};
  if (snapshot == compaction_.newest() && !compaction_.CutsDamage(snapshot.mark)) {
    compaction_.OnRewritten();
    return std::nullopt;
  }
  outbox.PersistMark(view.prefix());  // that covers the snapshot's
  const std::uint64_t bytes = compaction_.OnSaved(snapshot);
  if (checkpoints_ && snapshot.bytes > 0 && !is_compared)
    compaction_.OnPulled(view.now);  // its reader will come
  outbox.snapshots().name = SnapshotNaming{snapshot, compaction_.forgotten()};
  return bytes;
}

void StoredLog::OnLost(Instant now, Slot mark) {
  if (compaction_.IsTaking(mark)) compaction_.OnLost(now);
  compared_ = compared();  // the next try at that slot may be a hollow one
}

void StoredLog::On(const ReplicaView& view, Outbox& outbox, NodeId from,
                   const FetchChosen& message) {
  if (message.first > view.prefix()) return outbox.Send(from, ChosenRange{});
  const Slot last = std::min(message.last, view.prefix());
  if (view.learner.HasInTail(message.first))
    return outbox.Send(from, ChosenRange{view.learner.Tail(message.first, last)});
  const bool is_surely_gone = message.first <= compaction_.forgotten();                // [F1]
  const bool may_be_gone = view.learner.IsHealing() && MayOffer(view, message.first);  // [H1]
  if (is_surely_gone || may_be_gone) {
    if (view.Differs()) Withhold(view);
    if (!MayOffer(view, Slot{}) && !MayWrite(view, Slot{})) return outbox.Send(from, ChosenRange{});
    return OfferSnapshot(view, outbox, from, Slot{});
  }
  // [U2] The peer's program may give these commands another meaning than they have had.
  if (message.first <= inherited_ && view.level() >= kSnapshotLevel &&
      (MayOffer(view, inherited_) || MayWrite(view, inherited_)))
    return OfferSnapshot(view, outbox, from, inherited_);
  // The disk tells nothing above its mark, and an idle cluster has no batch to bring the mark.
  outbox.PersistMark(view.prefix());
  outbox.SendFromDisk(ServeChosen{from, message.first, last});
  compaction_.OnFetched(view.now);
}

void StoredLog::On(const ReplicaView& view, Outbox& outbox, NodeId from,
                   const FetchSnapshot& message) {
  if (view.Differs()) return Withhold(view);  // [C4]
  if (IsWish(message)) return OfferSnapshot(view, outbox, from, message.snapshot.mark);
  const bool is_reminder = checkpoints_ && message.offset == message.snapshot.bytes;
  if (is_reminder) return compaction_.OnFetched(view.now);
  compaction_.OnPulled(view.now);
  if (message.snapshot != compaction_.newest() || !compaction_.HasState())
    return OfferSnapshot(view, outbox, from, Slot{});
  outbox.snapshots().serve.push_back(ServeSnapshot{from, message});
}

// A node that heals can be behind its own snapshot, and must not go back to an older one. A storage
// keeps one snapshot for each mark, and a crash after a peer's has replaced that one would leave
// the log without it.
std::optional<FetchSnapshot> StoredLog::WishInPlaceOf(const ReplicaView& view,
                                                      SnapshotInfo offered) const {
  const SnapshotInfo& own = compaction_.newest();
  const Slot least = compaction_.is_newest_damaged() ? own.mark : own.mark.next();
  if (offered.mark >= least || offered == own || offered.mark <= view.reached())
    return std::nullopt;
  if (offered.mark < own.mark) return WishFor(own);
  ++offered.mark;
  return WishFor(std::move(offered));
}

// A node that heals cannot replace a damaged one.
bool StoredLog::MayOffer(const ReplicaView& view, Slot at_least) const {
  if (view.Differs()) return false;  // [C4]
  if (view.learner.IsHealing() && compaction_.is_newest_damaged()) return false;
  return compaction_.HasState() && compaction_.newest().mark >= at_least;
}

bool StoredLog::MayWrite(const ReplicaView& view, Slot at_least) const {
  if (view.learner.IsHealing() || view.Differs() || view.prefix() < at_least) return false;
  return std::max(compaction_.newest().mark, at_least) != Slot{} &&
         !compaction_.IsPausing(view.now);
}

// A machine on disk writes its state down only when it is asked. An empty offer keeps the peer from
// making the other nodes do the same meanwhile.
void StoredLog::OfferSnapshot(const ReplicaView& view, Outbox& outbox, NodeId to, Slot at_least) {
  if (MayOffer(view, at_least)) return outbox.Send(to, SnapshotOffer{compaction_.newest()});
  if (!MayWrite(view, at_least)) return;
  compaction_.Ask();
  // [H1] The peer must not wait here for the readers of the old snapshot, if another node can help.
  if (compaction_.IsWaiting(view.now) && !compaction_.IsDue(view.now)) return;
  outbox.Send(to, SnapshotOffer{});
}

}  // namespace paxos::detail
