#include "paxos/recovery/doubt.h"

#include <algorithm>

#include "paxos/election/pings.h"
#include "paxos/reads/read_index.h"

namespace paxos::detail {
namespace {

// For so many election time-outs after a heartbeat, a node in doubt assumes that there is a leader.
constexpr int kLeaderSeenFor = 8;

// A leader refuses, and names a ballot of its own. So may a node that has led or campaigned before.
bool MayComeFromLeader(NodeId from, const PreVoteReply& reply) {
  return reply.answer == PreVoteAnswer::kRefused && reply.promised.node == from &&
         !IsForRecovery(reply.promised);
}

}  // namespace

Doubt Doubt::AfterUncleanStop() {
  Doubt doubt;
  doubt.absences_.emplace();
  return doubt;
}

// The lost votes may have added a voter, and chosen more with it. Another voter's promise would
// show that, but a sole voter has nobody to ask.
bool Doubt::IsNeedless(const ReplicaView& view) const {
  const auto may_vote = [&](NodeId node) {
    return !view.configurations().newest().IsReadReplica(node);
  };
  return is_limited() && view.voters().Lists(view.self()) &&
         std::ranges::count_if(view.everyone().voters(), may_vote) == 1;
}

bool Doubt::Forbids(const Message& message) {
  if (const auto* prepare = std::get_if<Prepare>(&message)) return !IsForRecovery(prepare->ballot);
  return std::holds_alternative<Accept>(message) || std::holds_alternative<TakeOver>(message);
}

bool Doubt::Ignores(const Message& message) const {
  const auto* prepare = std::get_if<Prepare>(&message);
  if (prepare != nullptr && IsForPartialRecovery(prepare->ballot)) return !is_limited();
  return Forbids(message);
}

// A leaving member that votes no more may have learned of its removal before all others, and ended.
// Its votes are in slots that this node has learned. Its ballots are below the next recovery
// ballot, since nodes in doubt also report those that they have only prepared. That leaves out a
// recovery ballot of a removed member that has reached only the leaving one, whose campaign would
// then have to outlast this node's restart and recovery.
std::set<NodeId> Doubt::Witnesses(const ReplicaView& view) const {
  std::set<NodeId> nodes{view.self()};
  for (const MemberInfo& member : view.configurations().newest().members)
    if (member.role == MemberRole::kVoter || view.voters().Lists(member.node))
      nodes.insert(member.node);
  for (const auto& [node, slot] : promoted_)
    if (slot > view.prefix()) nodes.insert(node);
  return nodes;
}

// It bridges the election that an attempt causes.
bool Doubt::SeesLeader(const ReplicaView& view) const {
  return view.now < leader_heard_ + kLeaderSeenFor * view.options.election_timeout_max;
}

bool Doubt::FollowsLeader(const ReplicaView& view) const {
  return last_beat_ && view.now - last_beat_at_ < kRestMax + view.options.election_timeout_max;
}

void Doubt::OnLeaderHeard(const ReplicaView& view, const Heartbeat& beat) {
  leader_heard_ = view.now;
  if (!is_limited() || (last_beat_ && beat.ballot < last_beat_->ballot)) return;
  if (!FollowsLeader(view)) follows_since_ = view.now;
  last_beat_ = beat;
  last_beat_at_ = view.now;
}

void Doubt::OnSignOfLife(const ReplicaView& view, NodeId node) {
  if (absences_ && view.everyone().Lists(node)) absences_->OnSignOfLife(view.now, node);
}

// [M1] A slot after a reported change may have been decided by the voters of that change.
bool Doubt::AreQuorums(const ReplicaView& view, const Counts& counts) const {
  return view.voters().HasQuorum(counts) &&
         view.configurations().newest_voters().HasQuorum(counts) &&
         std::ranges::all_of(reported_, [&](const auto& change) {
           return change.first <= view.prefix() || change.second.HasQuorum(counts);
         });
}

bool Doubt::AreEnough(const ReplicaView& view, const Counts& counts) const {
  return absences_ && AreQuorums(view, counts) &&
         std::ranges::all_of(Witnesses(view), [&](NodeId node) {
           return counts(node) || absences_->Excuses(view, node);
         });
}

bool Doubt::MustWait(const ReplicaView& view) const {
  // A leader that answers no read may need this node's vote for an entry that it has recovered.
  if (FollowsLeader(view) && (read_at_ || view.now - follows_since_ < WaitForAbsent(view.options)))
    return true;
  const auto time_outs = (view.now - attempted_) / view.options.election_timeout_max;
  if (deposed_ > 0 && SeesLeader(view)) return time_outs < 8 << std::min(deposed_, 4U);
  return !view.proposer.IsIdle() && time_outs + 1 < 1 << std::min(timed_out_, 5U);
}

std::vector<NodeId> Doubt::Awaited(const ReplicaView& view) const {
  if (view.IsReadReplica()) return {};
  const Preparing* campaign = view.proposer.preparing();
  std::vector<NodeId> nodes;
  for (const NodeId node : Witnesses(view)) {
    const bool has_answered =
        campaign != nullptr ? campaign->promises.Has(node) : answered_.contains(node);
    if (!has_answered && node != view.self()) nodes.push_back(node);
  }
  return nodes;
}

void Doubt::Ask(const ReplicaView& view, Outbox& outbox, const PreVote& question) {
  if (view.IsReadReplica()) return;  // [M2]
  question_ = question.ballot;
  answered_.clear();
  reported_.clear();
  std::set<NodeId> nodes = Witnesses(view);
  if (absences_) {
    absences_->OnAsking(view);
    std::erase_if(nodes, [&](NodeId n) { return n != view.self() && !view.everyone().Lists(n); });
  }
  // Promises count only from members that its log names, so it first has to learn more.
  if (!std::ranges::includes(view.everyone().voters(), nodes)) return;
  for (const NodeId node : nodes) outbox.Send(node, question);
}

bool Doubt::OnReply(const ReplicaView& view, NodeId from, const PreVoteReply& reply) {
  if (reply.ballot != question_) return false;
  answered_.insert(from);
  // On a new link, a leader's reply can come before its first heartbeat. The reply is less certain,
  // so it stands for one time-out: this attempt is counted, but only heartbeats delay the next.
  if (from != view.self() && MayComeFromLeader(from, reply)) {
    const Duration head_start = (kLeaderSeenFor - 1) * view.options.election_timeout_max;
    leader_heard_ = std::max(leader_heard_, view.now - head_start);
  }
  const auto has_answered = [this](NodeId node) { return answered_.contains(node); };
  if (absences_) {
    OnSignOfLife(view, from);
    if (AreQuorums(view, has_answered)) absences_->OnMajority(view.now);
    // The question has made a leader send a heartbeat, which arrives before its next reply.
    if (from != view.self() && MayComeFromLeader(from, reply) && reply.promised > maybe_leading_) {
      maybe_leading_ = reply.promised;
      question_ = {};
      return false;
    }
    if (MustWait(view)) return false;
  }
  is_partial_ = !std::ranges::includes(answered_, Witnesses(view));
  if (is_partial_ && !AreEnough(view, has_answered)) return false;
  question_ = {};
  attempted_ = view.now;
  if (SeesLeader(view)) ++deposed_;
  return true;
}

std::uint64_t Doubt::RoundBeforeRecovery(const Ballot& ballot) const {
  const std::uint64_t shift = is_partial_ ? kRoundsPerRecovery / 2 : 0;
  return ((ballot.round + shift) / kRoundsPerRecovery + 1) * kRoundsPerRecovery - shift - 1;
}

void Doubt::AskForPromises(const ReplicaView& view, Outbox& outbox) {
  const Preparing& campaign = *view.proposer.preparing();
  for (const NodeId node : Witnesses(view))
    if (!campaign.promises.Has(node)) outbox.SendDurably(node, Prepare{campaign.ballot});  // [P0]
}

bool Doubt::HasAllPromises(const ReplicaView& view) {
  const Preparing& campaign = *view.proposer.preparing();
  reported_.clear();
  for (const auto& [slot, reported] : campaign.recovered) {
    const std::optional<Configuration> change = ConfigurationOf(*reported.entry);
    // [V1] The voters of a change that is void may never have a quorum.
    const bool is_void = reported.entry->first_ballot < view.learner.position().last_first_ballot;
    if (!change || is_void) continue;
    for (const MemberInfo& member : change->members)
      if (member.role == MemberRole::kVoter) promoted_[member.node] = slot;
    if (is_limited() && change->IsWellFormed()) reported_[slot] = change->voters();
  }
  const auto has_promised = [&](NodeId node) { return campaign.promises.Has(node); };
  if (IsForPartialRecovery(campaign.ballot)) return AreEnough(view, has_promised);
  return std::ranges::all_of(Witnesses(view), has_promised);
}

bool Doubt::MayRead(const ReplicaView& view) const { return is_limited() || view.IsReadReplica(); }

void Doubt::AskForReadIndex(const ReplicaView& view, Outbox& outbox, NodeId leader) {
  if (!MayRead(view) || read_at_ || view.now < next_read_) return;
  next_read_ = view.now + view.options.election_timeout_max;
  outbox.Send(leader, AskReadIndex{UnleasedReadOf(view.options)});
}

void Doubt::On(const ReplicaView& view, const ReadIndex& answer) {
  if (!read_at_ && answer.read == UnleasedReadOf(view.options)) read_at_ = answer.slot;
}

bool Doubt::IsEndedByRead(const ReplicaView& view) const {
  return read_at_ && view.prefix() >= *read_at_ && MayRead(view);
}

}  // namespace paxos::detail
