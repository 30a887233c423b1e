// Who belongs to a cluster [M1]. The first configuration is the genesis. Each later one is an entry
// of the log: chosen in slot s, it decides who votes from slot s + alpha on.
//
//   added ─> learner ── has caught up ──> voter ── removed or replaced ──> leaving ──> gone
//               └──────────────────────────── removed ───────────────────────────────────┘
//
// A read replica [M2] keeps its role until it is promoted or removed, which takes one entry.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <type_traits>
#include <vector>

#include "paxos/base/named.h"
#include "paxos/core/quorum.h"
#include "paxos/types.h"

namespace paxos {

class BinaryWriter;

enum class MemberRole : std::uint8_t {
  kVoter,
  kLearner,      // gets the log, and becomes a voter when it has caught up
  kLeaving,      // was a voter, and stays until the voters can do without what it knows
  kReadReplica,  // gets the log and serves reads; the voters never wait for it
};
bool IsKnown(MemberRole role);
// "voter", "learner", "leaving", "replica"
std::string ShortText(MemberRole role);

inline constexpr std::size_t kMemberNameBytesMax = 255;
inline constexpr std::size_t kMemberAddressBytesMax = 300;

// The protocol reads no name and no address: they are for transports, clients and people.
struct MemberInfo {
  NodeId node{};
  std::string name{};
  std::string peer_address{};    // where the other members reach it
  std::string client_address{};  // where clients do
  std::uint32_t priority = 0;    // a leader hands over to a healthy voter with a higher one
  MemberRole role = MemberRole::kVoter;
  NodeId replaces{};  // of a learner: the voter that leaves when it is promoted; 0: none
  // An address was changed in the log. Before that, one that a node was started with counts more.
  bool has_moved = false;
  friend bool operator==(const MemberInfo&, const MemberInfo&) = default;
};

// "c (node 77120983)", or "node 77120983" if it has no name.
std::string TitleOf(const MemberInfo& member);

struct Configuration {
  static constexpr const char* kName = "Configuration";
  std::uint64_t version = 0;          // 0 is the genesis; each change adds 1
  Slot from{};                        // the first slot that it decides; 0 in its entry
  std::vector<MemberInfo> members{};  // ascending by node

  [[nodiscard]] const MemberInfo* Find(NodeId node) const;
  [[nodiscard]] MemberInfo* Find(NodeId node);
  // The first member in that role, if any.
  [[nodiscard]] const MemberInfo* FindAny(MemberRole role) const;
  [[nodiscard]] bool IsVoter(NodeId node) const;
  [[nodiscard]] bool IsReadReplica(NodeId node) const;
  // It has a voter, and at most kVotersMax members, in ascending order and none of them node 0.
  [[nodiscard]] bool IsWellFormed() const;
  // Only if it is well formed.
  [[nodiscard]] Membership voters() const;

  friend bool operator==(const Configuration&, const Configuration&) = default;
};

// The one command of an entry that holds a configuration. Replicas take it in, and no state machine
// is given it; it has no index.
Command ConfigurationCommand(const Configuration& configuration);
// The configuration in `entry`, if it is such an entry.
std::optional<Configuration> ConfigurationOf(const Entry& entry);

// What a snapshot must know of the entries that it stands for. Empty until the first change.
struct SavedMembers {
  std::vector<Configuration> configurations{};  // of the next slot; then the one to come, if any
  std::vector<NodeId> removed{};                // the oldest first

  [[nodiscard]] bool IsWellFormed() const;
  friend bool operator==(const SavedMembers&, const SavedMembers&) = default;
};

namespace detail {

// The core level that a program needs for an entry with this configuration [U1].
std::uint32_t LevelFor(const Configuration& configuration);

// Clients up to 0.3 decode no answer with a role that they do not know, so in bytes a read replica
// is a learner. Text and JSON have the true role.
template <class Archive>
void SerializeRole(Archive& ar, MemberRole& role) {
  MemberRole learner = MemberRole::kLearner;
  const bool is_hidden = std::is_same_v<Archive, BinaryWriter> && role == MemberRole::kReadReplica;
  ar& Named("role", is_hidden ? learner : role);
}

}  // namespace detail

// In bytes, a read replica is a learner that replaces itself. Leaders up to 0.3 refuse to add that.
template <class Archive>
void serialize(Archive& ar, MemberInfo& m, unsigned /*version*/) {
  ar& Named("node", m.node) & Named("name", m.name) & Named("peer_address", m.peer_address) &
      Named("client_address", m.client_address) & Named("priority", m.priority);
  detail::SerializeRole(ar, m.role);
  const bool is_marked =
      std::is_same_v<Archive, BinaryWriter> && m.role == MemberRole::kReadReplica;
  ar& Named("replaces", is_marked ? m.node : m.replaces) & Named("has_moved", m.has_moved);
  if constexpr (requires { requires Archive::is_loading::value; }) {
    if (m.role != MemberRole::kLearner || m.replaces != m.node || m.node == NodeId{}) return;
    m.role = MemberRole::kReadReplica;
    m.replaces = NodeId{};
  }
}
PAXOS_SERIALIZE(Configuration, version, from, members);
PAXOS_SERIALIZE(SavedMembers, configurations, removed);

// With what `given` says where the log says nothing, as it does about the founders at first.
Configuration Completed(Configuration configuration, const std::vector<MemberInfo>& given);
// The same; and the addresses in `given` count more than those of the log, unless a member has
// moved.
Configuration AsGiven(Configuration configuration, const std::vector<MemberInfo>& given);

}  // namespace paxos
