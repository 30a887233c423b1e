#include "paxos/health.h"

#include <algorithm>
#include <string>

namespace paxos::detail {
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

std::optional<MemberHealth> HeardOf(const Followers* followers, Instant now, NodeId node) {
  return followers != nullptr ? followers->HealthOf(now, node) : std::nullopt;
}

std::string WhyLeaderIsStuck(const ReplicaView& view, const Condition& condition) {
  const auto is_ready = [&](NodeId node) {
    return node == view.self() || condition.followers->IsReady(view.now, node);
  };
  if (!view.voters().HasQuorum(is_ready)) {
    return "it leads, but no majority keeps up. Silent or behind: " +
           VotersFailing(view.KnownMembers(), view.self(), is_ready);
  }
  if (condition.hands_over) return "it hands the lead over";
  if (view.learner.log_bytes() < view.options.log_bytes_max) return "";
  if (view.level() >= kSnapshotLevel)
    return "the log is full: see why no snapshot is saved, or raise log_bytes_max";
  return "the log is full, and is cut only once all nodes have run together with levels.core = "
         "kCoreLevel";
}

std::string WhyNoLeader(const ReplicaView& view, const Condition& condition) {
  if (view.leader_hint()) return "";
  if (condition.waits_for_read_lease)
    return "there is no leader: an election waits for a read lease to end";
  const auto is_linked = [&](NodeId node) {
    return node == view.self() || view.upgrade.ToldBy(node).has_value();
  };
  if (view.voters().HasQuorum(is_linked)) return "there is no leader: an election is under way";
  return "there is no leader, and it reaches no majority. Start these, or check their addresses: " +
         VotersFailing(view.KnownMembers(), view.self(), is_linked);
}

std::string WhyNoProgress(const ReplicaView& view, const Condition& condition) {
  if (condition.is_removed) return "the cluster has removed this node: end it";
  if (condition.is_cut_off_by_fork)
    return "the log has forked, and no majority with the log of this server has a leader";
  if (condition.disk.IsStuck(view.now))
    return "its disk finishes no write: check the disk, or that the storage calls OnDurable";
  if (condition.disk.IsFarBehind()) return "its disk is too slow for the load, and has to catch up";
  if (view.machine.Lags(view.options, view.now))
    return "its state machine is too slow for the load, and has a backlog to apply";
  if (view.learner.IsHealing() && !condition.fetches_snapshot) {
    return "its disk has lost " + detail::WhatIsLost(view.learner) +
           ", which no peer has sent yet. Start the other servers, and see whether one of them "
           "waits for this one. If none has a copy, restore a backup";
  }
  if (condition.is_in_doubt && view.IsReadReplica())
    return "its log ended in a bad record, so it waits for a leader to confirm that it has no vote";
  if (condition.is_in_doubt) {
    const std::string missing = VotersFailing(view.KnownMembers(), view.self(), [&](NodeId node) {
      return view.upgrade.ToldBy(node).has_value();
    });
    return "its log ended in a bad record, so it votes only once all other servers have answered "
           "it. " +
           (missing.empty() ? "If one of them cannot, since its disk has lost a slot"
                            : "Start or remove these: " + missing + ". If neither can be done") +
           ", delete the file `doubt` in this server's directory and restart it, which may lose "
           "the last commands";
  }
  if (!view.everyone().Lists(view.self()) && !view.leader_hint())
    return "it is no member yet, or is still to hear so: ask the leader to add it";
  if (!condition.has_met_peers) return "it has just started, and waits to meet its peers";
  if (condition.fetches_snapshot) return "it is far behind, and fetches a snapshot from a peer";
  if (!view.IsLeading() && condition.fetches_log)
    return "it is behind, and fetches the log from a peer";
  return view.IsLeading() ? WhyLeaderIsStuck(view, condition) : WhyNoLeader(view, condition);
}

}  // namespace

std::string WhatIsLost(const Learner& learner) {
  const bool is_state = learner.loss() == Learner::Loss::kState;
  return (is_state ? "the snapshot of slot " : "slot ") + ShortText(learner.reached().next());
}

NodeHealth HealthOf(const ReplicaView& view, const Condition& condition) {
  NodeHealth health{.log_bytes_max = view.options.log_bytes_max,
                    .disk_batches = condition.disk.unfinished_batches(),
                    .disk_bytes = condition.disk.unfinished_bytes(),
                    .disk_wait = condition.disk.WaitedFor(view.now),
                    .replies_differ_at = condition.replies_differ_at,
                    .no_progress = WhyNoProgress(view, condition)};
  for (const MemberInfo& member : view.KnownMembers().members) {
    if (member.node == view.self()) {
      health.name = member.name;
      continue;
    }
    PeerStatus& peer = health.peers.emplace_back();
    peer = {member.node, member.name, member.role, view.upgrade.ToldBy(member.node).has_value()};
    const auto heard = HeardOf(condition.followers, view.now, member.node);
    if (!heard) continue;
    peer.lag = view.prefix().value() - std::min(view.prefix(), heard->chosen).value();
    peer.silent_for = heard->silent_for;
  }
  return health;
}

MembersStatus MembersOf(const ReplicaView& view, const Followers* followers) {
  MembersStatus status{.node = view.self(),
                       .leader = view.IsLeading() ? view.self() : view.leader_hint(),
                       .chosen = view.prefix(),
                       .levels = view.learner.position().levels,
                       .version = view.configurations().newest().version,
                       .is_in_force = !view.configurations().IsChanging(),
                       .alpha = view.options.alpha,
                       .founders = view.options.membership.voters()};
  for (const MemberInfo& member : view.KnownMembers().members) {
    status.members.push_back(
        {member, HeardOf(followers, view.now, member.node), view.upgrade.ToldBy(member.node)});
  }
  return status;
}

}  // namespace paxos::detail
