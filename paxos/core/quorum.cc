#include "paxos/core/quorum.h"

#include <utility>

#include "paxos/check.h"

namespace paxos {

Membership::Membership(std::vector<NodeId> voters) : voters_(std::move(voters)) {
  std::sort(voters_.begin(), voters_.end());
  PAXOS_CHECK("M1", !voters_.empty() && voters_.size() <= kVotersMax, voters_);
  PAXOS_CHECK("M1", voters_.front() != NodeId{}, voters_);
  PAXOS_CHECK("M1", std::adjacent_find(voters_.begin(), voters_.end()) == voters_.end(), voters_);
}

bool Membership::Lists(NodeId node) const {
  return std::binary_search(voters_.begin(), voters_.end(), node);
}

bool Votes::Add(const Membership& membership, NodeId node) {
  if (!membership.Lists(node)) return false;
  const auto place = std::lower_bound(nodes_.begin(), nodes_.end(), node);
  if (place == nodes_.end() || *place != node) nodes_.insert(place, node);
  return true;
}

bool Votes::Has(NodeId node) const {
  return std::binary_search(nodes_.begin(), nodes_.end(), node);
}

}  // namespace paxos
