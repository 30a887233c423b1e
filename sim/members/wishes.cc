#include "sim/members/wishes.h"

#include <iterator>
#include <string>
#include <vector>

#include "sim/world/cluster.h"

namespace paxos::sim {
namespace {

constexpr std::size_t kSimulatedVotersMax = 7;

bool WasEverListed(const MemberLog& members, NodeId node) {
  return members.newest().Lists(node) || members.WasRemoved(node);
}

// One that runs and was not taken is tried again. The last machine is kept for the repairs after
// the healing. Half of the seeds go downwards, since ids break ties between ballots.
std::optional<NodeId> NextJoiner(const Cluster& cluster) {
  const bool goes_down = cluster.chance().KeyOf(Subject::kMembers) % 2 == 0;
  for (std::uint64_t i = 1; i < cluster.swarm().spares; ++i) {
    const NodeId node{goes_down ? cluster.size() - i : cluster.swarm().nodes + i};
    if (!WasEverListed(cluster.members(), node) && cluster.IsFit(node)) return node;
  }
  return std::nullopt;
}

// One whose disk is unfit, the leader, the oldest, or anybody.
NodeId DrawWhoGoes(Cluster& cluster, Random& random) {
  const NodeSet& voters = cluster.members().newest().voters;
  for (const NodeId voter : voters)
    if (!cluster.IsFit(voter) && random.Chance(3, 4)) return voter;
  const Host* leader = cluster.Leader();
  const std::uint64_t who = random.Below(3);
  if (who == 0 && leader != nullptr) return leader->id();
  return who == 1 ? *voters.begin() : DrawFrom(voters, random);
}

MemberChange DrawPriority(const NodeSet& voters, Random& random) {
  UpdateMember update{.node = DrawFrom(voters, random)};
  update.priority = static_cast<std::uint32_t>(random.Below(3));
  return update;
}

// Each seed has a size below which it does not go: a small cluster stays small once no machine is
// left to join.
bool MayShrink(const Cluster& cluster) {
  const std::size_t least = 1 + cluster.chance().KeyOf(Subject::kMembers, 1) % 3;
  const std::size_t voters = cluster.members().newest().voters.size();
  return NextJoiner(cluster) ? voters > least || least == 1 : voters > 3;
}

// A read replica with a priority tempts the leader to hand over to it.
std::optional<MemberChange> DrawWishOfReadReplica(Cluster& cluster, Random& random) {
  const bool has_replicas = cluster.chance().KeyOf(Subject::kMembers, 5) % 2 == 0;
  if (!has_replicas || random.Chance(1, 2)) return std::nullopt;
  const MemberLog::Version& newest = cluster.members().newest();
  if (random.Below(3) >= newest.read_replicas.size()) {
    const std::optional<NodeId> joiner = NextJoiner(cluster);
    if (!joiner) return std::nullopt;
    AddMember add{SimulatedMember(*joiner)};
    add.member.role = MemberRole::kReadReplica;
    add.member.priority = static_cast<std::uint32_t>(random.Below(4));
    return add;
  }
  const NodeId replica = DrawFrom(newest.read_replicas, random);
  if (random.Chance(1, 4)) return RemoveMember{replica};
  AddMember promotion{{.node = replica}};
  if (random.Chance(1, 2) || newest.voters.size() >= kSimulatedVotersMax)
    promotion.member.replaces = DrawWhoGoes(cluster, random);
  return promotion;
}

}  // namespace

MemberInfo SimulatedMember(NodeId node) {
  const std::string name = "n" + std::to_string(node.value());
  return {.node = node, .name = name, .peer_address = name, .client_address = name};
}

MemberChange DrawWish(Cluster& cluster, Random& random) {
  const MemberLog::Version& newest = cluster.members().newest();
  if (const MemberInfo* learner = newest.InRole(MemberRole::kLearner)) {
    const bool is_lost = cluster.host(learner->node).IsAbsent() || !cluster.IsFit(learner->node);
    if (random.Chance(is_lost ? 3 : 1, 4)) return RemoveMember{learner->node};
  }
  if (const auto wish = DrawWishOfReadReplica(cluster, random)) return *wish;
  const std::uint64_t percent = random.Below(100);
  if (percent < 6 && !newest.removed.empty()) {
    const NodeId gone = newest.removed[random.Below(newest.removed.size())];
    if (percent < 2) return RemoveMember{gone};
    return AddMember{SimulatedMember(gone)};
  }
  if (percent < 18) return DrawPriority(newest.voters, random);
  if (percent < 45 && MayShrink(cluster)) return RemoveMember{DrawWhoGoes(cluster, random)};
  const std::optional<NodeId> joiner = NextJoiner(cluster);
  if (!joiner) return DrawPriority(newest.voters, random);
  AddMember add{SimulatedMember(*joiner)};
  if (percent >= 65 || newest.voters.size() >= kSimulatedVotersMax)
    add.member.replaces = DrawWhoGoes(cluster, random);
  if (random.Chance(1, 8)) add.member.priority = 1;
  return add;
}

std::optional<NodeId> UnusedMachine(const Cluster& cluster) {
  for (NodeId node{cluster.size()}; node.value() > cluster.swarm().nodes; node = node.prev())
    if (cluster.host(node).IsAbsent() && !WasEverListed(cluster.members(), node)) return node;
  return std::nullopt;
}

NodeSet VotersAfter(const MemberChange& change, NodeSet voters) {
  if (const auto* add = std::get_if<AddMember>(&change)) {
    if (add->member.role == MemberRole::kReadReplica) return voters;
    voters.erase(add->member.replaces);
    voters.insert(add->member.node);
  }
  const auto* remove = std::get_if<RemoveMember>(&change);
  if (remove != nullptr && voters.size() > 1) voters.erase(remove->node);
  return voters;
}

NodeId DrawFrom(const NodeSet& nodes, Random& random) {
  return *std::next(nodes.begin(), static_cast<std::ptrdiff_t>(random.Below(nodes.size())));
}

}  // namespace paxos::sim
