#include "paxos/core/replica.h"

#include <algorithm>
#include <utility>

#include "paxos/check.h"

namespace paxos {

Replica::Replica(const ReplicaOptions& options, const DurableState& durable, Instant now)
    : options_(options),
      acceptor_(options, durable),
      proposer_(options, durable),
      learner_(options, durable),
      election_(options, now),
      introductions_(options),
      reads_(options),
      follower_reads_(options),
      highest_seen_(std::max(durable.promised, durable.ballot_used)),
      own_disk_(options, durable),
      marked_(durable.chosen_prefix),
      heartbeats_(options),
      upgrade_(options, durable),
      compaction_(options, durable, learner_.log_bytes()),
      reply_checks_(options),
      followers_(options),
      grants_(options, durable, now),
      now_(now) {
  OnMembersReplayed();
}

Delivery Replica::Replay(const ChosenEntry& chosen) {
  upgrade_.Note(*chosen.entry);
  compaction_.OnReplayed(EncodedSizeBound(*chosen.entry));
  const std::uint64_t version = configurations().newest().version;
  Delivery delivery = learner_.Replay(chosen);
  if (configurations().newest().version != version) OnMembersReplayed();
  return delivery;
}

// ---- inputs ---------------------------------------------------------------------------------

void Replica::Receive(Instant now, const Envelope& envelope) {
  Advance(now);
  if (is_removed_) return;
  if (!ListensTo(envelope.from)) return DismissIfRemoved(envelope.from);  // [N1]
  if (!upgrade_.MayTalkTo(envelope.from)) return;                         // [U1]
  if (!IsWellFormed(envelope.from, envelope.message)) return;
  NoteDurable(envelope.from, envelope.durable);
  if (!introductions_.AreOver(now_) && !NeedsNoVote(envelope.message)) return;  // [N1]
  std::visit([&](const auto& message) { On(envelope.from, message); }, envelope.message);
}

void Replica::NoteDurable(NodeId node, PersistSeq seq) {
  if (!everyone().Lists(node)) return;
  PersistSeq& heard = heard_durable_[node];
  heard = std::max(heard, seq);
}

void Replica::OnTime(Instant now) {
  Advance(now);
  if (IsPostponedMarkDue()) TakePostponedMark();
  GiveUpStale();
  AnswerHeldBackPrepare();
  if (IsLeading() && MustGiveUpLeading()) StepDown();
  if (IsLeading() && now_ >= heartbeats_.next()) {
    Beat();
    proposer_.BeginIfIdle(now_, learner_.prefix());
    RaiseIfUnderstoodBy(everyone());
    proposer_.Retransmit(configurations(), now_);
    if (handover_) handover_->is_told = false;  // it may have been lost
    TendMembers();
  }
  if (!IsLeading() && now_ >= NextElection()) AskForVotes();
}

void Replica::Propose(Instant now, ProposalId id, Command command, Urgency urgency) {
  Advance(now);
  if (IsReserved(command)) return RefuseProposal(id, Refusal::kTooLarge);
  if (!IsLeading()) return RefuseProposal(id, Refusal::kNotLeader);
  const std::uint64_t reserve = urgency == Urgency::kUser ? 0 : options_.log_bytes_max / 16;
  const std::uint64_t bytes = learner_.log_bytes() + proposer_.bytes_held() + command.size();
  if (bytes > options_.log_bytes_max + reserve) return RefuseProposal(id, Refusal::kOverloaded);
  if (const auto refusal = proposer_.Propose(id, std::move(command), urgency))
    RefuseProposal(id, *refusal);
}

void Replica::Read(Instant now, ReadId id) {
  Advance(now);
  const ReadTag tag{options_.life, id};
  if (IsLeading()) {
    if (const auto refusal = reads_.Ask({options_.self, tag})) RefuseOwnRead(id, *refusal);
    return;
  }
  const auto leader = leader_hint();
  if (!leader) return RefuseOwnRead(id, Refusal::kNotLeader);
  const Instant give_up = now_ + options_.election_timeout_max;
  if (const auto refusal = follower_reads_.Ask(id, give_up)) return RefuseOwnRead(id, *refusal);
  Send(*leader, AskReadIndex{tag});
}

void Replica::OnDurable(Instant now, PersistSeq seq) {
  Advance(now);
  if (own_disk_.OnDurable(now_, seq)) OnVoteDurable();
}

// A peer that is back may be behind, or may be a leader that waits for acks: its own messages say.
void Replica::OnLinkUp(Instant now, NodeId peer) {
  Advance(now);
  introductions_.OnMet(peer);
  ListMembersTo(peer);
  proposer_.SendAgainTo(configurations(), peer);
  DismissIfRemoved(peer);
}

void Replica::OnLinkDown(Instant now, NodeId peer) {
  Advance(now);
  upgrade_.OnPeerGone(peer);
  pull_.OnLinkDown(peer);
  followers_.OnGone(peer);
  if (handover_ && handover_->to == peer) handover_.reset();
  if (!IsLeading()) election_.OnLinkDown(now_, peer);
}

void Replica::Campaign(Instant now) {
  Advance(now);
  if (!proposer_.IsIdle()) StepDown();
  if (!MayCampaign()) return;
  PAXOS_CHECK("A1", acceptor_.promised() <= highest_seen_, acceptor_.promised(), highest_seen_);
  Persist(proposer_.StartCampaign(highest_seen_));
  own_disk_.OnVote();
  election_.AwaitPromises(now_);
  AskForPromises();
}

void Replica::Resign(Instant now) {
  Advance(now);
  if (!proposer_.IsIdle()) StepDown();
}

// ---- what the state machine replies -------------------------------------------------------------

// Programs below the level do not know the message [U1].
void Replica::OnReplies(const ReplyCheck& own) {
  if (learner_.position().levels.core < kSnapshotLevel) return;
  for (const NodeId member : everyone().voters())
    if (member != options_.self) Send(member, own);
  On(options_.self, own);
}

void Replica::On(NodeId from, const ReplyCheck& message) {
  if (from != options_.self && !everyone().Lists(from)) return;
  reply_checks_.OnCheck(from, message);
  if (!output_.is_astray_since) output_.is_astray_since = reply_checks_.WhereAstray(voters());
}

// ---- what is given up with time -----------------------------------------------------------------

Instant Replica::NextGiveUp() const {
  return std::min({orphans_.next_give_up(), follower_reads_.next_give_up(),
                   handover_ ? handover_->until : kNever});
}

void Replica::GiveUpStale() {
  if (now_ < NextGiveUp()) return;
  if (handover_ && now_ >= handover_->until) handover_.reset();
  for (const ProposalId id : orphans_.GiveUp(now_)) output_.done.push_back(OutcomeUnknown{id});
  for (const ReadId id : follower_reads_.GiveUp(now_)) RefuseOwnRead(id, Refusal::kNotLeader);
}

// ---- output ---------------------------------------------------------------------------------

void Replica::Send(NodeId to, Message message) {
  output_.send.push_back(Outgoing{to, PersistSeq{}, std::move(message)});
}

void Replica::SendDurably(NodeId to, Message message) {
  if (const auto* promise = std::get_if<Promise>(&message))
    PAXOS_CHECK("L1", !grants_.Forbid(now_, promise->ballot), promise->ballot, grants_);
  output_.send.push_back(Outgoing{to, OwnDisk::kThisTurn, std::move(message)});
}

// Peers first: their disks work while this node's does.
void Replica::SendToAll(const Membership& nodes, const Message& message) {
  for (const NodeId node : nodes.voters())
    if (node != options_.self) Send(node, message);
  if (nodes.Lists(options_.self)) Send(options_.self, message);
}

void Replica::RefuseProposal(ProposalId id, Refusal why) {
  output_.done.push_back(NeverProposed{id, why, leader_hint()});
}

// The mark is lazy: it rides on whatever batch comes next. It has to be in *this* batch, or in one
// of its own, where something relies on it: a vote for a slot that is chosen here (which attests
// the mark in place of the entry), a read from the disk, and an entry that was learned, which is
// always in one batch with a mark that covers it.
void Replica::PersistMark() {
  if (learner_.prefix() == marked_) return;
  marked_ = learner_.prefix();
  Persist(ChosenMarkRecord{marked_});
}

// Numbers the batch and the messages that wait for it. [D1] A repeated answer has no record of its
// own; it waits for the newest batch, since the one that recorded it may still be on its way.
void Replica::NumberBatch() {
  if (!output_.persist.empty()) PersistMark();
  const PersistSeq newest = own_disk_.Write(now_, output_.persist);
  if (!output_.persist.empty()) output_.persist_seq = newest;
  SnapshotWork& snapshots = output_.snapshots;
  if (snapshots.name) snapshots.name_seq = own_disk_.WriteNaming(now_);
  const PersistSeq last = snapshots.name ? snapshots.name_seq : newest;
  for (Outgoing& outgoing : output_.send)
    if (outgoing.after == OwnDisk::kThisTurn) outgoing.after = last;
}

Output Replica::TakeOutput() {
  OpenSlots();
  SendAccepts();
  AnswerReadsByLease();
  if (IsLeading() && reads_.WantsRound(voters())) SendHeartbeat({});
  FetchIfBehind();
  TakeSnapshotIfDue();
  NumberBatch();
  return std::exchange(output_, {});
}

Instant Replica::next_wakeup() const {
  if (IsPostponedMarkDue()) return now_;
  Instant next = IsLeading() ? heartbeats_.next() : NextElection();
  next = std::min({next, NextGiveUp(), grants_.next_due()});
  // Commands whose wait is over lack a free slot, which time does not bring.
  if (proposer_.gathering_end() > now_) next = std::min(next, proposer_.gathering_end());
  if (own_disk_.IsFarBehind() || is_removed_) return next;  // nothing is fetched then
  if (pull_.IsActive()) return std::min(next, pull_.next_retry(options_.retransmit_interval));
  return std::min(next, catch_up_.next_retry(learner_.prefix(), options_.retransmit_interval));
}

std::optional<LogTime> Replica::LeaderLogTime(Instant now) const {
  if (!IsLeading()) return std::nullopt;
  return proposer_.StampAt(std::max(now, now_));
}

PersistSeq Replica::RememberedDurable(NodeId node) const {
  const auto found = heard_durable_.find(node);
  return found == heard_durable_.end() ? PersistSeq{} : found->second;
}

}  // namespace paxos
