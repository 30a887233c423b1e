#include "paxos/reads/read_index.h"

#include <optional>
#include <vector>

namespace paxos::detail {
namespace {

bool MayServeReads(const ReplicaView& view) {
  const Leading* leading = view.proposer.leading();
  const Slot prefix = view.prefix();
  return prefix >= leading->last_recovered &&
         view.proposer.IsPreparedFor(prefix.next());  // [R1] [M1]
}

void AnswerRead(const ReplicaView& view, Outbox& outbox, const ReadAsked& read) {
  if (read.by == view.self())
    outbox.Report(ReadReady{read.tag.id, view.prefix()});
  else
    outbox.Send(read.by, ReadIndex{read.tag, view.prefix()});
}

void RefuseOwnRead(const ReplicaView& view, Outbox& outbox, ReadId id, Refusal why) {
  outbox.Report(ReadRefused{id, why, view.leader_hint()});
}

}  // namespace

void RefuseRead(const ReplicaView& view, Outbox& outbox, const ReadAsked& read, Refusal why) {
  if (read.by == view.self())
    RefuseOwnRead(view, outbox, read.tag.id, why);
  else
    outbox.Send(read.by, ReadIndex{read.tag, std::nullopt});
}

void LeaderReads::Ask(const ReplicaView& view, Outbox& outbox, const ReadAsked& read) {
  if (const auto refusal = rounds_.Ask(read)) return RefuseRead(view, outbox, read, *refusal);
  if (read.tag.id == kUnleasedRead) ++unleased_;
}

void LeaderReads::AnswerConfirmed(const ReplicaView& view, Outbox& outbox) {
  for (const ReadAsked& read : rounds_.TakeConfirmed(view.voters(), MayServeReads(view))) {
    if (read.tag.id == kUnleasedRead) --unleased_;
    AnswerRead(view, outbox, read);
  }
}

bool LeaderReads::HoldsLease(const ReplicaView& view) const {
  return lease_.IsHeld(view.voters(), view.now) && MayServeReads(view);
}

std::size_t LeaderReads::AnswerByLease(const ReplicaView& view, Outbox& outbox) {
  if (unleased_ > 0 || !HoldsLease(view)) return 0;
  const std::vector<ReadAsked> reads = rounds_.TakeAll();
  for (const ReadAsked& read : reads) AnswerRead(view, outbox, read);
  return reads.size();
}

// Grants may be on their way, so everybody is told who could have given one. In a handover, this
// lets the voters answer the successor's Prepare at once.
void LeaderReads::Abandon(const ReplicaView& view, Outbox& outbox, const Ballot& ballot) {
  if (view.options.announced_levels().core >= kReadLeaseLevel) {  // as older releases see it
    for (const NodeId node : view.everyone().voters())
      if (view.upgrade.TakesReadLeases(node)) outbox.Send(node, ReadLeaseEnd{ballot});
  }
  for (const ReadAsked& read : rounds_.TakeAll())
    RefuseRead(view, outbox, read, Refusal::kNotLeader);
}

// A peer is kept for as long as it answers, since another may hear no leader either.
void ForwardedReads::OnPeerHeard(const ReplicaView& view, NodeId peer) {
  const bool has_another = peer_ && peer_ != peer && view.now < peer_until_;
  if (has_another || !view.election.MissesLeader(view.now)) return;
  peer_ = peer;
  KeepPeer(view);
}

void ForwardedReads::KeepPeer(const ReplicaView& view) {
  peer_until_ = view.now + std::chrono::seconds{1} + view.options.election_timeout_max;
}

// A node that never campaigns keeps its hint of a leader that it has long ceased to hear.
std::optional<NodeId> ForwardedReads::WhomToAsk(const ReplicaView& view) const {
  const bool asks_peer = peer_ && view.now < peer_until_ && view.election.MissesLeader(view.now);
  return asks_peer ? peer_ : view.leader_hint();
}

void ForwardedReads::Ask(const ReplicaView& view, Outbox& outbox, ReadId id) {
  const auto leader = WhomToAsk(view);
  if (!leader) return RefuseOwnRead(view, outbox, id, Refusal::kNotLeader);
  if (riders_.size() + rider_count_ >= view.options.reads_max)
    return RefuseOwnRead(view, outbox, id, Refusal::kOverloaded);
  if (Ride(outbox, *leader, id)) return;
  const Duration least = view.options.election_timeout_max;
  const Instant give_up = view.now + std::clamp(2 * answer_time_, least, 3 * least);
  if (const auto refusal = waiting_.Ask(id, give_up))
    return RefuseOwnRead(view, outbox, id, *refusal);
  riders_.try_emplace(id);
  if (!timed_ || view.now - timed_since_ > 3 * least) {
    timed_ = id;
    timed_since_ = view.now;
  }
  outbox.Send(*leader, AskReadIndex{ReadTag{view.options.life, id}});
}

// [R1] A question that is still in the outbox reaches the leader after this read has begun.
bool ForwardedReads::Ride(const Outbox& outbox, NodeId leader, ReadId id) {
  const auto& unsent = outbox.output().send;
  if (unsent.empty() || unsent.back().to != leader || riders_.contains(id)) return false;
  const auto* question = std::get_if<AskReadIndex>(&unsent.back().message);
  const auto batch = question != nullptr ? riders_.find(question->read.id) : riders_.end();
  if (batch == riders_.end()) return false;
  batch->second.push_back(id);
  ++rider_count_;
  return true;
}

std::vector<ReadId> ForwardedReads::TakeBatchOf(ReadId first) {
  std::vector<ReadId> reads = std::move(riders_.extract(first).mapped());
  rider_count_ -= reads.size();
  reads.insert(reads.begin(), first);
  return reads;
}

void ForwardedReads::RefuseBatchOf(const ReplicaView& view, Outbox& outbox, ReadId first) {
  for (const ReadId id : TakeBatchOf(first)) RefuseOwnRead(view, outbox, id, Refusal::kNotLeader);
}

bool ForwardedReads::OnAnswer(const ReplicaView& view, Outbox& outbox, const ReadIndex& answer) {
  const ReadId id = answer.read.id;
  if (timed_ == id) {
    timed_.reset();
    answer_time_ = view.now - timed_since_;
  }
  if (answer.slot) {
    if (peer_ && WhomToAsk(view) == peer_) KeepPeer(view);
    return waiting_.OnAnswer(id, *answer.slot);
  }
  ForgetPeer();
  if (waiting_.Forget(id)) RefuseBatchOf(view, outbox, id);
  return false;
}

void ForwardedReads::OnDelivered(Outbox& outbox, Slot delivered) {
  for (const ReadReady& read : waiting_.TakeReady(delivered))
    for (const ReadId id : TakeBatchOf(read.id)) outbox.Report(ReadReady{id, read.slot});
}

void ForwardedReads::GiveUp(const ReplicaView& view, Outbox& outbox) {
  for (const ReadId id : waiting_.GiveUp(view.now)) {
    RefuseBatchOf(view, outbox, id);
    ForgetPeer();
  }
}

}  // namespace paxos::detail
