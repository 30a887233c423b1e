// Short ways to write down members and the answers about them.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "paxos/members/change.h"
#include "tests/paxos/values.h"

namespace paxos::values {

inline MemberInfo Voter(NodeId node) { return {.node = node}; }
inline MemberInfo Leaves(NodeId node) { return {.node = node, .role = MemberRole::kLeaving}; }
inline MemberInfo Learns(NodeId node, NodeId replaces = NodeId{}) {
  return {.node = node, .role = MemberRole::kLearner, .replaces = replaces};
}

inline Configuration Version(std::uint64_t version, std::vector<MemberInfo> members) {
  return {.version = version, .members = std::move(members)};
}

inline AddMember Adding(NodeId node, NodeId replaces = NodeId{}) {
  return {{.node = node, .replaces = replaces}};
}

// "refused: node 9 is no member"
inline std::string Said(const ChangeAnswer& answer) {
  return ShortText(answer.state) + ": " + answer.text;
}

}  // namespace paxos::values
