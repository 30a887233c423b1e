// A cluster whose members change: which machines are there, who must survive the healing, and what
// the cluster owes then (INV-22).
#include <algorithm>
#include <utility>

#include "sim/members/operator.h"
#include "sim/members/wishes.h"
#include "sim/world/cluster.h"

namespace paxos::sim {

// ---- machines -------------------------------------------------------------------------------

std::vector<NodeId> Cluster::Present() const {
  std::vector<NodeId> nodes;
  nodes.reserve(hosts_.size());
  for (const Host& each : hosts_) {
    if (!each.IsAbsent() && (each.IsUp() || !members().WasRemoved(each.id())))
      nodes.push_back(each.id());
  }
  return nodes;
}

// It is told the members of this moment, as `lockd join` is.
void Cluster::Join(NodeId node, Duration delay) {
  std::vector<MemberInfo> known;
  for (const MemberInfo& member : members().newest().configuration.members)
    known.push_back(SimulatedMember(member.node));
  known.push_back(SimulatedMember(node));
  host(node).Join(std::move(known));
  if (is_healed_) survivors_.push_back(node);
  RestartAfter(host(node), delay);
}

// Datagrams have no hellos: a node that starts hears of those in reach.
void Cluster::OnLinkUp(NodeId node, NodeId peer) {
  const bool is_heard = swarm_.network.style == LinkStyle::kStreams || IsReachable(node, peer);
  const Replica* other = is_heard ? replica(peer) : nullptr;
  host(node).OnLinkUp(peer, host(peer).announced_levels(),
                      other != nullptr ? other->configurations().newest().version : 0);
}

// A split puts any nodes together, since old and new members differ by their ids.
void Cluster::ArrangeForPartitions(const Fault& fault) {
  std::vector<NodeId> nodes = Present();
  Random random(Mix(fault.choice, nodes.size()));
  for (std::size_t i = nodes.size(); i > 1; --i) std::swap(nodes[i - 1], nodes[random.Below(i)]);
  partitions_.Arrange(std::move(nodes));
}

// ---- the healing ----------------------------------------------------------------------------

bool Cluster::KeepsQuorums(const std::function<bool(NodeId)>& lives) const {
  return std::ranges::all_of(operator_->Outlook(),
                             [&](const NodeSet& voters) { return IsTrueOfMost(voters, lives); });
}

bool Cluster::MustStandStill() const {
  return members().newest().number() == 0 && operator_->Outlook().size() == 1;
}

// As few as leave a quorum of every set of voters that may be needed. Half of the nodes that are in
// none of them live as well.
std::vector<NodeId> Cluster::PickSurvivorsOfChanges() const {
  std::vector<NodeId> order = Fit();
  NodeSet alive(order.begin(), order.end());
  const auto lives = [&](NodeId node) { return alive.contains(node); };
  Random random = chance_.Of(Subject::kHeal);
  for (std::size_t i = order.size(); i > 1; --i) std::swap(order[i - 1], order[random.Below(i)]);
  for (const NodeId node : order) {
    if (!members().newest().voters.contains(node) && random.Chance(1, 2)) continue;
    alive.erase(node);
    if (!KeepsQuorums(lives)) alive.insert(node);
  }
  return {alive.begin(), alive.end()};
}

bool Cluster::Survives(NodeId node) const {
  return std::ranges::find(survivors_, node) != survivors_.end();
}

bool Cluster::Repair() {
  if (!HasChanges()) return false;
  operator_->Repair({survivors_.begin(), survivors_.end()});
  to_apply_ = CommandIndex{};
  return true;
}

// It must know a member that lives. A new connection brings the news; without connections, or if it
// was deaf then, it must also have a reason to speak.
bool Cluster::CanBeDismissed(const Host& removed) const {
  const Configurations& known = removed.program()->node().replica().configurations();
  return std::ranges::any_of(survivors_, [&](NodeId node) {
    if (!members().newest().Lists(node)) return false;
    if (swarm_.network.style == LinkStyle::kStreams && removed.id() != straggler_)
      return removed.Dials(node);
    return known.voters().Lists(removed.id()) && known.voters().Lists(node);
  });
}

std::string Cluster::WhyMembersAreNotSettled(NodeId leader) const {
  if (std::string why = operator_->WhyNotDone(); !why.empty()) return why;
  const MemberLog::Version& newest = members().newest();
  if (newest.configuration.from > members().prefix().next()) return "a change is not in force";
  if (!newest.voters.contains(leader)) return "the leader is no voter";
  for (const MemberInfo& member : newest.configuration.members) {
    const std::string name = "node " + ShortText(member.node);
    if (member.role == MemberRole::kLeaving) return name + " is still leaving";
    if (!Survives(member.node)) continue;
    if (member.role == MemberRole::kLearner) return name + " is not promoted";
    if (member.priority > newest.Find(leader)->priority) return name + " is not handed over to";
    const Replica* known = replica(member.node);
    if (known != nullptr && known->configurations().current().version != newest.number())
      return name + " does not know the members";
  }
  for (const NodeId node : newest.removed) {
    if (Survives(node) && IsUp(node) && CanBeDismissed(host(node)))
      return "node " + ShortText(node) + " was removed and does not end";
  }
  return {};
}

}  // namespace paxos::sim
