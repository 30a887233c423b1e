// Snapshots in place of a log that would grow for ever (F1): saving the state and forgetting what
// it covers; giving a snapshot to a peer, and installing a peer's.
#include <algorithm>
#include <utility>

#include "paxos/check.h"
#include "paxos/core/replica.h"

namespace paxos {

// ---- this node's own ------------------------------------------------------------------------

// Programs below the level would ask for slots that nobody has any more [U1]. And peers tell a disk
// that was rolled back by how many batches it holds: it must not get new ones before they have seen
// it [N1].
void Replica::TakeSnapshotIfDue() {
  if (!introductions_.AreOver(now_)) return;
  if (learner_.position().levels.core < kSnapshotLevel || !compaction_.IsDue(now_)) return;
  compaction_.OnTaken(learner_.delivered());
  output_.snapshots.take = SnapshotInfo{learner_.delivered(), learner_.position()};
  output_.snapshots.take->members = configurations().Save();
}

void Replica::OnSnapshotSaved(Instant now, const SnapshotInfo& snapshot) {
  Advance(now);
  PAXOS_CHECK("F1", output_.empty(), snapshot);
  if (snapshot == pull_.wanted()) pull_ = SnapshotPull{};
  if (snapshot.mark > learner_.prefix()) return Install(snapshot);
  if (!compaction_.IsTaking(snapshot.mark)) return;  // a peer's, and the log was faster
  if (snapshot == compaction_.newest()) return compaction_.OnRewritten();
  PersistMark();  // that covers the snapshot's
  learner_.OnForgotten(compaction_.OnSaved(snapshot));
  acceptor_.OnForgotten(compaction_.forgotten());
  output_.snapshots.name = SnapshotNaming{snapshot, compaction_.forgotten()};
}

void Replica::OnSnapshotLost(Instant now, Slot mark) {
  Advance(now);
  if (compaction_.IsTaking(mark)) compaction_.OnLost(now_);
  if (pull_.wanted().mark != mark) return;
  // Without a pause, a full disk would keep the sender busy.
  next_pull_ = now_ + std::max(TimeToHandle(pull_.wanted()), 2 * options_.retransmit_interval);
  pull_ = SnapshotPull{};
}

// ---- a peer's -------------------------------------------------------------------------------

void Replica::OfferSnapshot(NodeId to) {
  if (compaction_.newest().mark != Slot{}) Send(to, SnapshotOffer{compaction_.newest()});
}

void Replica::On(NodeId from, const SnapshotOffer& message) {
  const SnapshotInfo& offered = message.snapshot;
  if (IsLeading() || offered.mark <= learner_.prefix() || now_ < next_pull_) return;
  if (!options_.levels.Cover(offered.position.levels)) return;  // [U1]
  if (pull_.OnOffer(offered, from)) output_.snapshots.store.push_back(SnapshotPart{offered, 0, {}});
}

void Replica::On(NodeId from, const FetchSnapshot& message) {
  compaction_.OnPulled(now_);
  if (message.snapshot != compaction_.newest()) return OfferSnapshot(from);
  output_.snapshots.serve.push_back(ServeSnapshot{from, message});
}

void Replica::On(NodeId /*from*/, const SnapshotPart& message) {
  if (pull_.Takes(message)) output_.snapshots.store.push_back(message);
}

void Replica::OnSnapshotReceived(Instant now, const SnapshotInfo& snapshot, std::uint64_t bytes) {
  Advance(now);
  pull_.OnStored(snapshot, bytes);
  // The sender is there and knows more, so it is the better candidate.
  if (snapshot == pull_.wanted() && proposer_.IsIdle()) election_.Rearm(now_);
}

void Replica::PullSnapshot() {
  if (pull_.wanted().mark <= learner_.prefix()) {  // the log was faster
    pull_ = SnapshotPull{};
    return;
  }
  if (own_disk_.IsFarBehind()) return;
  if (const auto fetch = pull_.NextFetch(now_, options_.retransmit_interval))
    Send(pull_.at(), *fetch);
}

// The log up to the mark is as if it had never been here: nothing of it is delivered, and callers
// that wait for it will not learn what became of their commands. Promises stay, and so does what
// was accepted behind the mark.
void Replica::Install(const SnapshotInfo& snapshot) {
  if (IsLeading()) return;  // it proposes all that again [P1]
  if (!proposer_.IsIdle()) StepDown();
  upgrade_.Require(snapshot.position.levels);
  learner_.Install(snapshot);
  OnMembersChanged();
  acceptor_.DropChosen(snapshot.mark);
  acceptor_.OnForgotten(snapshot.mark);
  compaction_.OnInstalled(snapshot);
  marked_ = snapshot.mark;  // the naming says it
  for (const ProposalId id : orphans_.TakeUpTo(snapshot.mark))
    output_.done.push_back(OutcomeUnknown{id});
  output_.snapshots.name = SnapshotNaming{snapshot, snapshot.mark};
  output_.snapshots.restore = snapshot;
  SettleFollowerReads();
}

}  // namespace paxos
