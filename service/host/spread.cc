#include "service/host/spread.h"

#include <algorithm>
#include <set>
#include <vector>

#include "net/service/survey.h"
#include "paxos/base/random.h"
#include "paxos/codec/crc32c.h"

namespace paxos::service::detail {
namespace {

constexpr Duration kBetweenTriesOfAGroup = std::chrono::seconds{10};
constexpr std::size_t kHandOversAtOnce = 16;

// A host is known by its address for servers.
using HostSet = std::set<std::string>;
// How many more groups a host leads than it should.
using Surplus = std::map<std::string, long>;

const MemberInfo* LeaderOf(const MembersStatus& group) {
  return group.leader ? MemberWithId(group, *group.leader) : nullptr;
}

// Empty: the group is left alone. A voter that is not connected does not count this group.
HostSet VotersOf(const MembersStatus& group) {
  const MemberInfo* const leader = LeaderOf(group);
  if (leader == nullptr || leader->role != MemberRole::kVoter) return {};
  HostSet hosts;
  for (const MemberStatus& each : group.members) {
    if (each.member.role != MemberRole::kVoter) continue;
    const bool is_connected = each.levels || each.member.node == group.node;
    if (!is_connected || each.member.priority != leader->priority) return {};
    hosts.insert(each.member.peer_address);
  }
  return hosts;
}

// Deals the groups to the hosts in turn.
void SubtractShares(const HostSet& hosts, std::size_t groups, Surplus& surplus) {
  std::uint64_t first = 0;
  for (const std::string& host : hosts) first = Mix(first, Crc32c(host));
  const std::vector<std::string> order(hosts.begin(), hosts.end());
  for (std::size_t i = 0; i < groups; ++i)
    --surplus[order[(first % order.size() + i) % order.size()]];
}

const MemberInfo* NeediestVoter(const MembersStatus& group, Surplus& surplus) {
  const MemberInfo* neediest = nullptr;
  long least = 0;
  for (const MemberStatus& each : group.members) {
    if (each.member.role != MemberRole::kVoter || !each.health || !each.health->is_ready) continue;
    if (surplus[each.member.peer_address] >= least) continue;
    least = surplus[each.member.peer_address];
    neediest = &each.member;
  }
  return neediest;
}

}  // namespace

std::map<std::string, NodeId> LeaderSpread::Plan(Instant now,
                                                 const std::map<std::string, MembersStatus>& groups,
                                                 const std::set<std::string>& staying) {
  std::erase_if(tried_,
                [&](const auto& each) { return now - each.second >= kBetweenTriesOfAGroup; });
  std::map<HostSet, std::vector<std::string>> sets;
  for (const auto& [name, group] : groups) sets[VotersOf(group)].push_back(name);
  sets.erase(HostSet{});

  std::map<std::string, NodeId> plan;
  for (const auto& [hosts, names] : sets) {
    Surplus surplus;
    for (const std::string& name : names) ++surplus[LeaderOf(groups.at(name))->peer_address];
    SubtractShares(hosts, names.size(), surplus);
    for (const std::string& name : names) {
      const MembersStatus& group = groups.at(name);
      if (group.leader != group.node || staying.contains(name) || plan.size() == kHandOversAtOnce)
        continue;
      long& own = surplus[LeaderOf(group)->peer_address];
      const MemberInfo* const successor = own > 0 ? NeediestVoter(group, surplus) : nullptr;
      if (successor == nullptr || !tried_.emplace(name, now).second) continue;
      --own;
      ++surplus[successor->peer_address];
      plan[name] = successor->node;
    }
  }
  return plan;
}

}  // namespace paxos::service::detail
