#include "paxos/status/health.h"

#include <algorithm>
#include <string>
#include <utility>

namespace paxos::detail {
namespace {

using Cause = VerdictCause;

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

std::string TitlesOfNodes(const ReplicaView& view, const std::vector<NodeId>& nodes) {
  const Configuration members = view.KnownMembers();
  std::string titles;
  for (const NodeId node : nodes) {
    const MemberInfo* member = members.Find(node);
    titles +=
        (titles.empty() ? "" : ", ") + TitleOf(member != nullptr ? *member : MemberInfo{node});
  }
  return titles;
}

// A second trouble leaves the state and the readiness as they are.
void AddTrouble(ServerVerdict& verdict, const ServerVerdict& more) {
  if (!more.reason.empty())
    verdict.reason += (verdict.reason.empty() ? "" : ". Also, ") + more.reason;
  if (!more.next_step.empty())
    verdict.next_step += (verdict.next_step.empty() ? "" : ". ") + more.next_step;
  verdict.causes.insert(more.causes.begin(), more.causes.end());
}

void AddTrouble(ServerVerdict& verdict, Cause cause, const std::string& reason,
                const std::string& next_step) {
  AddTrouble(verdict, VerdictFor(verdict.state, cause, reason, next_step));
}

// ---- what a running server and a stopped one have in common

constexpr const char* kNotedFork =
    "the log has forked: this server has met a member with other entries";

// `awaited` may be empty, if it is not known.
ServerVerdict DoubtVerdict(const std::string& awaited) {
  return VerdictFor(
      ServerState::kInDoubt, Cause::kDoubt,
      "its log ended in a bad record, so it votes only once all other servers have answered it",
      (awaited.empty() ? "Start all servers that are down, and give it a minute"
                       : "Start or remove these: " + awaited) +
          ". A server that runs cannot answer while its disk hangs or has lost a slot. If "
          "nothing else can be done, stop this server, delete the file `doubt` in its "
          "directory and start it, which may lose the last commands");
}

constexpr const char* kLiftingOfMark =
    "stop this server, delete the file `differs` in its directory and start it";

ServerVerdict DifferenceVerdict() {
  return VerdictFor(
      ServerState::kDiffering, Cause::kDifference,
      "its replies or its state differ from those of the cluster, so it votes, but neither leads "
      "nor answers, and gives no snapshot or backup",
      std::string("Fix the cause, and replace this server. In a Service, `quoratectl keep` gives "
                  "one server's state to all. If you know that only the bytes of equal states "
                  "differ, ") +
          kLiftingOfMark);
}

// ---- a running server

ServerVerdict LeaderVerdict(const ReplicaView& view, const Condition& condition) {
  const auto is_ready = [&](NodeId node) {
    return node == view.self() || condition.followers->IsReady(view.now, node);
  };
  if (!view.voters().HasQuorum(is_ready)) {
    return VerdictFor(ServerState::kWaiting, Cause::kNoMajority,
                      "it leads, but no majority keeps up. Silent or behind: " +
                          VotersFailing(view.KnownMembers(), view.self(), is_ready));
  }
  if (condition.hands_over)
    return VerdictFor(ServerState::kWaiting, Cause::kHandover, "it hands the lead over");
  if (view.learner.log_bytes() < view.options.log_bytes_max) return {ServerState::kServing};
  return VerdictFor(
      ServerState::kOutOfSpace, Cause::kLogFull, "the log is full",
      view.level() >= kSnapshotLevel
          ? "See why no snapshot is saved, or raise log_bytes_max"
          : "It is cut only once all nodes have run together with levels.core = kCoreLevel");
}

ServerVerdict FollowerVerdict(const ReplicaView& view, const Condition& condition) {
  if (view.leader_hint()) return {ServerState::kServing};
  if (condition.follows_in_doubt) {
    return VerdictFor(ServerState::kCatchingUp, Cause::kBehind,
                      "it did not stop cleanly, so it catches up with the leader before it votes");
  }
  if (condition.waits_for_read_lease)
    return VerdictFor(ServerState::kWaiting, Cause::kNoLeader,
                      "there is no leader: an election waits for a read lease to end");
  const auto is_linked = [&](NodeId node) {
    return node == view.self() || view.upgrade.ToldBy(node).has_value();
  };
  if (!view.voters().HasQuorum(is_linked)) {
    return VerdictFor(ServerState::kWaiting, Cause::kNoMajority,
                      "there is no leader, and it reaches no majority",
                      "Start these, or check their addresses: " +
                          VotersFailing(view.KnownMembers(), view.self(), is_linked));
  }
  if (!condition.was_interrupted || condition.doubt_awaits.empty()) {
    const std::string unlinked = VotersFailing(view.KnownMembers(), view.self(), is_linked);
    return VerdictFor(
        ServerState::kWaiting, Cause::kNoLeader,
        "there is no leader: an election is under way" +
            (unlinked.empty()
                 ? ""
                 : ", or the leader is one that this server does not reach: " + unlinked));
  }
  return VerdictFor(
      ServerState::kWaiting, Cause::kNoLeader,
      "there is no leader: it did not stop cleanly, so it waits some seconds for these "
      "before it votes: " +
          TitlesOfNodes(view, condition.doubt_awaits));
}

// The troubles of this server alone, which its clients escape by going to another.
std::optional<ServerVerdict> OwnTrouble(const ReplicaView& view, const Condition& condition) {
  using enum ServerState;
  if (condition.is_cut_off_by_fork) {
    return VerdictFor(
        kForked, Cause::kFork,
        "the log has forked, and no majority with the log of this server has a leader",
        kRepairOfFork);
  }
  if (condition.disk.IsStuck(view.now)) {
    return VerdictFor(kWaiting, Cause::kSlowDisk, "its disk finishes no write",
                      "Check the disk, or that the storage calls OnDurable");
  }
  if (view.learner.IsHealing()) {
    const std::string loss = "its disk has lost " + detail::WhatIsLost(view.learner);
    if (condition.fetches_snapshot)
      return VerdictFor(kHealing, Cause::kDamage, loss + ", so it fetches a snapshot from a peer");
    return VerdictFor(kHealing, Cause::kDamage, loss + ", which no peer has sent yet",
                      "Start the other servers, and see whether one of them waits for this "
                      "one. If none has a copy, restore a backup");
  }
  if (condition.is_in_doubt && view.IsReadReplica()) {
    return VerdictFor(
        kInDoubt, Cause::kDoubt,
        "its log ended in a bad record, so it waits for a leader to confirm that it has no vote");
  }
  if (condition.is_in_doubt) return DoubtVerdict(TitlesOfNodes(view, condition.doubt_awaits));
  const MemberInfo* self = view.configurations().newest().Find(view.self());
  const bool is_listed = view.everyone().Lists(view.self());
  if (self == nullptr && !is_listed && !view.leader_hint()) {
    return VerdictFor(kWaiting, Cause::kJoining, "it is no member yet, or is still to hear so",
                      "Ask the leader to add it");
  }
  if (view.learner.AwaitsKeptState()) {
    return VerdictFor(kCatchingUp, Cause::kBehind,
                      "an operator has picked another server's state, so it fetches a snapshot",
                      "If no server has that state any more, pick one again");
  }
  if (condition.fetches_snapshot)
    return VerdictFor(kCatchingUp, Cause::kBehind,
                      "it is far behind, and fetches a snapshot from a peer");
  if (!view.IsLeading() && !view.leader_hint()) return std::nullopt;  // that matters more
  if (self == nullptr ? is_listed : self->role == MemberRole::kLeaving)
    return VerdictFor(kWaiting, Cause::kLeaving, "it is leaving the cluster");
  if (self == nullptr || self->role == MemberRole::kLearner)
    return VerdictFor(kCatchingUp, Cause::kJoining,
                      "it is joining the cluster, and has not caught up yet");
  return std::nullopt;
}

// These can meet all servers at once. If they ended readiness, overload would become an outage, and
// renewals would not reach a full log.
ServerVerdict SharedTrouble(const ReplicaView& view, const Condition& condition) {
  using enum ServerState;
  if (condition.disk.IsFarBehind())
    return VerdictFor(kCatchingUp, Cause::kSlowDisk,
                      "its disk is too slow for the load, and has to catch up");
  if (view.machine.IsHeldUp(view.options, view.now))
    return VerdictFor(kCatchingUp, Cause::kSlowMachine,
                      "its state machine is too slow for the load, and has a backlog to apply");
  if (!condition.has_met_peers)
    return VerdictFor(kWaiting, Cause::kStarting,
                      "it has just started, and waits to meet its peers");
  // The age of its state ends readiness, if this lasts.
  if (!view.IsLeading() && condition.fetches_log)
    return VerdictFor(kCatchingUp, Cause::kBehind, "it is behind, and fetches the log from a peer");
  return view.IsLeading() ? LeaderVerdict(view, condition) : FollowerVerdict(view, condition);
}

bool IsPassing(ServerState state) {
  return state == ServerState::kServing || state == ServerState::kWaiting ||
         state == ServerState::kCatchingUp;
}

// [C4] [C5]
void AddDifference(ServerVerdict& verdict, const Condition& condition) {
  ServerVerdict other = DifferenceVerdict();
  if (condition.is_last_source) {
    other.reason += ". It is the last source: a peer needs a snapshot that no other server gives";
    other.next_step = std::string(
                          "Start a server that has the cluster's state. If none is left, "
                          "accept this state: ") +
                      kLiftingOfMark;
  }
  if (IsPassing(verdict.state)) std::swap(verdict, other);
  AddTrouble(verdict, other);
  verdict.is_ready = false;
}

// What needs an operator, though it keeps this server from nothing.
void AddWarnings(ServerVerdict& verdict, const ReplicaView& view, const Condition& condition) {
  const StateComparison& comparison = condition.comparison;
  if (comparison.Has(Likeness::kForked) && !condition.is_cut_off_by_fork)
    AddTrouble(verdict, Cause::kFork, WhoHasForked(comparison), kRepairOfFork);
  const auto own = std::ranges::find(comparison.members, view.self(), &ComparedMember::node);
  if (own != comparison.members.end() && own->likeness == Likeness::kDiffers &&
      !condition.differs) {
    AddTrouble(verdict, Cause::kDifference,
               "its state differed in a comparison that no majority of all voters decided",
               "Verify again with all servers up");
  }
  if (condition.replies_differ_at)
    AddTrouble(verdict, Cause::kDifference, ExplainDifferingReplies(*condition.replies_differ_at),
               "");
  if (condition.strangers.empty()) return;
  AddTrouble(
      verdict, Cause::kStrangers,
      "it ignores servers of another cluster of the same name, which speak as: " +
          TitlesOfNodes(view, condition.strangers),
      "Stop those servers, or correct the addresses that either cluster has for its members");
}

ServerVerdict VerdictOfReplica(const ReplicaView& view, const Condition& condition) {
  if (condition.is_removed) return VerdictOfRemoval();
  const std::optional<ServerVerdict> own = OwnTrouble(view, condition);
  ServerVerdict verdict = own ? *own : SharedTrouble(view, condition);
  verdict.is_ready = !own && (view.IsLeading() || view.leader_hint());
  if (condition.differs) AddDifference(verdict, condition);
  if (condition.damage.is_open && !view.learner.IsHealing()) {
    if (verdict.state == ServerState::kServing) verdict.state = ServerState::kHealing;
    AddTrouble(verdict, Cause::kDamage, "its disk is damaged, and is written anew from memory",
               "Let it run until that is done, and then check the disk");
  }
  AddWarnings(verdict, view, condition);
  return verdict;
}

NodeHealth HealthOfParts(const ReplicaView& view, const Condition& condition) {
  NodeHealth health{.log_bytes_max = view.options.log_bytes_max,
                    .disk_batches = condition.disk.unfinished_batches(),
                    .disk_bytes = condition.disk.unfinished_bytes(),
                    .disk_wait = condition.disk.WaitedFor(view.now),
                    .replies_differ_at = condition.replies_differ_at};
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

}  // namespace

std::string WhatIsLost(const Learner& learner) {
  const bool is_state = learner.loss() == Learner::Loss::kState;
  return (is_state ? "the snapshot of slot " : "slot ") + ShortText(learner.reached().next());
}

NodeStatus Diagnose(const ReplicaView& view, Condition condition) {
  NodeStatus status{.health = HealthOfParts(view, condition)};
  SetVerdict(status, VerdictOfReplica(view, condition));
  status.damage = std::move(condition.damage);
  status.comparison = std::move(condition.comparison);
  return status;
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

void SetVerdict(NodeStatus& status, ServerVerdict verdict) {
  using enum ServerState;
  const bool goes_on = verdict.is_ready && (verdict.state == kServing || verdict.state == kHealing);
  status.health.no_progress = goes_on ? "" : ReasonAndStep(verdict);
  status.verdict = std::move(verdict);
}

ServerVerdict VerdictOfEnd(const Status& why) {
  if (why.ok()) return VerdictFor(ServerState::kStopped, Cause::kStopped, "it was stopped");
  if (why.reason() == ErrorReason::kDiskFull) {
    return VerdictFor(
        ServerState::kOutOfSpace, Cause::kDiskFull, why.message(),
        "Make room on its disk, but delete nothing in its directory. Then start the server");
  }
  return VerdictFor(ServerState::kFailed, Cause::kFailure, why.message(),
                    why.code() == ErrorCode::kDamaged
                        ? "Replace this server, or restore a backup if no majority is well"
                        : "Remove the cause, and start the server");
}

ServerVerdict VerdictOfRemoval() {
  return VerdictFor(ServerState::kRemoved, Cause::kRemoved, "the cluster has removed this server",
                    "End it for good. Its machine can join again as a new member");
}

ServerVerdict VerdictOfReplay() {
  return VerdictFor(ServerState::kCatchingUp, Cause::kStarting, "it has not replayed its log yet");
}

void AddWait(NodeStatus& status, const std::string& reason, VerdictCause cause) {
  if (reason.empty()) return;
  ServerVerdict first = status.verdict;
  ServerVerdict second = VerdictFor(ServerState::kWaiting, cause, reason);
  // The wait comes first, since it is the cause of the node's passing troubles.
  if (IsPassing(first.state)) std::swap(first, second);
  // A founder that waits has no link to any peer, so the node's advice would name running ones.
  const bool lacks_only_links = second.causes.size() == 1 && second.Has(Cause::kNoMajority);
  if (cause == Cause::kFounding && lacks_only_links) second.next_step.clear();
  AddTrouble(first, second);
  first.is_ready = false;
  first.causes.erase(Cause::kOnlyBarred);
  SetVerdict(status, std::move(first));
}

void AddBarrier(NodeStatus& status, VerdictCause cause, const std::string& reason,
                const std::string& next_step) {
  ServerVerdict& verdict = status.verdict;
  if (verdict.state == ServerState::kServing) verdict.state = ServerState::kWaiting;
  if (std::exchange(verdict.is_ready, false)) verdict.causes.insert(Cause::kOnlyBarred);
  AddWarning(status, cause, reason, next_step);
}

void AddFullPort(NodeStatus& status, const Status& room) {
  if (room.ok()) return;
  AddBarrier(status, Cause::kNoRoom, "it refuses new clients: " + room.message(),
             "Look for a client that leaks connections, or raise the limit");
}

void AddWarning(NodeStatus& status, VerdictCause cause, const std::string& reason,
                const std::string& next_step) {
  ServerVerdict verdict = status.verdict;
  AddTrouble(verdict, cause, reason, next_step);
  SetVerdict(status, std::move(verdict));
}

void AddAge(NodeStatus& status, std::optional<Duration> age,
            std::optional<Duration> check_interval) {
  constexpr int kChecksMissedMax = 3;
  status.state_age = age;
  if (!check_interval || (age && *age / kChecksMissedMax <= *check_interval)) return;
  if (status.verdict.is_ready && status.health.no_progress.empty())
    AddWait(status, "no quorum has confirmed its state lately", Cause::kUnconfirmed);
  status.verdict.is_ready = false;
  status.verdict.causes.erase(Cause::kOnlyBarred);
}

void AddNotedFork(NodeStatus& status) {
  if (status.comparison.Has(Likeness::kForked)) return;
  ServerVerdict verdict = status.verdict;
  if (IsPassing(verdict.state) && !status.leader) verdict = {ServerState::kForked};
  AddTrouble(verdict, Cause::kFork, kNotedFork, kRepairOfFork);
  SetVerdict(status, std::move(verdict));
}

void AddTooOldPeer(NodeStatus& status, NodeId peer, const Status& why) {
  MemberInfo member{peer};
  const auto listed = std::ranges::find(status.health.peers, peer, &PeerStatus::node);
  if (listed != status.health.peers.end()) member.name = listed->name;
  AddWarning(status, Cause::kUpgrade, "it has refused " + TitleOf(member) + ": " + why.message(),
             "");
}

void AddRefusedSnapshot(NodeStatus& status, const Status& why) {
  if (why.ok() || why.reason() == ErrorReason::kNotComparable) return;
  AddWarning(status, Cause::kNoSnapshot,
             "it cannot save its state, so its log is not cut: " + why.message(),
             "Change the state or the program before the log is full");
}

void AddUnsavedSnapshot(NodeStatus& status, const Status& why) {
  if (why.ok()) return;
  AddWarning(status, Cause::kNoSnapshot,
             "its last snapshot was not written, so its log is not cut: " + why.message(),
             "Give it disk space or memory");
}

void AddUnloadedSnapshot(NodeStatus& status, const Status& why) {
  if (why.ok()) return;
  AddWarning(status, Cause::kNoSnapshot,
             "it cannot take in the snapshot of a peer: " + why.message(),
             "Remove the cause on this server, which tries again by itself");
}

// A fork comes first, since it forbids the replacement that other troubles ask for.
ServerVerdict VerdictOfDirectory(const DirectoryFacts& facts) {
  using enum ServerState;
  if (facts.is_removed) return VerdictOfRemoval();
  std::vector<ServerVerdict> troubles;
  if (facts.has_forked)
    troubles.push_back(VerdictFor(kForked, Cause::kFork, kNotedFork, kRepairOfFork));
  if (!facts.failure.ok() && !facts.can_heal) troubles.push_back(VerdictOfEnd(facts.failure));
  if (!facts.room.ok()) troubles.push_back(VerdictOfEnd(facts.room));
  if (facts.differs) troubles.push_back(DifferenceVerdict());
  if (facts.can_heal) {
    troubles.push_back(VerdictFor(
        kHealing, Cause::kDamage, facts.failure.message(),
        "Start it: its votes are whole, so it heals by itself, from what the other servers send"));
  }
  if (facts.is_in_doubt) troubles.push_back(DoubtVerdict(""));
  if (troubles.empty()) return VerdictFor(kStopped, Cause::kStopped, "it does not run", "Start it");
  ServerVerdict verdict{troubles.front().state};
  for (const ServerVerdict& each : troubles) AddTrouble(verdict, each);
  return verdict;
}

}  // namespace paxos::detail
