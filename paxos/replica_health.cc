// What a replica tells its operator beyond its role: how its peers and its disk keep up, and what
// keeps it from serving. Nothing here changes anything.
#include <algorithm>

#include "paxos/core/replica.h"

namespace paxos {
namespace {

// The voters other than `self` of which `holds` is false, by name.
template <class Predicate>
std::string VotersFailing(const Configuration& members, NodeId self, const Predicate& holds) {
  std::string titles;
  for (const MemberInfo& member : members.members) {
    if (member.node == self || member.role != MemberRole::kVoter || holds(member.node)) continue;
    titles += (titles.empty() ? "" : ", ") + TitleOf(member);
  }
  return titles;
}

}  // namespace

NodeHealth Replica::health(Instant now) const {
  now = std::max(now, now_);
  NodeHealth health{.log_bytes_max = options_.log_bytes_max,
                    .disk_batches = own_disk_.unfinished_batches(),
                    .disk_bytes = own_disk_.unfinished_bytes(),
                    .disk_wait = own_disk_.WaitedFor(now),
                    .replies_differ_at = reply_checks_.WhereAnyDiffers(),
                    .no_progress = WhyNoProgress(now)};
  for (const MemberInfo& member : KnownMembers().members) {
    if (member.node == options_.self) {
      health.name = member.name;
      continue;
    }
    PeerStatus& peer = health.peers.emplace_back();
    peer = {member.node, member.name, member.role, upgrade_.ToldBy(member.node).has_value()};
    const auto heard = IsLeading() ? followers_.HealthOf(now, member.node) : std::nullopt;
    if (!heard) continue;
    peer.lag = learner_.prefix().value() - std::min(learner_.prefix(), heard->chosen).value();
    peer.silent_for = heard->silent_for;
  }
  return health;
}

std::string Replica::WhyNoProgress(Instant now) const {
  if (is_removed_) return "the cluster has removed this node: end it";
  if (own_disk_.IsStuck(now))
    return "its disk finishes no write: check the disk, or that the storage calls OnDurable";
  if (own_disk_.IsFarBehind()) return "its disk is too slow for the load, and has to catch up";
  if (!everyone().Lists(options_.self) && !leader_hint())
    return "it is no member yet, or is still to hear so: ask the leader to add it";
  if (!introductions_.AreOver(now)) return "it has just started, and waits to meet its peers";
  if (pull_.IsActive()) return "it is far behind, and fetches a snapshot from a peer";
  if (!IsLeading() && catch_up_.IsBehind(learner_.prefix() + options_.alpha))
    return "it is behind, and fetches the log from a peer";
  return IsLeading() ? WhyLeaderIsStuck(now) : WhyNoLeader();
}

std::string Replica::WhyLeaderIsStuck(Instant now) const {
  const auto is_ready = [&](NodeId node) {
    return node == options_.self || followers_.IsReady(now, node);
  };
  if (!voters().HasQuorum(is_ready)) {
    return "it leads, but no majority keeps up. Silent or behind: " +
           VotersFailing(KnownMembers(), options_.self, is_ready);
  }
  if (handover_) return "it hands the lead over";
  if (learner_.log_bytes() < options_.log_bytes_max) return "";
  if (learner_.position().levels.core >= kSnapshotLevel)
    return "the log is full: see why no snapshot is saved, or raise log_bytes_max";
  return "the log is full, and is cut only once all nodes have run together with levels.core = "
         "kCoreLevel";
}

std::string Replica::WhyNoLeader() const {
  if (leader_hint()) return "";
  if (grants_.held_back()) return "there is no leader: an election waits for a read lease to end";
  const auto is_linked = [&](NodeId node) {
    return node == options_.self || upgrade_.ToldBy(node).has_value();
  };
  if (voters().HasQuorum(is_linked)) return "there is no leader: an election is under way";
  return "there is no leader, and it reaches no majority. Start these, or check their addresses: " +
         VotersFailing(KnownMembers(), options_.self, is_linked);
}

}  // namespace paxos
