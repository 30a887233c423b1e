// What a node tells its operator: who leads, how far the log is, how far this node has come,
// and what it waits for.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "paxos/base/named.h"
#include "paxos/compare/comparison.h"
#include "paxos/core/configuration.h"
#include "paxos/time.h"
#include "paxos/types.h"
#include "paxos/verdict.h"

namespace paxos {

enum class NodeRole : std::uint8_t {
  kStarting,   // Node::Start has not returned yet
  kFollower,   // takes what a leader sends; may know none
  kCandidate,  // asks for promises, to lead
  kLeader,     // proposes; whether a quorum still follows, only a read can tell (R1)
  kFailed,     // its disk failed (D2): it takes no part any more
};
bool IsKnown(NodeRole role);
// "starting", "follower", "candidate", "leader", "failed"
std::string ShortText(NodeRole role);

// Another member, as this node sees it.
struct PeerStatus {
  NodeId node{};
  std::string name{};
  MemberRole role = MemberRole::kVoter;
  bool is_connected = false;
  // Only a leader knows these two, and only of a peer that has answered it.
  std::optional<std::uint64_t> lag{};  // chosen slots that the peer lacks
  std::optional<Duration> silent_for{};
  friend bool operator==(const PeerStatus&, const PeerStatus&) = default;
};

struct NodeHealth {
  static constexpr const char* kName = "Health";
  std::string name{};  // of this node as a member; may be empty
  std::vector<PeerStatus> peers{};
  std::uint64_t log_bytes_max = 0;
  // What its disk was given and has not finished, and for how long it has finished nothing of that.
  std::uint64_t disk_batches = 0;
  std::uint64_t disk_bytes = 0;
  Duration disk_wait{};
  // Up to this command, some node's state machine has replied something else than this one's.
  std::optional<CommandIndex> replies_differ_at{};
  // For people: what keeps this node from serving, and what to do. Empty if nothing does.
  // These are the words of NodeStatus::verdict.
  std::string no_progress{};
  friend bool operator==(const NodeHealth&, const NodeHealth&) = default;
};

// [L1] See ReplicaOptions::read_lease.
struct ReadLeaseStatus {
  Duration granted{};       // with each ack; 0: leases are off on this node
  bool is_held = false;     // it leads, and answers reads without a round of heartbeats
  std::uint64_t reads = 0;  // that it has answered so since its start, for followers too
  friend bool operator==(const ReadLeaseStatus&, const ReadLeaseStatus&) = default;
};

// [H1] Chosen entries or a snapshot that this node's disk has lost.
struct DamageStatus {
  std::uint64_t found = 0;  // how often, since the start
  std::string last{};       // what was found last, for people
  bool is_open = false;     // the disk still lacks something
  bool is_fetched = false;  // so does the state: the node does not vote, and asks its peers
  friend bool operator==(const DamageStatus&, const DamageStatus&) = default;
};

// What is chosen and waits for the state machine. A slot counts until all of it is applied.
struct BacklogStatus {
  std::uint64_t commands = 0;
  std::uint64_t bytes = 0;  // ReplicaOptions::backlog_bytes_max bounds them
  Duration wait{};          // of the oldest slot
  friend bool operator==(const BacklogStatus&, const BacklogStatus&) = default;
};

// As of the last turn. StatusToText and StatusToJson (status_fields.h) write all of it. It has no
// `serialize`, so ToText, ToJson and Encode do not compile for it.
struct NodeStatus {
  NodeId node{};
  NodeRole role = NodeRole::kStarting;
  std::optional<NodeId> leader{};  // whom this node believes to lead; nobody once it has failed
  Ballot promised{};               // accepts nothing from lower ones (A1)
  Slot chosen{};                   // every slot up to here is chosen, as far as this node knows
  Slot applied{};                  // the state machine reflects every slot up to here
  PersistSeq durable{};            // the newest batch on its disk
  std::uint64_t log_bytes = 0;     // the chosen entries; ReplicaOptions::log_bytes_max bounds them
  std::string failure{};           // why, with kFailed
  NodeHealth health{};
  ReadLeaseStatus read_lease{};
  DamageStatus damage{};
  StateComparison comparison{};
  BacklogStatus backlog{};
  ServerVerdict verdict{};
  std::uint32_t machine_level = 0;            // in force in the log [U1]
  std::uint32_t supported_machine_level = 0;  // by this node's program

  // ---- A bare Node leaves these to the server around it.
  CommandIndex applied_index{};                // the last command that was applied
  std::optional<Duration> state_age{};         // since a quorum has confirmed its state [R2]
  std::optional<Duration> certificate_left{};  // in whole seconds; none without TLS
  bool is_level_held = false;                  // by an operator [U3]

  // Of a status from another process: the fields that it has not sent, by their names in
  // StatusToJson. They are 0 or empty here, whatever they are there.
  std::set<std::string> unknown{};

  // How full the log is, in percent. At 100, commands are refused.
  [[nodiscard]] std::uint64_t log_percent() const;
  friend bool operator==(const NodeStatus&, const NodeStatus&) = default;
};

// All of it in a few lines, for people.
std::string Describe(const NodeStatus& status);
// "machine level 1 is held, and this program supports 2"
std::string DescribeLevel(const NodeStatus& status);
// The cause of NodeHealth::replies_differ_at, and what to do.
std::string ExplainDifferingReplies(CommandIndex at);

// A read replica is decoded as a learner. service::Client corrects that by the list of members.
template <class Archive>
void serialize(Archive& ar, PeerStatus& p, unsigned /*version*/) {
  ar& Named("node", p.node) & Named("name", p.name);
  detail::SerializeRole(ar, p.role);
  ar& Named("is_connected", p.is_connected) & Named("lag", p.lag) &
      Named("silent_for", p.silent_for);
}
PAXOS_SERIALIZE(NodeHealth, name, peers, log_bytes_max, disk_batches, disk_bytes, disk_wait,
                replies_differ_at, no_progress);

}  // namespace paxos
