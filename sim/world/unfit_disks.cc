#include "sim/world/unfit_disks.h"

#include <algorithm>

#include "paxos/check.h"
#include "sim/faults/clock_swarm.h"
#include "sim/members/operator.h"

namespace paxos::sim::detail {
namespace {

// What a fault's choice is asked. The lower numbers are taken by fault_injector.cc.
enum DiskQuestion : std::uint64_t { kIsAtVote = 42, kIsVoteAlone };

// What others count on.
bool IsVote(const Record& record) {
  return std::holds_alternative<PromisedRecord>(record) ||
         std::holds_alternative<AcceptedRecord>(record) ||
         std::holds_alternative<BallotUsedRecord>(record);
}

}  // namespace

bool UnfitDisks::MarkUnfit(NodeId node) {
  if (!IsFit(node) || last_records_.AreInThisRun()) return false;
  // [U1] A member that dies before the first raise leaves the log full until it is removed.
  if (cluster_.swarm().classes.Has(FaultClass::kFullLog) &&
      cluster_.invariants().log().levels().core < kSnapshotLevel)
    return false;
  const auto stays_fit = [&](NodeId each) { return each != node && IsFit(each); };
  if (!cluster_.swarm().exceeds_atlas && !KeepsQuorums(stays_fit)) return false;
  unfit_.insert(node);
  return true;
}

bool UnfitDisks::KeepsQuorums(const std::function<bool(NodeId)>& lives) const {
  return std::ranges::all_of(operator_.Outlook(),
                             [&](const NodeSet& voters) { return IsTrueOfMost(voters, lives); });
}

std::vector<NodeId> UnfitDisks::Fit() const {
  std::vector<NodeId> nodes;
  for (const Host& each : hosts_) {
    if (IsFit(each.id()) && !each.IsAbsent() && !each.HasLeft()) nodes.push_back(each.id());
  }
  return nodes;
}

bool UnfitDisks::IsAnyDamaged() const {
  return std::ranges::any_of(Fit(),
                             [this](NodeId node) { return !cluster_.host(node).disk().IsSound(); });
}

// A machine on disk may come back with any database that its log goes on from.
bool UnfitDisks::CanAllHeal() const {
  std::vector<const Disk*> disks;
  Slot reach;
  Slot end;
  bool has_state = false;
  for (const NodeId node : Fit()) {
    const Disk& disk = cluster_.host(node).disk();
    if (cluster_.members().WasRemoved(node)) continue;
    end = std::max(end, disk.image().chosen_prefix());
    if (!cluster_.members().newest().Lists(node)) continue;
    disks.push_back(&disk);
    const Slot state =
        workload_.IsOnDisk() ? disk.image().forgotten() : disk.image().snapshot().mark;
    if (disk.IsSnapshotDamaged()) continue;
    reach = std::max(reach, state);
    has_state = true;
  }
  const auto has_next = [&reach](const Disk* disk) {
    return disk->image().forgotten() <= reach && reach < disk->image().chosen_prefix() &&
           !disk->damaged_slots().contains(reach.next());
  };
  while (std::ranges::any_of(disks, has_next)) ++reach;
  // A damaged node may need a snapshot from the very node that waits for the slot.
  const auto can_vote = [this](NodeId node) {
    return IsFit(node) && cluster_.host(node).disk().IsSound();
  };
  return has_state && (reach >= end || (!IsAnyInDoubt() && KeepsQuorums(can_vote)));
}

void UnfitDisks::Calm() {
  is_calm_ = true;
  last_records_.Calm();
  // What was damaged may have been forgotten since, with all that a snapshot covers.
  std::erase_if(unfit_, [this](NodeId node) {
    const Disk& disk = cluster_.host(node).disk();
    return disk.IsUsable() && !disk.IsRolledBack();
  });
}

void UnfitDisks::CopyDisk(Host& victim, const Fault& fault) {
  if (last_records_.AreInThisRun()) return last_records_.Strike(victim, fault);
  victim.disk().Copy();
  if (fault.Pick(kIsAtVote, 2) == 0) rolled_back_at_vote_[victim.id()] = fault.choice;
  cluster_.queue().After(fault.lasts, [this, &victim] { RollBack(victim); });
}

// The moment to forget is just after a vote, or a ballot of its own, has become durable: those who
// count on it are in the midst of something. In half of the cases the vote is all that is forgotten
// (`batch` is about to be stored), as if the end of the log were damaged.
void UnfitDisks::RollBackAtVote(NodeId node, const std::vector<Record>& batch) {
  if (std::none_of(batch.begin(), batch.end(), IsVote)) return;
  last_records_.OnVote(node);
  const auto planned = rolled_back_at_vote_.find(node);
  if (planned == rolled_back_at_vote_.end()) return;
  const std::uint64_t choice = planned->second;
  rolled_back_at_vote_.erase(planned);
  if (Mix(choice, kIsVoteAlone) % 2 == 0) {
    cluster_.host(node).disk().Copy();
    return RollBackOnceHeard(node, cluster_.now() + milliseconds{100});
  }
  Random random(Mix(choice, kIsAtVote));
  const Duration delay = LogUniform(random, microseconds{1}, milliseconds{20});
  cluster_.queue().After(delay, [this, node] { RollBack(cluster_.host(node)); });
}

// As soon as anybody has heard the vote; and he cannot tell the others, who ask the node for votes.
void UnfitDisks::RollBackOnceHeard(NodeId node, Time until) {
  if (CanBeFoundOut(node, cluster_.host(node).disk().copy())) {
    partitions_.Estrange(node, 2 * cluster_.swarm().replica.election_timeout_max);
    return RollBack(cluster_.host(node));
  }
  if (cluster_.now() < until)
    cluster_.queue().After(microseconds{500},
                           [this, node, until] { RollBackOnceHeard(node, until); });
}

// An old copy is started while a peer in reach remembers more; forked_run.h has the other case.
void UnfitDisks::RollBack(Host& victim) {
  const bool is_known = CanBeFoundOut(victim.id(), victim.disk().copy());
  // Its own clock says how long it waits for whoever might find it out.
  const bool has_clock = !cluster_.swarm().classes.Has(FaultClass::kBadClock);
  if (is_calm_ || !is_known || !has_clock || !MarkUnfit(victim.id())) return;
  if (victim.IsUp()) ++crashes_;
  rolled_back_at_vote_.erase(victim.id());  // a vote stored in the crash would replace the copy
  victim.Crash(Death::kSilent);
  victim.disk().RestoreCopy();
  victim.Start();
  if (victim.IsUp()) RetireUnlessFoundOut(victim);
}

// Whoever remembers has been in reach for long enough by then, or is not any more: that is outside
// the fault model. Until then the node says nothing that anybody could count on. [N1]
void UnfitDisks::RetireUnlessFoundOut(Host& victim) {
  const Instant over =
      victim.clock().Read(cluster_.now()) + cluster_.swarm().replica.introductions_max;
  cluster_.queue().At(victim.clock().WhenShows(over - 2 * kGranuleMax),
                      [&victim] { victim.Retire(); });
}

// With the last one who remembered goes what could have been found out.
void UnfitDisks::RetireForgotten() {
  for (Host& each : hosts_) {
    const bool may_be_found = !each.IsUp() || !each.disk().IsRolledBack() ||
                              CanBeFoundOut(each.id(), each.disk().image());
    if (!may_be_found) each.Retire();
  }
}

bool UnfitDisks::IsReachable(NodeId from, NodeId to) const {
  const Host& peer = cluster_.host(to);
  const bool is_cut = cluster_.network().IsCut(from, to) || cluster_.network().IsCut(to, from);
  return from != to && peer.IsUp() && !peer.IsPaused() && !is_cut;
}

PersistSeq UnfitDisks::Remembered(NodeId node) const {
  PersistSeq most;
  for (const Host& each : hosts_) {
    if (IsReachable(node, each.id())) most = std::max(most, RememberedBy(each.id(), node));
  }
  return most;
}

// What a peer hears from others after its greeting may as well be of the node's new life.
PersistSeq UnfitDisks::RememberedBy(NodeId peer, NodeId node) const {
  if (cluster_.host(node).disk().IsRolledBack() && welcomed_.contains({node, peer})) return {};
  return std::max(cluster_.host(peer).replica()->RememberedDurable(node),
                  cluster_.host(peer).HeardDurable(node));
}

// A node waits for the members that its old disk names, or for those of a newer configuration that
// a peer lists, but for no learner or read replica. In each of these, one must remember more or
// know of a still newer one. Nobody remembers a node that was removed.
bool UnfitDisks::CanBeFoundOut(NodeId node, const DiskImage& old) const {
  if (Remembered(node) <= old.persisted() || cluster_.members().WasRemoved(node)) return false;
  const std::uint64_t known = cluster_.members().KnownAt(old.chosen_prefix()).number();
  return std::ranges::all_of(cluster_.members().versions(), [&](const MemberLog::Version& version) {
    const auto stops_it = [&](const MemberInfo& peer) {
      if (version.IsReadReplica(peer.node)) return false;
      if (peer.role == MemberRole::kLearner || !IsReachable(node, peer.node)) return false;
      return RememberedBy(peer.node, node) > old.persisted() ||
             cluster_.host(peer.node).replica()->configurations().newest().version >
                 version.number();
    };
    return version.number() < known || std::ranges::any_of(version.configuration.members, stops_it);
  });
}

// Datagrams have no connections: a node that starts greets everybody in reach at once. [N1]
Status UnfitDisks::Greet(NodeId node, std::uint64_t life, PersistSeq durable) {
  if (cluster_.swarm().network.style == LinkStyle::kStreams) return Status::Ok();
  Status greeted;
  for (const Host& each : hosts_) {
    if (greeted.ok() && IsReachable(node, each.id()))
      greeted = GreetOne(Introduction{node, life, durable}, each.id());
  }
  PAXOS_CHECK("N1", greeted.ok() != cluster_.host(node).disk().IsRolledBack(), node, greeted);
  return greeted;
}

Status UnfitDisks::GreetOne(const Introduction& guest, NodeId by) const {
  const PersistSeq remembered =
      cluster_.host(by).program()->node().replica().RememberedDurable(guest.node);
  const PersistSeq by_now = cluster_.host(guest.node).program()->node().durable();
  return workload_.Greet(Greeting{guest.node, guest.life, guest.durable, by, remembered, by_now});
}

// A process that stands still or was another one by then greets nobody.
bool UnfitDisks::MayConnect(const Introduction& a, const Introduction& b) {
  for (const Introduction* each : {&a, &b}) {
    const Host& one = cluster_.host(each->node);
    if (one.lives() != each->life || one.IsPaused()) return false;
  }
  if (!cluster_.host(a.node).Dials(b.node) && !cluster_.host(b.node).Dials(a.node)) return false;
  return IsWelcome(a, b.node) && IsWelcome(b, a.node);
}

// A sound disk is at worst greeted late. One that was rolled back is welcome where nobody remembers
// more; who does remember finds it out, and its node ends. [N1]
bool UnfitDisks::IsWelcome(const Introduction& guest, NodeId by) {
  Host& victim = cluster_.host(guest.node);
  const Status greeted = GreetOne(guest, by);
  if (!victim.disk().IsRolledBack()) {
    PAXOS_CHECK("N1", greeted.ok() || greeted.code() == ErrorCode::kUnavailable, guest.node, by,
                greeted);
    return greeted.ok();
  }
  if (greeted.ok()) welcomed_.emplace(guest.node, by);
  if (!greeted.ok()) victim.CastOut(greeted);
  return greeted.ok();
}

}  // namespace paxos::sim::detail
