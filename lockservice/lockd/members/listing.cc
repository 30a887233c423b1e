#include "lockservice/lockd/members/listing.h"

#include <algorithm>

namespace lockservice {

using paxos::MemberInfo;
using paxos::MemberRole;
using paxos::MembersStatus;
using paxos::MemberStatus;
using paxos::net::Address;

MemberInfo MemberOf(const ClusterNode& node) {
  return {node.id, node.name, ShortText(node.peer), ShortText(node.client), node.priority};
}

std::vector<MemberInfo> MembersOf(const std::vector<ClusterNode>& nodes) {
  std::vector<MemberInfo> members(nodes.size());
  std::ranges::transform(nodes, members.begin(), MemberOf);
  return members;
}

ClusterNode NodeOf(const MemberInfo& member) {
  return {member.name, member.node,
          paxos::net::ParseAddress(member.peer_address).value_or(Address{}),
          paxos::net::ParseAddress(member.client_address).value_or(Address{})};
}

std::vector<ClusterNode> NodesOf(const MembersStatus& members) {
  std::vector<ClusterNode> nodes;
  for (const MemberStatus& status : members.members) {
    const ClusterNode node = NodeOf(status.member);
    if (node.peer.port != 0 && node.client.port != 0) nodes.push_back(node);
  }
  return nodes;
}

const MemberStatus* FindMember(const MembersStatus& members, paxos::NodeId node) {
  for (const MemberStatus& status : members.members) {
    if (status.member.node == node) return &status;
  }
  return nullptr;
}

const MemberStatus* FindMember(const MembersStatus& members, const std::string& word) {
  const MemberStatus* found = nullptr;
  for (const MemberStatus& status : members.members) {
    if (ShortText(status.member.node) == word) return &status;
    if (status.member.name != word) continue;
    if (found == nullptr || status.member.role == MemberRole::kVoter) found = &status;
  }
  return found;
}

std::string NamesOf(const std::vector<MemberInfo>& members) {
  std::vector<std::string> names;
  for (const MemberInfo& member : members) {
    names.push_back(member.name.empty() ? TitleOf(member) : member.name);
    if (member.role != MemberRole::kVoter) names.back() += " (" + ShortText(member.role) + ")";
  }
  std::ranges::sort(names);
  std::string text;
  for (const std::string& name : names) text += (text.empty() ? "" : ", ") + name;
  return text;
}

std::string NamesOf(const MembersStatus& members) {
  std::vector<MemberInfo> all(members.members.size());
  std::ranges::transform(members.members, all.begin(), &MemberStatus::member);
  return NamesOf(all);
}

}  // namespace lockservice
