// Disks that become unfit for good. The atlas: at most a minority of the nodes is struck, so that
// what was chosen is still there; in few runs more, and then the cluster must stop rather than
// diverge. A struck node that finds out abstains for ever, since a NodeId names a disk (N1).
#include <algorithm>

#include "paxos/check.h"
#include "sim/faults/clock_swarm.h"
#include "sim/world/cluster.h"

namespace paxos::sim {
namespace {

// What a fault's choice is asked.
enum DiskQuestion : std::uint64_t { kWhere = 40, kIsFoundAtOnce, kIsAtVote, kIsVoteAlone };

// What others count on.
bool IsVote(const Record& record) {
  return std::holds_alternative<PromisedRecord>(record) ||
         std::holds_alternative<AcceptedRecord>(record) ||
         std::holds_alternative<BallotUsedRecord>(record);
}

}  // namespace

bool Cluster::MayLose(NodeId node) const {
  if (unfit_.contains(node)) return false;
  return swarm_.exceeds_atlas ||
         KeepsQuorums([&](NodeId each) { return each != node && IsFit(each); });
}

// It is found when the record is read: at a start, or by a peer that lags far behind.
void Cluster::Damage(Host& victim, const Fault& fault) {
  if (!MayLose(victim.id())) return;
  unfit_.insert(victim.id());
  victim.disk().Damage(Mix(fault.choice, kWhere));
  if (fault.Pick(kIsFoundAtOnce, 2) == 0) CrashAndRestart(victim, fault);
}

void Cluster::LoseDisk(Host& victim, const Fault& fault) {
  if (!MayLose(victim.id())) return;
  unfit_.insert(victim.id());
  CrashAndRestart(victim, fault);
  victim.disk().Lose();
}

void Cluster::CopyDisk(Host& victim, const Fault& fault) {
  victim.disk().Copy();
  if (fault.Pick(kIsAtVote, 2) == 0) rolled_back_at_vote_[victim.id()] = fault.choice;
  queue_.After(fault.lasts, [this, &victim] { RollBack(victim); });
}

// The moment to forget is just after a vote, or a ballot of its own, has become durable: those who
// count on it are in the midst of something. In half of the cases the vote is all that is forgotten
// (`batch` is about to be stored), as if the end of the log were damaged.
void Cluster::RollBackAtVote(NodeId node, const std::vector<Record>& batch) {
  const auto planned = rolled_back_at_vote_.find(node);
  if (planned == rolled_back_at_vote_.end()) return;
  if (std::none_of(batch.begin(), batch.end(), IsVote)) return;
  const std::uint64_t choice = planned->second;
  rolled_back_at_vote_.erase(planned);
  if (Mix(choice, kIsVoteAlone) % 2 == 0) {
    host(node).disk().Copy();
    return RollBackOnceHeard(node, now() + milliseconds{100});
  }
  Random random(Mix(choice, kIsAtVote));
  const Duration delay = LogUniform(random, microseconds{1}, milliseconds{20});
  queue_.After(delay, [this, node] { RollBack(host(node)); });
}

// As soon as anybody has heard the vote; and he cannot tell the others, who ask the node for votes.
void Cluster::RollBackOnceHeard(NodeId node, Time until) {
  if (CanBeFoundOut(node, host(node).disk().copy())) {
    partitions_.Estrange(node, 2 * swarm_.replica.election_timeout_max);
    return RollBack(host(node));
  }
  if (now() < until)
    queue_.After(microseconds{500}, [this, node, until] { RollBackOnceHeard(node, until); });
}

// An old copy is started while a peer in reach remembers more; the rest is outside the fault model.
void Cluster::RollBack(Host& victim) {
  const bool is_known = CanBeFoundOut(victim.id(), victim.disk().copy());
  // Its own clock says how long it waits for whoever might find it out.
  const bool has_clock = !swarm_.classes.Has(FaultClass::kBadClock);
  if (is_healed_ || !is_known || !has_clock || !MayLose(victim.id())) return;
  unfit_.insert(victim.id());
  if (victim.IsUp()) ++totals_.crashes;
  rolled_back_at_vote_.erase(victim.id());  // a vote stored in the crash would replace the copy
  victim.Crash(Death::kSilent);
  victim.disk().RestoreCopy();
  victim.Start();
  if (victim.IsUp()) RetireUnlessFoundOut(victim);
}

// Whoever remembers has been in reach for long enough by then, or is not any more: that is outside
// the fault model. Until then the node says nothing that anybody could count on. [N1]
void Cluster::RetireUnlessFoundOut(Host& victim) {
  const Instant over = victim.clock().Read(now()) + swarm_.replica.introductions_max;
  queue_.At(victim.clock().WhenShows(over - 2 * kGranuleMax), [&victim] { victim.Retire(); });
}

// With the last one who remembered goes what could have been found out.
void Cluster::RetireForgotten() {
  for (Host& each : hosts_) {
    const bool may_be_found = !each.IsUp() || !each.disk().IsRolledBack() ||
                              CanBeFoundOut(each.id(), each.disk().image());
    if (!may_be_found) each.Retire();
  }
}

bool Cluster::IsReachable(NodeId from, NodeId to) const {
  const Host& peer = host(to);
  const bool is_cut = network_.IsCut(from, to) || network_.IsCut(to, from);
  return from != to && peer.IsUp() && !peer.IsPaused() && !is_cut;
}

PersistSeq Cluster::Remembered(NodeId node) const {
  PersistSeq most;
  for (const Host& each : hosts_) {
    if (IsReachable(node, each.id())) most = std::max(most, RememberedBy(each.id(), node));
  }
  return most;
}

PersistSeq Cluster::RememberedBy(NodeId peer, NodeId node) const {
  return std::max(replica(peer)->RememberedDurable(node), host(peer).HeardDurable(node));
}

// A node waits for the members that its old disk names, or for those of a newer configuration that
// a peer lists, but for no learner. In each of these, one must remember more or know of a still
// newer one. Nobody remembers a node that was removed.
bool Cluster::CanBeFoundOut(NodeId node, const DiskImage& old) const {
  if (Remembered(node) <= old.persisted() || members().WasRemoved(node)) return false;
  const std::uint64_t known = members().KnownAt(old.chosen_prefix()).number();
  return std::ranges::all_of(members().versions(), [&](const MemberLog::Version& version) {
    const auto stops_it = [&](const MemberInfo& peer) {
      if (peer.role == MemberRole::kLearner || !IsReachable(node, peer.node)) return false;
      return RememberedBy(peer.node, node) > old.persisted() ||
             replica(peer.node)->configurations().newest().version > version.number();
    };
    return version.number() < known || std::ranges::any_of(version.configuration.members, stops_it);
  });
}

// Datagrams have no connections: a node that starts greets everybody in reach at once. [N1]
Status Cluster::Greet(NodeId node, std::uint64_t life, PersistSeq durable) {
  if (swarm_.network.style == LinkStyle::kStreams) return Status::Ok();
  Status greeted;
  for (const Host& each : hosts_) {
    if (greeted.ok() && IsReachable(node, each.id()))
      greeted = GreetOne(Introduction{node, life, durable}, each.id());
  }
  PAXOS_CHECK("N1", greeted.ok() != host(node).disk().IsRolledBack(), node, greeted);
  return greeted;
}

Status Cluster::GreetOne(const Introduction& guest, NodeId by) const {
  const PersistSeq remembered = host(by).program()->node().replica().RememberedDurable(guest.node);
  const PersistSeq by_now = host(guest.node).program()->node().durable();
  return workload_.Greet(Greeting{guest.node, guest.life, guest.durable, by, remembered, by_now});
}

Introduction Cluster::Introduce(NodeId node) const {
  const Host& one = host(node);
  return {node, one.lives(), one.program()->node().durable()};
}

// A process that stands still or was another one by then greets nobody.
bool Cluster::MayConnect(const Introduction& a, const Introduction& b) {
  for (const Introduction* each : {&a, &b}) {
    const Host& one = host(each->node);
    if (one.lives() != each->life || one.IsPaused()) return false;
  }
  if (!host(a.node).Dials(b.node) && !host(b.node).Dials(a.node)) return false;
  return IsWelcome(a, b.node) && IsWelcome(b, a.node);
}

// A sound disk is at worst greeted late. One that was rolled back is welcome where nobody remembers
// more; who does remember finds it out, and its node ends. [N1]
bool Cluster::IsWelcome(const Introduction& guest, NodeId by) {
  Host& victim = host(guest.node);
  const Status greeted = GreetOne(guest, by);
  if (!victim.disk().IsRolledBack()) {
    PAXOS_CHECK("N1", greeted.ok() || greeted.code() == ErrorCode::kUnavailable, guest.node, by,
                greeted);
    return greeted.ok();
  }
  if (!greeted.ok()) victim.CastOut(greeted);
  return greeted.ok();
}

}  // namespace paxos::sim
