#include "paxos/liveness/fetcher.h"

#include <algorithm>
#include <vector>

namespace paxos::detail {
namespace {

constexpr Slot kBeyondAnyLog{std::uint64_t{1} << 61};

}  // namespace

void Fetcher::Stop() {
  catch_up_ = CatchUp{};
  pull_ = SnapshotPull{};
}

void Fetcher::WantWhatIsLost(const ReplicaView& view) {
  const std::vector<NodeId>& nodes = view.everyone().voters();
  const auto other = std::ranges::find_if(nodes, [&](NodeId node) { return node != view.self(); });
  catch_up_.Want(view.prefix(), other == nodes.end() ? NodeId{} : *other);
}

void Fetcher::WantAll(const ReplicaView& view) {
  if (catch_up_.IsBehind(view.reached())) return;  // it is asking already
  if (catch_up_.at() == NodeId{}) WantWhatIsLost(view);
  catch_up_.Want(kBeyondAnyLog, catch_up_.at());
}

// WantAll has backed off while these slots did not exist. Any other fetch keeps its pace.
void Fetcher::WantOnly(Slot target, NodeId source) {
  if (WantsSlotsAbove(kBeyondAnyLog.prev()) && !IsPulling()) Stop();
  Want(target, source);
}

void Fetcher::Fetch(const ReplicaView& view, Outbox& outbox) {
  if (pull_.IsActive()) {
    PullSnapshot(view, outbox);
    const bool looks_elsewhere = pull_.IsStalled() || view.proposer.preparing() != nullptr;
    if (!looks_elsewhere || catch_up_.at() == pull_.at()) return;
  }
  if (!catch_up_.IsBehind(view.reached()) || catch_up_.at() == view.self()) return;
  if (outbox.disk().IsFarBehind()) return;
  if (view.machine.HasEnoughWork(view.options)) return;
  const auto fetch =
      catch_up_.NextFetch(view.now, view.reached(), view.options.retransmit_interval);
  const NodeId whom = fetch ? WhomToFetchFrom(view) : NodeId{};
  if (whom == NodeId{}) return;
  if (view.learner.loss() != Learner::Loss::kState) return outbox.Send(whom, *fetch);
  outbox.Send(whom, WishFor(view.BehindDelivered()));
}

// A node without a state asks for no slots, so the refusal is for an earlier incarnation.
void Fetcher::OnRefused(const ReplicaView& view, NodeId peer) {
  if (WantsSlotsAbove(view.reached()) && view.learner.loss() != Learner::Loss::kState)
    catch_up_.OnRefused(peer);
}

NodeId Fetcher::WhomToFetchFrom(const ReplicaView& view) const {
  std::vector<NodeId> nodes = view.everyone().voters();
  for (const NodeId peer : heard_)
    if (view.learner.IsHealing() && !view.everyone().Lists(peer)) nodes.push_back(peer);
  return catch_up_.Whom(nodes, view.self());
}

void Fetcher::PullSnapshot(const ReplicaView& view, Outbox& outbox) {
  if (pull_.wanted().mark <= view.reached()) {  // the log was faster
    pull_ = SnapshotPull{};
    return;
  }
  if (outbox.disk().IsFarBehind()) return;
  if (const auto fetch = pull_.NextFetch(view.now, view.options.retransmit_interval))
    outbox.Send(pull_.at(), *fetch);
}

// It needs no timer, since each heartbeat makes a turn.
void Fetcher::RemindSender(const ReplicaView& view, Outbox& outbox) {
  if (!pull_.IsActive()) return;
  if (const auto reminder = pull_.NextReminder(view.now, view.options.retransmit_interval))
    outbox.Send(pull_.at(), *reminder);
}

Instant Fetcher::next_retry(const ReplicaView& view) const {
  const Duration interval = view.options.retransmit_interval;
  if (!IsPulling() && view.machine.HasEnoughWork(view.options)) return kNever;
  return IsPulling() ? pull_.next_retry(interval) : catch_up_.next_retry(view.reached(), interval);
}

void Fetcher::On(const ReplicaView& view, Outbox& outbox, NodeId from,
                 const SnapshotOffer& message) {
  const SnapshotInfo& offered = message.snapshot;
  if (offered.mark == Slot{}) {  // it has none, and is writing one
    if (pull_.at() == from) pull_ = SnapshotPull{};
    return catch_up_.WaitFor(from);
  }
  if (view.IsLeading() || offered.mark <= view.reached() || view.now < next_pull_) return;
  if (pull_.OnOffer(offered, from)) Store(outbox, SnapshotPart{offered, 0, {}});
}

void Fetcher::On(Outbox& outbox, const SnapshotPart& message) {
  if (pull_.Takes(message)) Store(outbox, message);
}

void Fetcher::Store(Outbox& outbox, const SnapshotPart& part) {
  const bool may_be_last =
      part.bytes.empty() || part.offset + part.bytes.size() >= part.snapshot.bytes;
  if (may_be_last) completing_ = part.snapshot.mark;
  outbox.snapshots().store.push_back(part);
}

void Fetcher::OnStored(const SnapshotInfo& snapshot, std::uint64_t bytes) {
  if (completing_ == snapshot.mark) completing_ = Slot{};
  pull_.OnStored(snapshot, bytes);
}

void Fetcher::OnSaved(const SnapshotInfo& snapshot) {
  if (completing_ == snapshot.mark) completing_ = Slot{};
  if (IsPulling(snapshot)) pull_ = SnapshotPull{};
}

void Fetcher::OnLost(const ReplicaView& view, Slot mark) {
  if (completing_ == mark) completing_ = Slot{};
  if (pull_.wanted().mark != mark) return;
  // Without a pause, a full disk would keep the sender busy.
  next_pull_ =
      view.now + std::max(TimeToHandle(pull_.wanted()), 2 * view.options.retransmit_interval);
  pull_ = SnapshotPull{};
}

}  // namespace paxos::detail
