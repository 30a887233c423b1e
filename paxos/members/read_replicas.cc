#include "paxos/members/read_replicas.h"

#include <utility>
#include <variant>
#include <vector>

namespace paxos::detail {

bool AddsReadReplica(const MemberChange& change) {
  const auto* add = std::get_if<AddMember>(&change);
  return add != nullptr && add->member.role == MemberRole::kReadReplica;
}

bool IsPromotion(const MemberInfo& wanted) {
  return wanted.role != MemberRole::kReadReplica && wanted.name.empty() &&
         wanted.peer_address.empty() && wanted.client_address.empty();
}

// A process that hangs keeps its connection, and so may one that is too old to be talked to [U1].
bool IsAbsentReadReplica(const ReplicaView& view, const Followers* followers, NodeId node) {
  if (!view.configurations().newest().IsReadReplica(node)) return false;
  if (!view.upgrade.ToldBy(node) || !view.upgrade.MayTalkTo(node)) return true;
  if (followers == nullptr) return false;
  const std::optional<MemberHealth> health = followers->HealthOf(view.now, node);
  const Duration silence =
      health ? health->silent_for : view.now - view.proposer.leading()->since.value_or(view.now);
  return silence > 4 * view.options.election_timeout_max;
}

Membership AwaitedMembers(const ReplicaView& view, const Followers* followers) {
  std::vector<NodeId> nodes = view.everyone().voters();
  std::erase_if(nodes, [&](NodeId node) { return IsAbsentReadReplica(view, followers, node); });
  return Membership(std::move(nodes));
}

}  // namespace paxos::detail
