// Read leases [L1], whose rule is in read_lease.h: how they are granted, used and given up.
//
// A handover needs nothing of its own. The successor's Prepare makes the leader step down, and its
// ReadLeaseEnd lets the voters answer that Prepare.
#include "paxos/core/replica.h"

namespace paxos {

// ---- the voter ------------------------------------------------------------------------------

void Replica::Acknowledge(NodeId leader, const HeartbeatAck& ack) {
  const auto lease = upgrade_.TakesReadLeases(leader) ? grants_.Grant(now_, ack.ballot)  // [U1]
                                                      : std::nullopt;
  if (lease) return Send(leader, ReadLeaseAck{ack, *lease});
  Send(leader, ack);
}

void Replica::On(NodeId /*from*/, const ReadLeaseEnd& message) {
  grants_.OnEnded(message.ballot);
  AnswerHeldBackPrepare();
}

void Replica::OnResume(Instant now) {
  Advance(now);
  grants_.OnResume(now_);
  if (IsLeading()) StepDown();  // [T1] [L1]
}

// As if it arrived only now. A promise to a campaign that this node has given up would only depose
// whoever leads.
void Replica::AnswerHeldBackPrepare() {
  const std::optional<Ballot> ballot = grants_.TakeDue(now_);
  if (!ballot || is_removed_) return;
  if (ballot->node == options_.self && proposer_.ballot() != ballot) return;
  if (proposer_.preparing() != nullptr) election_.AwaitPromises(now_);
  On(ballot->node, Prepare{*ballot});
}

// ---- the leader -----------------------------------------------------------------------------

void Replica::On(NodeId from, const ReadLeaseAck& message) {
  const HeartbeatAck& ack = message.ack;
  if (!IsLeading() || proposer_.ballot() != ack.ballot || !everyone().Lists(from)) return;
  read_lease_.OnGrant(from, heartbeats_.WhenSent(ack.round), message.lease);  // [L1]
  On(from, ack);
}

bool Replica::HoldsReadLease(Instant now) const {
  return IsLeading() && read_lease_.IsHeld(voters(), std::max(now, now_)) && MayServeReads();
}

// At the end of a turn, when `now_` is no older than any read that waits.
void Replica::AnswerReadsByLease() {
  if (reads_.empty() || !HoldsReadLease(now_)) return;
  for (const ReadAsked& read : reads_.TakeAll()) {
    AnswerRead(read, learner_.prefix());
    ++reads_by_lease_;
  }
}

// Grants may be on their way, so everybody is told who could have given one.
void Replica::GiveUpReadLease() {
  read_lease_.GiveUp();
  if (!IsLeading() || options_.read_lease == Duration{}) return;
  for (const NodeId node : everyone().voters())
    if (upgrade_.TakesReadLeases(node)) Send(node, ReadLeaseEnd{*proposer_.ballot()});
}

}  // namespace paxos
