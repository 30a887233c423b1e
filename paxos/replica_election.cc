// Who leads: pre-votes, phase 1, heartbeats, and when a leader gives up (A1, P0, P3; liveness).
#include <algorithm>
#include <utility>

#include "paxos/check.h"
#include "paxos/core/replica.h"

namespace paxos {

// ---- election -------------------------------------------------------------------------------

void Replica::AskForVotes() {
  if (!proposer_.IsIdle()) {
    // [F1] Nobody could tell what is forgotten: it needs a snapshot, and others can lead meanwhile.
    const bool lags =
        proposer_.HasPromiseQuorum(voters()) && proposer_.PrefixToLearn() > learner_.prefix();
    const bool needs_snapshot = lags && !proposer_.WhoKnowsBeyond(learner_.prefix());
    if (lags) catch_up_.Want(proposer_.PrefixToLearn(), proposer_.WhoKnowsMost());
    StepDown();
    election_.OnCampaignTimedOut();
    if (needs_snapshot) return election_.Rearm(now_);
  }
  // A pull that waits for its sender must not hold it back: that may be the leader who is gone.
  const bool stores_a_part =
      pull_.IsActive() && pull_.next_retry(options_.retransmit_interval) == kNever;
  if (!MayCampaign() || !MayVote() || stores_a_part) return election_.Rearm(now_);
  const Ballot wanted = proposer_.NextBallot(highest_seen_);
  election_.StartPreVote(now_, wanted);
  SendToAll(voters(), PreVote{wanted});
}

void Replica::OnVoteDurable() {
  if (proposer_.preparing() != nullptr) return election_.AwaitPromises(now_);
  if (!IsLeading()) election_.Rearm(now_);
}

// The disk may need longer for a vote than an election time-out. Until it is done, nothing that
// this node could start would get ahead of it: the time-out begins only then. The same holds for a
// vote that waits for a read lease to run out.
Instant Replica::NextElection() const {
  if (grants_.held_back()) return kNever;
  const Instant stuck = own_disk_.stuck_from();
  if (!own_disk_.IsVoteOnItsWay() || stuck == kNever) return election_.deadline();
  return std::max(election_.deadline(), stuck);
}

void Replica::On(NodeId from, const PreVote& message) {
  const bool is_anothers_turn = grants_.held_back() && grants_.held_back()->node != from;
  const bool may_win =
      MayVote() && !acceptor_.HasPromisedAbove(message.ballot) && !is_anothers_turn;
  const bool yes = may_win && election_.MissesLeader(now_);
  Send(from, PreVoteReply{message.ballot, acceptor_.promised(),
                          yes ? PreVoteAnswer::kGranted : PreVoteAnswer::kRefused});
}

void Replica::On(NodeId from, const PreVoteReply& message) {
  highest_seen_ = std::max(highest_seen_, message.promised);
  if (!proposer_.IsIdle()) return;
  if (election_.OnPreVoteReply(voters(), from, message)) Campaign(now_);
}

// ---- phase 1 --------------------------------------------------------------------------------

void Replica::On(NodeId from, const Prepare& message) {
  if (!MayVote()) return;
  if (!acceptor_.HasPromisedAbove(message.ballot)) {
    YieldTo(message.ballot);
    if (proposer_.IsIdle()) election_.Rearm(now_);
    if (grants_.Forbid(now_, message.ballot)) return grants_.HoldBack(message.ballot);  // [L1]
    own_disk_.OnVote();
  }
  Answer(from, acceptor_.OnPrepare(message, learner_.prefix()));
}

void Replica::On(NodeId from, const Promise& message) {
  const Slot farthest = message.chosen_prefix + std::uint64_t{2} * options_.alpha;
  if (!message.accepted.empty() && message.accepted.back().slot > farthest) return;  // [P3]
  const auto is_understood = [&](const auto& told) { return upgrade_.Understands(*told.entry); };
  if (!std::all_of(message.accepted.begin(), message.accepted.end(), is_understood)) return;
  if (IsLeading()) return OnLatePromise(from, message);
  proposer_.OnPromise(everyone(), from, message);
  LeadIfReady();
}

void Replica::LeadIfReady() {
  if (!proposer_.HasPromiseQuorum(voters())) return;
  const Slot target = proposer_.PrefixToLearn();
  if (learner_.prefix() < target) {  // [P3] first learn what is chosen, then propose above it
    if (const auto source = proposer_.WhoKnowsBeyond(learner_.prefix()))
      catch_up_.Want(target, *source);
    return;
  }
  if (!proposer_.HasPromiseQuorum(configurations().newest_voters())) return;  // [M1]
  // New voters may never have heard of a higher ballot that the old ones followed. Behind its
  // entries, those of this one would be void [V1].
  const Ballot& last_first = learner_.position().last_first_ballot;
  if (configurations().newest().version > 0 && proposer_.ballot() < last_first) {
    highest_seen_ = std::max(highest_seen_, last_first);
    return Campaign(now_);
  }
  PAXOS_CHECK("C2", learner_.delivered() == learner_.prefix(), learner_.delivered());
  proposer_.Lead(voters(), learner_.prefix(), learner_.position().log_time);
  election_.OnLeading(everyone(), now_);
  handover_.reset();
  pull_ = SnapshotPull{};
  catch_up_ = CatchUp{};  // what it lacks it proposes again; a late answer would depose it (C1)
  Beat();
}

// ---- leading --------------------------------------------------------------------------------

void Replica::Beat() { heartbeats_.OnSent(now_, SendHeartbeat(heard_durable_), learner_.prefix()); }

// A heartbeat is three things: a sign of life, a round that acks confirm for reads (R1), and, when
// it is a timed one, the gossip of what disks hold (N1). Rounds for reads in between carry none:
// they can be thousands a second, and it has not changed much.
std::uint64_t Replica::SendHeartbeat(std::map<NodeId, PersistSeq> gossip) {
  const std::uint64_t round = reads_.BeginRound();
  SendToAll(everyone(),
            Heartbeat{proposer_.leading()->ballot, round, learner_.prefix(), std::move(gossip)});
  return round;
}

void Replica::On(NodeId from, const Heartbeat& message) {
  if (IgnoresBallot(message.ballot)) return;
  if (acceptor_.HasPromisedAbove(message.ballot))
    return Send(from, Preempted{message.ballot, acceptor_.promised()});
  YieldTo(message.ballot);
  OnLeaderHeard(from);
  for (const auto& [node, seq] : message.durable) NoteDurable(node, seq);
  OnMark(message.ballot, message.chosen_prefix, from);
  // A node whose disk stands still confirms reads, but must not be taken for one that can vote.
  const bool is_of_no_use = !MayVote() && learner_.position().levels.core >= kMembersLevel;
  Acknowledge(from, {message.ballot, message.round, is_of_no_use ? Slot{} : learner_.prefix()});
}

void Replica::On(NodeId from, const HeartbeatAck& message) {
  const Leading* leading = proposer_.leading();
  if (leading == nullptr || leading->ballot != message.ballot) return;
  if (!everyone().Lists(from)) return;
  election_.OnAck(heartbeats_.WhenSent(message.round), from);
  const std::optional<Slot> then = heartbeats_.PrefixAt(message.round);
  const bool can_vote = message.chosen_prefix != Slot{} || then == Slot{};
  const bool keeps_up = then && can_vote && message.chosen_prefix + options_.alpha >= *then;
  followers_.OnAck(now_, from, message.chosen_prefix, keeps_up);
  reads_.OnAck(from, message.round);
  AnswerReads();
}

bool Replica::MustGiveUpLeading() const {
  return election_.HasLostQuorum(voters(), now_) || own_disk_.IsStuck(now_);
}

// A vote of a disk that does not answer is worth nothing, and candidates go on asking for it: each
// Promise would wait here, with all that it reports.
bool Replica::MayVote() const {
  return introductions_.AreOver(now_) && !own_disk_.IsStuck(now_) && !own_disk_.IsFarBehind();
}

void Replica::StepDown() {
  GiveUpReadLease();
  Proposer::Remains remains = proposer_.StepDown();
  learner_.ForgetAbovePrefix();
  election_.OnResigned(now_);
  heartbeats_.Stop();
  followers_.Clear();
  change_.reset();
  next_handover_ = Instant{};
  for (const ProposalId id : remains.queued) RefuseProposal(id, Refusal::kNotLeader);
  const Instant give_up = now_ + options_.election_timeout_max;
  for (SlotCallers& slot : remains.proposed) {
    if (slot.callers.empty()) continue;
    Orphans::Proposed proposed{remains.ballot, std::move(slot.callers)};
    for (const ProposalId id : orphans_.Add(slot.slot, std::move(proposed), give_up))
      output_.done.push_back(OutcomeUnknown{id});
  }
  for (const ReadAsked& read : reads_.Abandon()) RefuseRead(read, Refusal::kNotLeader);
}

}  // namespace paxos
