#include "paxos/members/plan.h"

#include <algorithm>
#include <string>
#include <utility>

#include "paxos/members/read_replicas.h"

namespace paxos {
namespace {

Plan Achieved(std::string text) { return {{ChangeState::kDone, std::move(text)}}; }
Plan UnderWay(std::string text) { return {{ChangeState::kUnderWay, std::move(text)}}; }
Plan Decline(std::string text, ErrorReason reason = {}) {
  return {detail::RefuseChange(std::move(text), reason)};
}

Plan ProposeNext(Configuration next, std::string text) {
  ++next.version;
  next.from = Slot{};
  return {{ChangeState::kUnderWay, std::move(text)}, std::move(next)};
}

Plan NoMember(NodeId node) { return Decline("node " + ShortText(node) + " is no member"); }

bool IsInForce(const Situation& now) {
  return now.latest.version == now.configurations.current().version;
}

// What the change that is under way waits for; none if there is no such change.
std::optional<std::string> WaitsFor(const Situation& now) {
  if (const MemberInfo* learner = now.latest.FindAny(MemberRole::kLearner)) {
    if (!now.is_ready(learner->node)) return TitleOf(*learner) + " has not caught up yet";
    return TitleOf(*learner) + " has caught up, and is about to vote";
  }
  if (const MemberInfo* leaving = now.latest.FindAny(MemberRole::kLeaving))
    return TitleOf(*leaving) + " is leaving";
  if (!IsInForce(now)) return "version " + std::to_string(now.latest.version) + " is taking effect";
  return std::nullopt;
}

Plan RefuseAsBusy(const Situation& now) {
  const bool can_be_undone = now.latest.FindAny(MemberRole::kLearner) != nullptr;
  return Decline("an earlier change is under way: " + WaitsFor(now).value_or("") +
                     (can_be_undone ? ". Wait for it, or remove that learner" : ". Wait for it"),
                 ErrorReason::kEarlierChange);
}

// Why `member` cannot have this name and these addresses. The log may have outdated addresses of
// the others: going by those, two members that have swapped theirs could never say so.
std::optional<std::string> Objection(const MemberInfo& member, const Situation& now) {
  const Configuration others = AsGiven(now.latest, now.given);
  if (member.name.size() > kMemberNameBytesMax)
    return "a name has at most " + std::to_string(kMemberNameBytesMax) + " bytes";
  if (std::max(member.peer_address.size(), member.client_address.size()) > kMemberAddressBytesMax)
    return "an address has at most " + std::to_string(kMemberAddressBytesMax) + " bytes";
  for (const MemberInfo& other : others.members) {
    if (other.node == member.node || other.node == member.replaces) continue;
    if (other.replaces == member.node) continue;
    if (!member.name.empty() && member.name == other.name)
      return TitleOf(other) + " has that name: choose another one, or replace that member";
    for (const std::string& address : {member.peer_address, member.client_address}) {
      const bool is_taken = address == other.peer_address || address == other.client_address;
      if (is_taken && !address.empty())
        return TitleOf(other) + " has the address " + address +
               ": choose another one, or replace that member";
    }
  }
  return std::nullopt;
}

std::string NotReady(const Configuration& configuration, const Situation& now) {
  std::string titles;
  for (const MemberInfo& member : configuration.members) {
    if (member.role != MemberRole::kVoter || now.is_ready(member.node)) continue;
    titles += (titles.empty() ? "" : ", ") + TitleOf(member);
  }
  return titles;
}

// One entry swaps the two, so that a replacement never has a voter more or less.
std::optional<Configuration> Promote(const MemberInfo& learner, const Situation& now) {
  Configuration next = now.latest;
  if (MemberInfo* old = next.Find(learner.replaces)) old->role = MemberRole::kLeaving;
  MemberInfo& promoted = *next.Find(learner.node);
  promoted.role = MemberRole::kVoter;
  promoted.replaces = NodeId{};
  if (!now.is_ready(learner.node) || !next.voters().HasQuorum(now.is_ready)) return std::nullopt;
  return ProposeNext(std::move(next), {}).next;
}

std::optional<Plan> RefuseToReplace(NodeId old, const Situation& now) {
  if (old == NodeId{} || now.latest.IsVoter(old)) return std::nullopt;
  if (!now.latest.IsReadReplica(old)) return NoMember(old);
  return Decline(TitleOf(*now.latest.Find(old)) +
                 " is a read replica, and has no vote to pass on: remove it, and add another");
}

// [M2] It does not become a learner first, which would hold up other changes if it died.
Plan PlanPromotion(MemberInfo replica, NodeId replaces, const Situation& now) {
  if (WaitsFor(now)) return RefuseAsBusy(now);
  if (const auto refusal = RefuseToReplace(replaces, now)) return *refusal;
  replica.replaces = replaces;
  const std::string title = TitleOf(replica);
  if (auto next = Promote(replica, now))
    return {{ChangeState::kUnderWay, title + " is being promoted"}, std::move(next)};
  if (!now.has_heard_all) return UnderWay("the leader waits to hear from the other members");
  if (!now.is_ready(replica.node))
    return Decline(title + " is down or behind", ErrorReason::kMembersNotReady);
  return Decline("with " + title +
                     " as a voter the cluster would lose its quorum. Down or behind: " +
                     NotReady(now.latest, now),
                 ErrorReason::kMembersNotReady);
}

Plan FollowReadReplica(const MemberInfo& wanted, const MemberInfo& listed, const Situation& now) {
  if (detail::IsPromotion(wanted)) return PlanPromotion(listed, wanted.replaces, now);
  if (wanted.role != MemberRole::kReadReplica)
    return Decline(TitleOf(listed) + " is a read replica: promote it to give it a vote");
  if (now.configurations.current().IsReadReplica(listed.node) && now.is_ready(listed.node))
    return Achieved(TitleOf(listed) + " is a read replica");
  return UnderWay(TitleOf(listed) + " has not caught up yet");
}

// It was asked for before, or the node is a member for another reason.
Plan FollowAdding(const MemberInfo& wanted, const MemberInfo& listed, const Situation& now) {
  const Configuration& current = now.configurations.current();
  if (listed.role == MemberRole::kLeaving) return Decline(TitleOf(listed) + " is being removed");
  if (listed.role == MemberRole::kReadReplica) return FollowReadReplica(wanted, listed, now);
  const bool differs =
      wanted.peer_address != listed.peer_address || wanted.client_address != listed.client_address;
  if (listed.role == MemberRole::kLearner && differs && !listed.has_moved)
    return Decline(TitleOf(listed) + " was added with other addresses: update that member instead");
  if (current.IsVoter(wanted.node) && current.Find(wanted.replaces) == nullptr) {
    if (now.is_settled) return Achieved(TitleOf(listed) + " votes");
    Plan plan = UnderWay("the voters are storing that " + TitleOf(listed) + " votes");
    plan.needs_slots = now.latest.FindAny(MemberRole::kLearner) != nullptr;
    return plan;
  }
  if (now.latest.IsVoter(wanted.replaces) && listed.replaces != wanted.replaces)
    return Decline(TitleOf(listed) + " is a member already: a replacement needs a new disk");
  const std::optional<std::string> wait = WaitsFor(now);
  return wait ? UnderWay(*wait) : Achieved(TitleOf(listed) + " votes");
}

Plan PlanFor(const AddMember& add, const Situation& now) {
  MemberInfo member = add.member;
  const bool is_replica = member.role == MemberRole::kReadReplica;
  if (is_replica) member.replaces = NodeId{};
  if (member.node == NodeId{}) return Decline("a member needs a node id (not 0)");
  if (now.configurations.WasRemoved(member.node))  // [N1]
    return Decline(TitleOf(member) + " was removed, and an id never comes back: make a new disk");
  if (const MemberInfo* listed = now.latest.Find(member.node))
    return FollowAdding(member, *listed, now);
  if (WaitsFor(now)) return RefuseAsBusy(now);
  if (const auto refusal = RefuseToReplace(member.replaces, now)) return *refusal;
  if (now.latest.members.size() == kVotersMax)
    return Decline("a cluster has at most " + std::to_string(kVotersMax) + " members");
  if (const auto objection = Objection(member, now)) return Decline(*objection);
  if (!is_replica) member.role = MemberRole::kLearner;
  member.has_moved = false;
  Configuration next = now.latest;
  next.members.insert(std::ranges::upper_bound(next.members, member.node, {}, &MemberInfo::node),
                      member);
  return ProposeNext(std::move(next), TitleOf(member) + " is being added as a " +
                                          (is_replica ? "read replica" : "learner"));
}

Configuration Without(Configuration configuration, NodeId node) {
  std::erase_if(configuration.members, [&](const auto& member) { return member.node == node; });
  return configuration;
}

Plan PlanRemovalOfVoter(const MemberInfo& voter, const Situation& now) {
  if (WaitsFor(now)) return RefuseAsBusy(now);
  Configuration next = now.latest;
  next.Find(voter.node)->role = MemberRole::kLeaving;
  if (!next.IsWellFormed()) return Decline(TitleOf(voter) + " is the last voter");
  if (next.voters().HasQuorum(now.is_ready))
    return ProposeNext(std::move(next), TitleOf(voter) + " is leaving");
  if (!now.has_heard_all) return UnderWay("the leader waits to hear from the other voters");
  return Decline("without " + TitleOf(voter) +
                     " the cluster would lose its quorum. Down or behind: " + NotReady(next, now) +
                     ". Bring that back, or remove or replace it first",
                 ErrorReason::kMembersNotReady);
}

Plan PlanFor(const RemoveMember& remove, const Situation& now) {
  const MemberInfo* listed = now.latest.Find(remove.node);
  if (listed == nullptr) {
    if (const MemberInfo* still = now.configurations.current().Find(remove.node))
      return UnderWay(TitleOf(*still) + " is leaving");
    if (!now.configurations.WasRemoved(remove.node)) return NoMember(remove.node);
    return Achieved("node " + ShortText(remove.node) + " is removed");
  }
  if (listed->role == MemberRole::kVoter) return PlanRemovalOfVoter(*listed, now);
  if (listed->role == MemberRole::kLeaving) return UnderWay(TitleOf(*listed) + " is leaving");
  if (!IsInForce(now)) return UnderWay("the change that added " + TitleOf(*listed) + " ends first");
  return ProposeNext(Without(now.latest, remove.node), TitleOf(*listed) + " is leaving");
}

Plan PlanFor(const UpdateMember& update, const Situation& now) {
  Configuration next = now.latest;
  MemberInfo* member = next.Find(update.node);
  if (member == nullptr) return NoMember(update.node);
  if (update.peer_address == "" || update.client_address == "")
    return Decline("an address cannot be empty");
  member->peer_address = update.peer_address.value_or(member->peer_address);
  member->client_address = update.client_address.value_or(member->client_address);
  member->priority = update.priority.value_or(member->priority);
  const bool moves = update.peer_address || update.client_address;
  if (moves) member->has_moved = true;
  const std::string title = TitleOf(*member);
  if (next == now.latest)
    return IsInForce(now) ? Achieved(title + " is updated") : UnderWay(title + " is being updated");
  if (!IsInForce(now)) return RefuseAsBusy(now);
  if (const auto objection = moves ? Objection(*member, now) : std::nullopt)
    return Decline(*objection);
  return ProposeNext(std::move(next), title + " is being updated");
}

}  // namespace

Plan PlanChange(const MemberChange& change, const Situation& situation) {
  return std::visit([&](const auto& request) { return PlanFor(request, situation); }, change);
}

std::optional<Configuration> PlanStep(const Situation& situation, NodeId leader, Slot slot) {
  if (!IsInForce(situation)) return std::nullopt;
  if (const MemberInfo* learner = situation.latest.FindAny(MemberRole::kLearner))
    return Promote(*learner, situation);
  const MemberInfo* leaving = situation.latest.FindAny(MemberRole::kLeaving);
  if (leaving == nullptr || leaving->node == leader) return std::nullopt;
  if (slot < situation.configurations.FirstSlotToDropIn()) return std::nullopt;  // [M1]
  return ProposeNext(Without(situation.latest, leaving->node), {}).next;
}

NodeId WhoGoes(const MemberChange& change) {
  if (const auto* add = std::get_if<AddMember>(&change)) return add->member.replaces;
  if (const auto* remove = std::get_if<RemoveMember>(&change)) return remove->node;
  return NodeId{};
}

}  // namespace paxos
