#include "paxos/catch_up/fetcher.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "paxos/catch_up/window_bounds.h"
#include "paxos/members/read_replicas.h"

namespace paxos::detail {
namespace {

bool HasEnoughToDo(const ReplicaView& view, const Outbox& outbox) {
  return outbox.disk().IsFarBehind() || view.machine.HasEnoughWork(view.options);
}

// Its host has sent no ping for a second. A full link has shorter gaps.
bool HasLongBeenSilent(const ReplicaView& view, NodeId peer) {
  return view.election.pings().GraceOf(peer, view.now - kRestMax) == Duration{};
}

}  // namespace

void Fetcher::Stop() {
  catch_up_ = CatchUp{};
  slots_ = {};
  pace_ = {};
  place_.Leave();
  pull_ = SnapshotPull{};
}

// All peers tell their prefixes in turn, so a fetch that is getting on keeps its source.
void Fetcher::OnPrefixOfPeer(const ReplicaView& view, NodeId peer, Slot prefix) {
  place_.OnHeard(view.now, peer);
  if (!view.proposer.IsIdle() || !view.election.MissesLeader(view.now)) return;
  // A host that starts hears some peers just before their leaders, and would ask both.
  if (!view.election.pings().empty() && !view.election.IsOverdue(view.now)) return;
  if (prefix > view.prefix()) Want(prefix, slots_.IsDeep() ? slots_.peer() : peer);
}

void Fetcher::WantWhatIsLost(const ReplicaView& view) {
  const std::vector<NodeId>& nodes = view.everyone().voters();
  const auto other = std::ranges::find_if(nodes, [&](NodeId node) {
    return node != view.self() && !IsAbsentReadReplica(view, nullptr, node);
  });
  catch_up_.Want(view.prefix(), other == nodes.end() ? NodeId{} : *other);
}

void Fetcher::WantAll(const ReplicaView& view) {
  if (catch_up_.IsBehind(view.reached())) return;  // it is asking already
  if (catch_up_.at() == NodeId{}) WantWhatIsLost(view);
  catch_up_.Want(kBeyondAnyLog, catch_up_.at());
}

// WantAll has backed off while these slots did not exist. Any other fetch keeps its pace.
void Fetcher::WantOnly(Slot target, NodeId source) {
  if (WantsAll() && !IsPulling()) Stop();
  Want(target, source);
}

void Fetcher::Fetch(const ReplicaView& view, Outbox& outbox) {
  if (!IsPulling()) parts_.reset();
  if (!IsPulling() && !WantsSlotsAbove(view.reached())) {
    if (slots_.peer() != NodeId{}) slots_.ForgetPeer();
    place_.Leave();
    return pace_.OnCaughtUp(view.options);
  }
  if (IsPulling()) StoreHeldPart(view, outbox);
  if (HasLongBeenSilent(view, place_.peer())) place_.Leave();
  if (view.now >= HeldUntil(view)) AskForFirst(view, outbox);
  AskAhead(view, outbox);
}

Instant Fetcher::HeldUntil(const ReplicaView& view) const {
  return std::max(pace_.held_until(), place_.HeldUntil(view.election.pings()));
}

// Only a node on trunks has a place, which would otherwise just tell equal states apart.
void Fetcher::OnAsked(const ReplicaView& view, NodeId peer) {
  pace_.OnAsked(view.now);
  if (!view.election.pings().empty()) place_.OnAsked(view.now, peer);
}

void Fetcher::OnAnswer(const ReplicaView& view, std::uint64_t bytes) {
  pace_.OnAnswer(view.now, bytes, view.options);
  place_.Leave();
}

void Fetcher::AskForFirst(const ReplicaView& view, Outbox& outbox) {
  if (place_.Waits(view.election.pings()))
    IsPulling() ? pull_.Forgive() : catch_up_.StayWith(place_.peer());
  if (pull_.IsActive()) {
    PullSnapshot(view, outbox);
    const bool looks_elsewhere = pull_.IsStalled() || view.proposer.preparing() != nullptr;
    if (!looks_elsewhere || catch_up_.at() == pull_.at()) return;
  }
  if (!catch_up_.IsBehind(view.reached()) || catch_up_.at() == view.self()) return;
  const Slot first = view.reached().next();
  const bool is_barred = first == view.learner.barrier();  // [C5]
  if (HasEnoughToDo(view, outbox) || (!is_barred && early().FirstMissingFrom(first) != first))
    return;
  const bool is_repeated = catch_up_.HasAskedAfter(view.reached());
  const auto fetch =
      catch_up_.NextFetch(view.now, view.reached(), view.options.retransmit_interval);
  const NodeId whom = fetch ? WhomToFetchFrom(view) : NodeId{};
  if (whom == NodeId{}) return;
  OnAsked(view, whom);
  if (view.learner.loss() == Learner::Loss::kState)
    return outbox.Send(whom, WishFor(view.BehindDelivered()));
  if (is_barred) {
    SnapshotInfo beyond = view.BehindDelivered();
    beyond.mark = first;
    return outbox.Send(whom, WishFor(std::move(beyond)));
  }
  // Nobody knows how far these gaps go: the own log may go on, or the peer's may end.
  if (view.learner.IsHealing() || WantsAll()) return outbox.Send(whom, *fetch);
  if (is_repeated) slots_.Restart();
  if (slots_.IsDeep() && place_.peer() != NodeId{}) place_.OnAsked(view.now, slots_.peer());
  if (const auto since = slots_.AwaitedSince(first)) return pace_.OnAwaited(*since);
  outbox.Send(slots_.IsDeep() ? slots_.peer() : whom, slots_.AskFirst(view, *fetch));
}

void Fetcher::AskAhead(const ReplicaView& view, Outbox& outbox) {
  if (outbox.disk().IsFarBehind()) return;
  if (IsPulling()) {
    const WindowBounds bounds = BoundsOfParts(view.options);
    while (const auto offset = parts_->AskAhead(bounds, view.now, pull_.wanted()))
      outbox.Send(pull_.at(), FetchSnapshot{pull_.wanted(), *offset});
    return;
  }
  if (HasEnoughToDo(view, outbox) || WantsAll() || view.learner.AwaitsKeptState()) return;
  while (const auto fetch = slots_.AskAhead(view, catch_up_.target()))
    outbox.Send(slots_.peer(), *fetch);
}

// A snapshot's naming must be the last record of its batch.
std::vector<ChosenEntry> Fetcher::TakeEarlyEntries(const ReplicaView& view, const Outbox& outbox) {
  slots_.early().DropUpTo(view.prefix());
  if (HasEnoughToDo(view, outbox) || outbox.output().snapshots.name) return {};
  return early().After(view.prefix(), view.options.fetch_bytes_max);
}

// A node without a state asks for no slots, so the refusal is for an earlier incarnation.
void Fetcher::OnRefused(const ReplicaView& view, NodeId peer) {
  pace_.OnSettled();
  if (peer == place_.peer()) place_.Leave();
  if (peer == slots_.peer()) slots_.Restart();
  if (WantsSlotsAbove(view.reached()) && view.learner.loss() != Learner::Loss::kState)
    catch_up_.OnRefused(peer);
}

NodeId Fetcher::WhomToFetchFrom(const ReplicaView& view) const {
  std::vector<NodeId> nodes = AwaitedMembers(view, nullptr).voters();
  std::stable_partition(nodes.begin(), nodes.end(), [&](NodeId node) {
    return !view.configurations().newest().IsReadReplica(node);  // [M2] it may be far away
  });
  for (const NodeId peer : heard_) {
    if (!view.everyone().Lists(peer) && !view.configurations().WasRemoved(peer))
      nodes.push_back(peer);
  }
  return catch_up_.Whom(nodes, view.self());
}

void Fetcher::StoreHeldPart(const ReplicaView& view, Outbox& outbox) {
  const std::optional<std::uint64_t> offset = pull_.next_offset();
  if (!offset || pull_.wanted().mark <= view.reached()) return;
  std::optional<std::string> bytes = parts_->Take(*offset);
  if (!bytes) return;
  SnapshotPart part{pull_.wanted(), *offset, *std::move(bytes)};
  if (pull_.Takes(part)) Store(outbox, std::move(part));
}

void Fetcher::PullSnapshot(const ReplicaView& view, Outbox& outbox) {
  if (pull_.wanted().mark <= view.reached()) {  // the log was faster
    pull_ = SnapshotPull{};
    return;
  }
  if (outbox.disk().IsFarBehind()) return;
  const auto fetch = pull_.NextFetch(view.now, view.options.retransmit_interval);
  if (!fetch) return;
  OnAsked(view, pull_.at());
  const auto since = parts_->AwaitedSince(fetch->offset);
  if (since && !pull_.IsRepeating()) return pace_.OnAwaited(*since);
  parts_->OnAskedFirst(view.now, fetch->offset);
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
  return std::max(HeldUntil(view), IsPulling() ? pull_.next_retry(interval)
                                               : catch_up_.next_retry(view.reached(), interval));
}

void Fetcher::On(const ReplicaView& view, Outbox& outbox, NodeId from,
                 const SnapshotOffer& message) {
  const SnapshotInfo& offered = message.snapshot;
  if (!IsPulling() || (from == pull_.at() && !IsPulling(offered))) OnAnswer(view, 0);
  if (from == slots_.peer()) slots_.Restart();
  if (offered.mark == Slot{}) {  // it has none, and is writing one
    if (pull_.at() == from) pull_ = SnapshotPull{};
    return catch_up_.WaitFor(from);
  }
  if (view.IsLeading() || offered.mark <= view.reached() || view.now < next_pull_) return;
  if (!pull_.OnOffer(offered, from)) return;
  parts_ = PartsAhead{};
  Store(outbox, SnapshotPart{offered, 0, {}});
}

void Fetcher::On(const ReplicaView& view, Outbox& outbox, const SnapshotPart& message) {
  if (message.bytes.empty()) return;
  const bool is_awaited = IsPulling() && IsPulling(message.snapshot) &&
                          parts_->OnPart(BoundsOfParts(view.options), view.now, message);
  const bool is_taken = pull_.Takes(message);
  if (is_awaited && !is_taken) return parts_->Hold(message);
  if (!is_taken && IsPulling()) return pace_.OnCopy(view.now);
  OnAnswer(view, message.bytes.size());  // also if the pull has given up
  if (is_taken) Store(outbox, message);
}

void Fetcher::Wish(const ReplicaView& view, Outbox& outbox, NodeId to, const FetchSnapshot& wish) {
  if (view.now < next_wish_) return;
  next_wish_ = view.now + view.options.retransmit_interval;
  outbox.Send(to, wish);
}

bool Fetcher::OnEntries(const ReplicaView& view, NodeId from,
                        std::span<const ChosenEntry> entries) {
  if (entries.empty() || entries.back().slot <= view.reached()) {
    pace_.OnCopy(view.now);
    if (from == place_.peer() && !IsPulling() && !catch_up_.HasAskedAfter(view.reached()))
      place_.Leave();
    return false;
  }
  const bool is_first = entries.front().slot <= view.reached().next();
  if (is_first) {
    std::uint64_t bytes = 0;
    for (const ChosenEntry& each : entries) bytes += EncodedSizeBound(*each.entry);
    OnAnswer(view, bytes);
  }
  if (view.learner.IsHealing() || !WantsSlotsAbove(view.prefix())) return true;
  if (!slots_.OnRange(view, from, entries, catch_up_.target())) return true;
  if (is_first) OnDelivered(from);
  return false;
}

void Fetcher::Store(Outbox& outbox, SnapshotPart part) {
  parts_->OnStoring(part);
  const bool may_be_last =
      part.bytes.empty() || part.offset + part.bytes.size() >= part.snapshot.bytes;
  if (may_be_last) completing_ = part.snapshot.mark;
  outbox.snapshots().store.push_back(std::move(part));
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
