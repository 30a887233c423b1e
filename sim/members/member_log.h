// Who belongs to the cluster at each slot, worked out from the chosen entries alone [M1]. This is
// the specification that the nodes are compared with; it shares only the types with the core.
//
// An entry that holds a configuration counts if it is not void, has the next version, and the one
// before it is in force. Chosen in slot s, it decides the slots from s + alpha on.
#pragma once

#include <algorithm>
#include <cstdint>
#include <set>
#include <vector>

#include "paxos/core/configuration.h"
#include "paxos/types.h"

namespace paxos::sim {

using NodeSet = std::set<NodeId>;

// Whether `holds` for more than half of the voters.
template <class Predicate>
bool IsTrueOfMost(const NodeSet& voters, const Predicate& holds) {
  return static_cast<std::size_t>(std::count_if(voters.begin(), voters.end(), holds)) * 2 >
         voters.size();
}

class MemberLog {
 public:
  struct Version {
    Configuration configuration{};
    Slot chosen_in{};  // 0: the genesis
    NodeSet voters{};
    std::vector<NodeId> removed{};  // by it and those before, the oldest first
    NodeSet read_replicas{};

    [[nodiscard]] std::uint64_t number() const { return configuration.version; }
    [[nodiscard]] bool Lists(NodeId node) const { return Find(node) != nullptr; }
    [[nodiscard]] bool IsReadReplica(NodeId node) const { return read_replicas.contains(node); }
    // Null if there is none.
    [[nodiscard]] const MemberInfo* Find(NodeId node) const;
    [[nodiscard]] const MemberInfo* InRole(MemberRole role) const;
  };

  // Nodes 1..`founders` vote at first.
  MemberLog(std::size_t founders, std::uint64_t alpha);

  // `entry` is chosen in the slot behind prefix(). A change that no leader may propose breaks
  // INV-27.
  void Append(const Entry& entry);

  [[nodiscard]] Slot prefix() const { return prefix_; }
  // The genesis first.
  [[nodiscard]] const std::vector<Version>& versions() const { return versions_; }
  [[nodiscard]] const Version& newest() const { return versions_.back(); }
  // The newest that a node with this prefix knows.
  [[nodiscard]] const Version& KnownAt(Slot prefix) const;
  // Whose voters choose the slot, which is at most alpha beyond prefix().
  [[nodiscard]] const Version& Deciding(Slot slot) const;
  // The newest whose voters can do without those before: a slot is chosen that none of them
  // accepted before it had learned all the earlier ones' slots [P3].
  [[nodiscard]] const Version& SelfReliant() const;
  // What a snapshot with this mark must say.
  [[nodiscard]] SavedMembers SavedAt(Slot mark) const;
  [[nodiscard]] bool WasRemoved(NodeId node) const;

  // How often a change has come to its end: it left nobody who learns or leaves.
  [[nodiscard]] std::uint64_t completed() const { return completed_; }
  // Entries with a configuration that were chosen and do not count.
  [[nodiscard]] std::uint64_t ignored() const { return ignored_; }

 private:
  void Adopt(Configuration configuration);

  std::uint64_t alpha_;
  Slot prefix_;
  Ballot last_first_ballot_;
  std::vector<Version> versions_;
  std::uint64_t completed_ = 0;
  std::uint64_t ignored_ = 0;
};

}  // namespace paxos::sim
