#include "paxos/core/configuration.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "paxos/codec/archive.h"
#include "paxos/levels.h"

namespace paxos {
namespace {

// Behind the reserved beginning. An entry that raises the log has a level there, which is not 0.
constexpr char kConfigurationTag = '\0';

}  // namespace

bool IsKnown(MemberRole role) { return role <= MemberRole::kReadReplica; }

std::string ShortText(MemberRole role) {
  switch (role) {
    case MemberRole::kVoter:
      return "voter";
    case MemberRole::kLearner:
      return "learner";
    case MemberRole::kLeaving:
      return "leaving";
    case MemberRole::kReadReplica:
      return "replica";
  }
  return "unknown";
}

std::string TitleOf(const MemberInfo& member) {
  const std::string node = "node " + ShortText(member.node);
  return member.name.empty() ? node : member.name + " (" + node + ")";
}

const MemberInfo* Configuration::Find(NodeId node) const {
  const auto found = std::ranges::find(members, node, &MemberInfo::node);
  return found == members.end() ? nullptr : &*found;
}

MemberInfo* Configuration::Find(NodeId node) {
  const auto found = std::ranges::find(members, node, &MemberInfo::node);
  return found == members.end() ? nullptr : &*found;
}

const MemberInfo* Configuration::FindAny(MemberRole role) const {
  const auto found = std::ranges::find(members, role, &MemberInfo::role);
  return found == members.end() ? nullptr : &*found;
}

bool Configuration::IsVoter(NodeId node) const {
  const MemberInfo* member = Find(node);
  return member != nullptr && member->role == MemberRole::kVoter;
}

bool Configuration::IsReadReplica(NodeId node) const {
  const MemberInfo* member = Find(node);
  return member != nullptr && member->role == MemberRole::kReadReplica;
}

bool Configuration::IsWellFormed() const {
  NodeId last{};
  for (const MemberInfo& member : members)
    if (member.node <= std::exchange(last, member.node)) return false;
  return members.size() <= kVotersMax && FindAny(MemberRole::kVoter) != nullptr;
}

Membership Configuration::voters() const {
  std::vector<NodeId> nodes;
  for (const MemberInfo& member : members)
    if (member.role == MemberRole::kVoter) nodes.push_back(member.node);
  return Membership(std::move(nodes));
}

Command ConfigurationCommand(const Configuration& configuration) {
  return ReservedCommand(kConfigurationTag + Encode(configuration));
}

std::optional<Configuration> ConfigurationOf(const Entry& entry) {
  const std::optional<std::string_view> body = ReservedBodyOf(entry);
  if (!body || !body->starts_with(kConfigurationTag)) return std::nullopt;
  auto configuration = Decode<Configuration>(body->substr(1));
  return configuration ? std::optional(*std::move(configuration)) : std::nullopt;
}

std::uint32_t detail::LevelFor(const Configuration& configuration) {
  const bool has_replica = configuration.FindAny(MemberRole::kReadReplica) != nullptr;
  return has_replica ? kReadReplicaLevel : kMembersLevel;
}

bool SavedMembers::IsWellFormed() const {
  return configurations.size() <= 2 &&
         std::ranges::all_of(configurations, &Configuration::IsWellFormed);
}

Configuration Completed(Configuration configuration, const std::vector<MemberInfo>& given) {
  for (const MemberInfo& known : given) {
    MemberInfo* member = configuration.Find(known.node);
    if (member == nullptr) continue;
    if (configuration.version == 0 && member->priority == 0) member->priority = known.priority;
    if (member->name.empty()) member->name = known.name;
    if (member->peer_address.empty()) member->peer_address = known.peer_address;
    if (member->client_address.empty()) member->client_address = known.client_address;
  }
  return configuration;
}

Configuration AsGiven(Configuration configuration, const std::vector<MemberInfo>& given) {
  for (const MemberInfo& known : given) {
    MemberInfo* member = configuration.Find(known.node);
    if (member == nullptr || (member->has_moved && !known.has_moved)) continue;
    if (!known.peer_address.empty()) member->peer_address = known.peer_address;
    if (!known.client_address.empty()) member->client_address = known.client_address;
  }
  return Completed(std::move(configuration), given);
}

}  // namespace paxos
