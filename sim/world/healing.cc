#include "sim/world/healing.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "paxos/check.h"
#include "sim/judges/census.h"
#include "sim/judges/upgrades.h"
#include "sim/members/operator.h"

namespace paxos::sim::detail {

void Healing::Begin() {
  has_begun_ = true;
  has_lost_data_ = disks_.IsAnyDamaged() && !disks_.CanAllHeal();
  survivors_ = PickSurvivors();
  PickStraggler();
  for (Host& each : hosts_) {
    if (Survives(each.id()) || each.IsAbsent()) {
      each.Calm();
      each.Start();
    } else if (IsBeyondRepair()) {
      each.Crash(Death::kSilent);
      each.Start();  // and finds out
    } else {
      LetRest(each);
    }
  }
}

bool Healing::HasLostQuorum() const {
  return !disks_.KeepsQuorums([this](NodeId node) { return disks_.IsFit(node); });
}

NodeId Healing::WhoHeals() const {
  for (const NodeId node : survivors_) {
    const Replica* replica = cluster_.host(node).replica();
    if (replica != nullptr && (replica->IsHealing() || cluster_.host(node).disk().IsInDoubt()) &&
        cluster_.members().newest().Lists(node))
      return node;
  }
  return {};
}

// Only a snapshot can replace what is damaged.
NodeId Healing::WhoIsDamaged() const {
  for (const NodeId node : survivors_) {
    const Host& each = cluster_.host(node);
    if (!each.IsUp() || !cluster_.members().newest().Lists(node)) continue;
    const bool has_snapshots = each.replica()->learner().position().levels.core >= kSnapshotLevel;
    if (has_snapshots && !each.disk().IsSound()) return node;
  }
  return {};
}

// A random quorum of those that can be one; if there is none, everybody. So too if any of them may
// have the only copy of something, or is in doubt, and if all are to get a new version [U3].
std::vector<NodeId> Healing::PickSurvivors() const {
  if (disks_.IsAnyDamaged() || cluster_.swarm().has_two_versions) return disks_.Fit();
  if (disks_.IsAnyInDoubt()) return PickSurvivorsOfDoubt();
  if (cluster_.HasChanges()) return PickSurvivorsOfChanges();
  std::vector<NodeId> nodes = disks_.Fit();
  const std::size_t quorum = cluster_.size() / 2 + 1;
  if (nodes.size() < quorum) return nodes;
  Random random = cluster_.chance().Of(Subject::kHeal);
  for (std::size_t i = nodes.size(); i > 1; --i) std::swap(nodes[i - 1], nodes[random.Below(i)]);
  nodes.resize(quorum);
  std::sort(nodes.begin(), nodes.end());
  return nodes;
}

// [M2] No recovery needs a read replica, unless that may have been promoted.
std::vector<NodeId> Healing::PickSurvivorsOfDoubt() const {
  std::vector<NodeId> nodes = disks_.Fit();
  const std::vector<NodeSet> outlook = operator_.Outlook();
  std::erase_if(nodes, [&](NodeId node) {
    return cluster_.members().newest().IsReadReplica(node) &&
           !cluster_.host(node).disk().IsInDoubt() &&
           std::ranges::none_of(outlook,
                                [&](const NodeSet& voters) { return voters.contains(node); });
  });
  return nodes;
}

// As few as leave a quorum of every set of voters that may be needed. Half of the nodes that are in
// none of them live as well.
std::vector<NodeId> Healing::PickSurvivorsOfChanges() const {
  std::vector<NodeId> order = disks_.Fit();
  NodeSet alive(order.begin(), order.end());
  const auto lives = [&](NodeId node) { return alive.contains(node); };
  Random random = cluster_.chance().Of(Subject::kHeal);
  for (std::size_t i = order.size(); i > 1; --i) std::swap(order[i - 1], order[random.Below(i)]);
  for (const NodeId node : order) {
    if (!cluster_.members().newest().voters.contains(node) && random.Chance(1, 2)) continue;
    alive.erase(node);
    if (!disks_.KeepsQuorums(lives)) alive.insert(node);
  }
  return {alive.begin(), alive.end()};
}

bool Healing::Survives(NodeId node) const {
  return std::ranges::find(survivors_, node) != survivors_.end();
}

// Perhaps when everybody has gone: whoever leads next must not need a command to do what it owes.
// Not where a node comes back: who deposed the leader must be plain then.
void Healing::ResignOnceMore() {
  Random random = cluster_.chance().Of(Subject::kHeal, 2);
  if (random.Chance(1, 2) || straggles_ == Rest::kReturns) return;
  must_resign_ = true;
  cluster_.queue().After(DurationBetween(random, Duration{0}, cluster_.swarm().healing_max / 2),
                         [this] {
                           must_resign_ = false;
                           if (Host* leader = cluster_.Leader()) leader->Resign();
                         });
}

bool Healing::Repair() {
  if (!cluster_.HasChanges()) return false;
  operator_.Repair({survivors_.begin(), survivors_.end()});
  to_apply_ = CommandIndex{};
  return true;
}

// ---- the straggler --------------------------------------------------------------------------

// Mostly there is one. To be dead is the least that a node can do to the others.
void Healing::PickStraggler() {
  Random random = cluster_.chance().Of(Subject::kHeal, 1);
  const std::vector<NodeId> nodes = disks_.Fit();
  const std::uint64_t how = random.Below(3);
  const bool is_none =
      how == 0 || !cluster_.swarm().has_timeouts || nodes.size() <= survivors_.size();
  if (is_none) return;
  straggles_ = how == 1 ? Rest::kIsDeaf : Rest::kReturns;
  std::vector<NodeId> rest;
  std::set_difference(nodes.begin(), nodes.end(), survivors_.begin(), survivors_.end(),
                      std::back_inserter(rest));
  const Host* leader = cluster_.Leader();
  const bool has_led =
      leader != nullptr && std::find(rest.begin(), rest.end(), leader->id()) != rest.end();
  straggler_ = has_led ? leader->id() : rest[random.Below(rest.size())];
}

void Healing::LetRest(Host& host) {
  if (host.id() != straggler_) return host.Retire();
  std::set<NodeId> everybody;
  for (const Host& each : hosts_) everybody.insert(each.id());
  if (straggles_ == Rest::kReturns) host.Crash(Death::kSocketsClosed);
  host.SetUnheard(std::move(everybody));
  host.Calm();
}

// It hears everyone but the leader at first: it may ask for votes, and must not get them.
bool Healing::Return() {
  if (!straggler_ || std::exchange(straggles_, Rest::kIsDead) != Rest::kReturns) return false;
  Host& late = cluster_.host(*straggler_);
  followed_ = cluster_.Leader();
  late.SetUnheard({followed_->id()});
  late.Start();
  cluster_.queue().After(3 * cluster_.swarm().replica.election_timeout_max,
                         [&late] { late.SetUnheard({}); });
  survivors_.push_back(*straggler_);
  to_apply_ = CommandIndex{};
  return true;
}

void Healing::OnSend(const Envelope& envelope) {
  if (std::holds_alternative<TakeOver>(envelope.message)) followed_ = nullptr;
}

// [INV-22] Whom the others follow is not deposed by one that comes back. One that takes itself for
// the only voter has nobody to ask first.
void Healing::OnWrite(NodeId node, const std::vector<Record>& batch) {
  if (followed_ == nullptr || node != straggler_) return;
  const Replica& returned = cluster_.host(*straggler_).program()->node().replica();
  if (returned.configurations().voters().quorum_size() == 1) return;
  for (const Record& record : batch) {
    const auto* taken = std::get_if<BallotUsedRecord>(&record);
    if (taken == nullptr) continue;
    PAXOS_CHECK("INV-22", cluster_.Leader() != followed_, taken->ballot);
  }
}

// ---- what the cluster owes ------------------------------------------------------------------

std::string Healing::WhyNotSettled() {
  const GlobalLog& log = cluster_.invariants().log();
  if (to_apply_ == CommandIndex{}) to_apply_ = log.last_index();
  Host* leader = cluster_.Leader();
  if (leader == nullptr) return "no node leads";
  // [U1] A leader looks at each heartbeat, and those come only with time-outs.
  const Replica* leading = leader->replica();
  if (cluster_.swarm().has_timeouts && leading != nullptr &&
      !log.levels().Cover(FloorForAQuorum(*leading)))
    return "the log is below the leader's floor";
  if (std::string why = WhyMembersAreNotSettled(leader->id()); !why.empty()) return why;
  for (const NodeId node : survivors_) {
    if (!cluster_.members().newest().Lists(node)) continue;
    Host& each = cluster_.host(node);
    const std::string name = "node " + std::to_string(each.id().value());
    if (!each.IsUp()) return name + " is down";
    if (log.applied(each.id()) < to_apply_) return name + " lags behind";
    // It has learned from a peer, and must depose the leader when it hears it.
    if (const Replica* replica = each.replica();
        replica != nullptr && !replica->leader_hint() &&
        replica->acceptor().promised() > leader->replica()->acceptor().promised())
      return name + " has promised a higher ballot than the leader's";
    const bool is_level = log.applied(each.id()) == log.applied(leader->id());
    if (is_level && each.program()->Snapshot() != leader->program()->Snapshot())
      return name + " differs from the leader: is Apply deterministic, and Snapshot complete?";
    const Census census = Census::Of(each.program()->node());
    for (const auto& [field, count] : census.counts()) {
      const bool is_given_up_in_time = field == "remote_reads" || field == "orphans";
      if (count > 0 && cluster_.swarm().has_timeouts && is_given_up_in_time)
        return name + " never gives up " + std::string(field);
    }
  }
  return {};
}

std::string Healing::WhyMembersAreNotSettled(NodeId leader) const {
  if (std::string why = operator_.WhyNotDone(); !why.empty()) return why;
  const MemberLog::Version& newest = cluster_.members().newest();
  if (newest.configuration.from > cluster_.members().prefix().next())
    return "a change is not in force";
  if (!newest.voters.contains(leader)) return "the leader is no voter";
  for (const MemberInfo& member : newest.configuration.members) {
    const std::string name = "node " + ShortText(member.node);
    if (member.role == MemberRole::kLeaving) return name + " is still leaving";
    if (!Survives(member.node)) continue;
    if (member.role == MemberRole::kLearner) return name + " is not promoted";
    if (member.role == MemberRole::kVoter && member.priority > newest.Find(leader)->priority)
      return name + " is not handed over to";
    const Replica* known = cluster_.host(member.node).replica();
    if (known != nullptr && known->configurations().current().version != newest.number())
      return name + " does not know the members";
  }
  for (const NodeId node : newest.removed) {
    if (Survives(node) && cluster_.IsUp(node) && CanBeDismissed(cluster_.host(node)))
      return "node " + ShortText(node) + " was removed and does not end";
  }
  return {};
}

// It must know a member that lives. A new connection brings the news; without connections, or if it
// was deaf then, it must also have a reason to speak.
bool Healing::CanBeDismissed(const Host& removed) const {
  const Configurations& known = removed.program()->node().replica().configurations();
  return std::ranges::any_of(survivors_, [&](NodeId node) {
    if (!cluster_.members().newest().Lists(node)) return false;
    if (cluster_.swarm().network.style == LinkStyle::kStreams && removed.id() != straggler_)
      return removed.Dials(node);
    return known.voters().Lists(removed.id()) && known.voters().Lists(node);
  });
}

}  // namespace paxos::sim::detail
