#include "paxos/node_status.h"

namespace paxos {
namespace {

std::string InMilliseconds(Duration time) {
  return std::to_string(time / std::chrono::milliseconds{1}) + " ms";
}

std::string LineOf(const PeerStatus& peer) {
  std::string line = "peer " + TitleOf({.node = peer.node, .name = peer.name}) + ": " +
                     ShortText(peer.role) + (peer.is_connected ? ", connected" : ", not connected");
  if (peer.lag) line += ", " + std::to_string(*peer.lag) + " slots behind";
  if (peer.silent_for) line += ", heard " + InMilliseconds(*peer.silent_for) + " ago";
  return line + "\n";
}

std::string LeaderOf(const NodeStatus& status) {
  if (!status.leader || *status.leader == status.node) return "";
  for (const PeerStatus& peer : status.health.peers)
    if (peer.node == *status.leader)
      return " of " + TitleOf({.node = peer.node, .name = peer.name});
  return " of node " + ShortText(*status.leader);
}

}  // namespace

bool IsKnown(NodeRole role) { return role <= NodeRole::kFailed; }

std::string ShortText(NodeRole role) {
  switch (role) {
    case NodeRole::kStarting:
      return "starting";
    case NodeRole::kFollower:
      return "follower";
    case NodeRole::kCandidate:
      return "candidate";
    case NodeRole::kLeader:
      return "leader";
    case NodeRole::kFailed:
      return "failed";
  }
  return "unknown";
}

std::uint64_t NodeStatus::log_percent() const {
  return health.log_bytes_max == 0 ? 0 : 100 * log_bytes / health.log_bytes_max;
}

std::string DescribeLevel(const NodeStatus& status) {
  return "machine level " + std::to_string(status.machine_level) +
         (status.is_level_held ? " is held" : " is in force") + ", and this program supports " +
         std::to_string(status.supported_machine_level);
}

std::string Describe(const NodeStatus& status) {
  const NodeHealth& health = status.health;
  std::string text = TitleOf({.node = status.node, .name = health.name}) + ": " +
                     ShortText(status.role) + LeaderOf(status) + "\n";
  text += "log: chosen up to slot " + ShortText(status.chosen) + ", applied up to " +
          ShortText(status.applied) + "; " + std::to_string(status.log_bytes) + " bytes, " +
          std::to_string(status.log_percent()) + " % of its limit\n";
  text += "disk: " + std::to_string(health.disk_batches) + " batches with " +
          std::to_string(health.disk_bytes) + " bytes have waited for " +
          InMilliseconds(health.disk_wait) + "\n";
  if (status.backlog.commands > 0) {
    text += "backlog: " + std::to_string(status.backlog.commands) +
            " commands have waited for up to " + InMilliseconds(status.backlog.wait) + "\n";
  }
  if (const ReadLeaseStatus& lease = status.read_lease; lease.granted > Duration{}) {
    text += "read lease: grants " + InMilliseconds(lease.granted) +
            (lease.is_held ? ", holds one" : ", holds none") + ", has answered " +
            std::to_string(lease.reads) + " reads by lease\n";
  }
  if (status.supported_machine_level > 1 || status.is_level_held)
    text += DescribeLevel(status) + "\n";
  for (const PeerStatus& peer : health.peers) text += LineOf(peer);
  if (health.replies_differ_at) text += ExplainDifferingReplies(*health.replies_differ_at) + "\n";
  if (const std::string line = status.comparison.Complaint(); !line.empty()) text += line + "\n";
  if (health.no_progress.empty()) return text + "verdict: " + Describe(status.verdict) + "\n";
  return text + "verdict: " + ShortText(status.verdict.state) +
         "\nno progress: " + health.no_progress + "\n";
}

std::string ExplainDifferingReplies(CommandIndex at) {
  return "the nodes have given different replies up to command " + ShortText(at) +
         ". Apply must be deterministic: look for a clock, a random number, a file or an unordered "
         "container in it, for state that Snapshot leaves out, and for a new version that changes "
         "a call without a new level. The simulator finds such bugs. "
         "Broken memory can be the cause too";
}

}  // namespace paxos
