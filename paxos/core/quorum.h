// Who votes, and what counts as enough. Votes of nodes that the membership does not list count for
// nothing (N1, M1).
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "paxos/codec/archive.h"
#include "paxos/types.h"

namespace paxos {

inline constexpr std::size_t kVotersMax = 63;

// The voters of a slot. Any two majorities share a node, which is what every proof leans on.
class Membership {
 public:
  Membership() = default;
  // Ids in any order; they must be distinct and not 0, and there must be 1..kVotersMax of them. A
  // check fails otherwise.
  explicit Membership(std::vector<NodeId> voters);

  [[nodiscard]] const std::vector<NodeId>& voters() const { return voters_; }  // ascending
  [[nodiscard]] bool Lists(NodeId node) const;
  [[nodiscard]] std::size_t quorum_size() const { return voters_.size() / 2 + 1; }

  // Whether a quorum of the voters agrees: `agrees` is asked for each.
  template <class Agrees>
  [[nodiscard]] bool HasQuorum(const Agrees& agrees) const {
    const auto agreeing = std::count_if(voters_.begin(), voters_.end(), agrees);
    return static_cast<std::size_t>(agreeing) >= quorum_size();
  }

  friend bool operator==(const Membership&, const Membership&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, Membership& m, unsigned /*version*/) {
    ar& Named("voters", m.voters_);
  }

 private:
  std::vector<NodeId> voters_;
};

// Who has voted so far; a repeated vote counts once. Votes are kept by node, so they can be counted
// by any membership: each time only the nodes count that it lists.
class Votes {
 public:
  // False if the membership does not list the node (nothing is counted).
  bool Add(const Membership& membership, NodeId node);
  [[nodiscard]] bool Has(NodeId node) const;
  [[nodiscard]] bool Has(const Membership& membership, NodeId node) const {
    return membership.Lists(node) && Has(node);
  }
  [[nodiscard]] bool IsQuorum(const Membership& membership) const {
    return membership.HasQuorum([this](NodeId voter) { return Has(voter); });
  }
  // All that were added.
  [[nodiscard]] std::size_t Count() const { return nodes_.size(); }

  friend bool operator==(const Votes&, const Votes&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, Votes& v, unsigned /*version*/) {
    ar& Named("nodes", v.nodes_);
  }

 private:
  std::vector<NodeId> nodes_;  // ascending
};

}  // namespace paxos
