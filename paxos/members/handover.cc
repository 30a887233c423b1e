#include "paxos/members/handover.h"

#include <string>
#include <tuple>
#include <utility>
#include <vector>

namespace paxos::detail {
namespace {

bool CouldLead(const ReplicaView& view, const Followers& followers, NodeId node) {
  return view.voters().Lists(node) && view.configurations().newest_voters().Lists(node) &&
         !view.differing.contains(node) &&
         (node == view.self() || followers.IsReady(view.now, node));
}

// Of the other voters that are ready, the one with the highest priority, and then the longest log.
std::optional<MemberInfo> BestSuccessor(const ReplicaView& view, const Followers& followers) {
  const auto rank = [&](const MemberInfo& member) {
    return std::tuple(member.priority, followers.HealthOf(view.now, member.node)->chosen);
  };
  std::optional<MemberInfo> best;
  for (const Configuration known = view.KnownMembers(); const MemberInfo& member : known.members) {
    if (member.node == view.self() || !CouldLead(view, followers, member.node)) continue;
    if (!best || rank(member) > rank(*best)) best = member;
  }
  return best;
}

}  // namespace

void Handover::TellSuccessor(const ReplicaView& view, Outbox& outbox) {
  const Leading& leading = *view.proposer.leading();
  if (is_told_ || !leading.window.empty()) return;
  is_told_ = true;
  outbox.Send(to_, TakeOver{leading.ballot, view.prefix()});
}

std::optional<ChangeAnswer> Handover::Answer(const ReplicaView& view, NodeId to) const {
  const Configuration members = view.KnownMembers();
  const auto title = [&](NodeId node) {
    const MemberInfo* member = members.Find(node);
    return TitleOf(member != nullptr ? *member : MemberInfo{.node = node});
  };
  if (IsUnderWay()) return ChangeAnswer{ChangeState::kUnderWay, title(to_) + " is taking over"};
  const std::optional<NodeId> leader = view.IsLeading() ? view.self() : view.leader_hint();
  const bool is_done = leader && (to == NodeId{} ? !view.IsLeading() : to == *leader);
  if (is_done) return ChangeAnswer{ChangeState::kDone, title(*leader) + " leads"};
  if (!view.IsLeading()) return ChangeAnswer{ChangeState::kNotLeader, "this node does not lead"};
  return std::nullopt;
}

std::optional<ChangeAnswer> Succession::Objection(const ReplicaView& view,
                                                  const Followers& followers, NodeId to) const {
  const auto refuse = [](std::string why, ErrorReason reason = {}) {
    return detail::RefuseChange(std::move(why), reason);
  };
  if (view.level() < kMembersLevel)  // [U1]
    return refuse("a leader can hand over once all members have run this version together",
                  ErrorReason::kOldServers);
  if (view.now < next_handover_)
    return refuse(
        "a handover has just failed: see whether the other voters' disks work, and ask again in a "
        "few seconds",
        ErrorReason::kMembersNotReady);
  const auto not_ready = [&](const std::string& why) {
    return view.HasHeardAll() ? refuse(why, ErrorReason::kMembersNotReady)
                              : ChangeAnswer{ChangeState::kUnderWay, why};
  };
  if (to == NodeId{}) {
    if (BestSuccessor(view, followers)) return std::nullopt;
    if (view.voters().voters() == std::vector{view.self()})
      return refuse("there is no other voter");
    return not_ready("no other voter is ready to lead");
  }
  const Configuration members = view.KnownMembers();
  const MemberInfo* successor = members.Find(to);
  if (successor == nullptr) return refuse("node " + ShortText(to) + " is no member");
  if (successor->role != MemberRole::kVoter)
    return refuse(TitleOf(*successor) + " does not vote", ErrorReason::kMembersNotReady);
  if (view.differing.contains(to))  // [C4] [C5]
    return refuse("the state of " + TitleOf(*successor) + " differs from that of the cluster");
  if (!CouldLead(view, followers, to)) return not_ready(TitleOf(*successor) + " is down or behind");
  for (const MemberInfo& other : members.members) {
    if (other.priority <= successor->priority) continue;
    if (!CouldLead(view, followers, other.node)) continue;
    return refuse(TitleOf(other) + " has a higher priority than " + TitleOf(*successor) +
                  ", and would take the lead back: change the priorities instead");
  }
  return std::nullopt;
}

// Commands wait meanwhile, so an attempt that fails is not repeated at once.
Handover Succession::Begin(const ReplicaView& view, const Followers& followers, NodeId to) {
  next_handover_ = view.now + 10 * view.options.election_timeout_max;
  const auto best = to == NodeId{} ? BestSuccessor(view, followers) : std::nullopt;
  return {best ? best->node : to, view.now + view.options.election_timeout_max};
}

Handover Succession::BeginIfDue(const ReplicaView& view, const Followers& followers) {
  const auto best = BestSuccessor(view, followers);
  if (!best || view.now < next_handover_) return {};
  const Configuration known = view.KnownMembers();
  const MemberInfo* self = known.Find(view.self());
  const bool is_preferred =
      best->priority > self->priority && followers.IsSteady(view.now, best->node);
  if (is_preferred || !view.voters().Lists(view.self())) return Begin(view, followers, best->node);
  return {};
}

}  // namespace paxos::detail
