// A leader makes way for another voter: when asked to, when it is leaving, and for one of a higher
// priority. Liveness only: the successor wins an ordinary campaign.
//
//   leader:    opens no slot ─> all are chosen ─> TakeOver ─────> promises ─> hears the successor
//   successor:                                       └─> Prepare ──┘    └─> leads ──┘
#include <tuple>

#include "paxos/core/replica.h"

namespace paxos {

// Of the other voters that are ready, the one with the highest priority, and then the longest log.
const MemberInfo* Replica::BestSuccessor() const {
  const auto rank = [&](const MemberInfo& member) {
    return std::tuple(member.priority, followers_.HealthOf(now_, member.node)->chosen);
  };
  const MemberInfo* best = nullptr;
  for (const MemberInfo& member : configurations().newest().members) {
    if (member.node == options_.self || !CouldLead(member.node)) continue;
    if (best == nullptr || rank(member) > rank(*best)) best = &member;
  }
  return best;
}

bool Replica::CouldLead(NodeId node) const {
  return voters().Lists(node) && configurations().newest_voters().Lists(node) && IsReady(node);
}

ChangeAnswer Replica::HandOver(Instant now, NodeId to) {
  Advance(now);
  const Configuration members = KnownMembers();
  const auto title = [&](NodeId node) {
    const MemberInfo* member = members.Find(node);
    return TitleOf(member != nullptr ? *member : MemberInfo{.node = node});
  };
  if (handover_) return {ChangeState::kUnderWay, title(handover_->to) + " is taking over"};
  const std::optional<NodeId> leader = IsLeading() ? options_.self : leader_hint();
  const bool is_done = leader && (to == NodeId{} ? !IsLeading() : to == *leader);
  if (is_done) return {ChangeState::kDone, title(*leader) + " leads"};
  if (!IsLeading()) return {ChangeState::kNotLeader, "this node does not lead"};
  if (const auto objection = ObjectToHandover(members, to)) return *objection;
  BeginHandover(to != NodeId{} ? to : BestSuccessor()->node);
  return {ChangeState::kUnderWay, title(handover_->to) + " is taking over"};
}

std::optional<ChangeAnswer> Replica::ObjectToHandover(const Configuration& members,
                                                      NodeId to) const {
  const auto refuse = [](std::string why) {
    return ChangeAnswer{ChangeState::kRefused, std::move(why)};
  };
  if (learner_.position().levels.core < kMembersLevel)  // [U1]
    return refuse("a leader can hand over once all members have run this version together");
  if (now_ < next_handover_)
    return refuse(
        "a handover has just failed: see whether the other voters' disks work, and ask "
        "again in a few seconds");
  const auto not_ready = [&](const std::string& why) {
    return HasHeardAll() ? refuse(why) : ChangeAnswer{ChangeState::kUnderWay, why};
  };
  if (to == NodeId{}) {
    if (BestSuccessor() != nullptr) return std::nullopt;
    if (voters().voters() == std::vector{options_.self}) return refuse("there is no other voter");
    return not_ready("no other voter is ready to lead");
  }
  const MemberInfo* successor = members.Find(to);
  if (successor == nullptr) return refuse("node " + ShortText(to) + " is no member");
  if (successor->role != MemberRole::kVoter) return refuse(TitleOf(*successor) + " does not vote");
  if (!CouldLead(to)) return not_ready(TitleOf(*successor) + " is down or behind");
  for (const MemberInfo& other : members.members) {
    if (other.priority <= successor->priority || !CouldLead(other.node)) continue;
    return refuse(TitleOf(other) + " has a higher priority than " + TitleOf(*successor) +
                  ", and would take the lead back: change the priorities instead");
  }
  return std::nullopt;
}

void Replica::HandOverIfDue() {
  const MemberInfo* best = BestSuccessor();
  if (best == nullptr || handover_ || now_ < next_handover_) return;
  const MemberInfo* self = configurations().newest().Find(options_.self);
  const bool is_preferred =
      best->priority > self->priority && followers_.IsSteady(now_, best->node);
  if (is_preferred || !voters().Lists(options_.self)) BeginHandover(best->node);
}

// Commands wait meanwhile, so one that fails is not tried again at once.
void Replica::BeginHandover(NodeId to) {
  handover_ = Handover{to, now_ + options_.election_timeout_max};
  next_handover_ = now_ + 10 * options_.election_timeout_max;
}

void Replica::TellSuccessor() {
  const Leading& leading = *proposer_.leading();
  if (handover_->is_told || !leading.window.empty()) return;
  handover_->is_told = true;
  Send(handover_->to, TakeOver{leading.ballot, learner_.prefix()});
}

void Replica::On(NodeId from, const TakeOver& message) {
  if (!proposer_.IsIdle() || acceptor_.HasPromisedAbove(message.ballot) || !MayVote()) return;
  YieldTo(message.ballot);
  OnMark(message.ballot, message.chosen_prefix, from);
  if (MayCampaign()) Campaign(now_);
}

void Replica::OnLeaderHeard(NodeId leader) {
  election_.OnLeaderHeard(now_, leader);
  if (leader != options_.self) handover_.reset();
}

}  // namespace paxos
