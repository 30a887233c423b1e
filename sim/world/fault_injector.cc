#include "sim/world/fault_injector.h"

#include <utility>

#include "sim/faults/clock_swarm.h"
#include "sim/faults/read_leases.h"
#include "sim/members/operator.h"

namespace paxos::sim::detail {
namespace {

// What a fault's choice is asked.
enum FaultQuestion : std::uint64_t {
  kIsLeader = 1,
  kWho,
  kHow,
  kWhen,
  kWhere = 40,
  kIsFoundAtOnce,
  kHitsAnything = 50,
  kIsHit  // and on, for each node
};

// Mostly soon.
std::uint64_t CallsToFailure(const Fault& fault) {
  Random random(Mix(fault.choice, kWhen));
  return LogUniform(random, 1, 64);
}

}  // namespace

void FaultInjector::Inject(const Fault& fault, Host* target) {
  cluster_.trace().Add(cluster_.now(), EventKind::kFault, NodeId{}, fault);
  if (cluster_.HasChanges()) ArrangeForPartitions(fault);
  Host& victim = target != nullptr ? *target : PickVictim(fault);
  // A peer that would have found it out may not have the time now (RetireUnlessFoundOut).
  if (victim.disk().IsRolledBack()) return victim.Retire();
  switch (fault.what) {
    case FaultClass::kCrash:
    case FaultClass::kHarshCrash:
      return CrashAndRestart(victim, fault);
    case FaultClass::kPartition:
      return partitions_.Cut(fault, victim.id());
    case FaultClass::kOneWay:
      return partitions_.CutOneWay(fault, victim.id());
    case FaultClass::kClog:
      return partitions_.Clog(fault, victim.id());
    case FaultClass::kReplay:
      return Replay(fault);
    case FaultClass::kPause:
      victim.Pause();
      return cluster_.queue().After(fault.lasts, [&victim] { victim.Resume(); });
    case FaultClass::kDiskStall:
      return victim.disk().StallUntil(cluster_.now() + fault.lasts);
    case FaultClass::kDiskFailure:
      return victim.FailDisk(CallsToFailure(fault), fault.lasts);
    case FaultClass::kDiskFull:
      return victim.FillDisk(fault.lasts);
    case FaultClass::kSuspend:
      return Suspend(victim, fault);
    case FaultClass::kStrobe:
    case FaultClass::kBadClock:
      return ChangeClock(victim, fault);
    case FaultClass::kSlew:
      return SteerClock(victim, fault);
    case FaultClass::kDamage:
      return Damage(victim, fault);
    case FaultClass::kLostDisk:
      return LoseDisk(victim, fault);
    case FaultClass::kRollback:
      return disks_.CopyDisk(victim, fault);
    case FaultClass::kResign:
      return fault.Pick(kHow, 2) == 0 ? victim.Resign() : victim.Campaign();
    case FaultClass::kClients:
      return workload_.OnClientFault(fault.choice, fault.lasts);
    case FaultClass::kClientCut:
      return workload_.OnClientsCut(fault.choice, fault.lasts);
    case FaultClass::kMembers:
    case FaultClass::kHandover:
      return operator_.OnFault(fault);
    default:
      return;  // the classes that are no single events
  }
}

// A split puts any nodes together, since old and new members differ by their ids.
void FaultInjector::ArrangeForPartitions(const Fault& fault) {
  std::vector<NodeId> nodes = cluster_.Present();
  Random random(Mix(fault.choice, nodes.size()));
  for (std::size_t i = nodes.size(); i > 1; --i) std::swap(nodes[i - 1], nodes[random.Below(i)]);
  partitions_.Arrange(std::move(nodes));
}

// In half of the cases the leader: what hits anybody else is seldom seen.
Host& FaultInjector::PickVictim(const Fault& fault) {
  Host* leader = cluster_.Leader();
  if (leader != nullptr && fault.Pick(kIsLeader, 2) == 0) return *leader;
  const std::vector<NodeId> nodes = cluster_.Present();
  return cluster_.host(nodes[fault.Pick(kWho, nodes.size())]);
}

void FaultInjector::CrashAndRestart(Host& victim, const Fault& fault) {
  const bool is_silent = fault.Pick(kHow, 2) == 0;
  if (victim.IsUp()) ++crashes_;
  victim.Crash(is_silent ? Death::kSilent : Death::kSocketsClosed);
  cluster_.queue().After(fault.lasts, [&victim] { victim.Start(); });  // unless it runs by then
}

// It is found when the record is read: at a start, or by a peer that lags far behind.
void FaultInjector::Damage(Host& victim, const Fault& fault) {
  if (victim.disk().Heals() && fault.Pick(kHitsAnything, 8) != 0)
    return DamageChosen(victim, fault);
  if (!disks_.MarkUnfit(victim.id())) return;
  victim.disk().Damage(Mix(fault.choice, kWhere));
  if (fault.Pick(kIsFoundAtOnce, 2) == 0) CrashAndRestart(victim, fault);
}

// [H1] On any number of nodes, which often all start again at once. Mostly a copy of each slot
// stays.
void FaultInjector::DamageChosen(Host& victim, const Fault& fault) {
  const auto is_bearable = [this] { return cluster_.swarm().exceeds_atlas || disks_.CanAllHeal(); };
  for (const NodeId node : disks_.Fit()) {
    if (node != victim.id() && fault.Pick(kIsHit + node.value(), 3) == 0) continue;
    Host& each = cluster_.host(node);
    each.disk().DamageChosen(Mix(Mix(fault.choice, kWhere), node.value()), is_bearable);
    if (fault.Pick(kIsFoundAtOnce, 3) != 0) CrashAndRestart(each, fault);
  }
}

void FaultInjector::LoseDisk(Host& victim, const Fault& fault) {
  if (!disks_.MarkUnfit(victim.id())) return;
  CrashAndRestart(victim, fault);
  victim.disk().Lose();
}

// Its disk, its process and its network card stand still.
void FaultInjector::Suspend(Host& victim, const Fault& fault) {
  victim.disk().StallUntil(cluster_.now() + fault.lasts);
  partitions_.Isolate(victim.id(), fault.lasts);
  victim.Suspend();
  // [L1] Only a suspend that is shorter than a read lease, and is counted too long, can end it
  // early.
  const bool may_gain =
      cluster_.swarm().classes.Has(FaultClass::kReadLeases) && fault.lasts < kResumeErrorMax;
  const Duration error = may_gain ? kResumeErrorMax - fault.lasts : DrawResumeError(fault);
  cluster_.queue().After(fault.lasts, [&victim, error] { victim.WakeUp(error); });
}

// A node's, or a client's.
void FaultInjector::ChangeClock(Host& victim, const Fault& fault) {
  const bool is_bad = fault.what == FaultClass::kBadClock;
  const ClockChange change =
      is_bad ? DrawBadClock(fault) : DrawStrobe(fault, cluster_.swarm().drift);
  const Duration lasts = is_bad ? fault.lasts : cluster_.swarm().noise;
  const bool tries_leases = is_bad && MayReadStale(cluster_.swarm());
  if (!tries_leases && fault.Pick(kHow, 2) == 0)
    return workload_.OnClientClock(fault.choice, change, lasts);
  victim.ChangeClock(change);
  // [L1] A wrong clock harms a read lease only while its leader does not hear of its successor.
  if (tries_leases && fault.Pick(kWhen, 4) != 0) partitions_.Isolate(victim.id(), lasts);
  if (is_bad) cluster_.queue().After(lasts, [&victim] { victim.CorrectClock(); });
}

// A daemon on a node's machine, or on a client's. In half of the runs on clients' alone: what
// they do wrong then is not hidden by what a leader does wrong before.
void FaultInjector::SteerClock(Host& victim, const Fault& fault) {
  const bool is_about_clients = cluster_.chance().KeyOf(Subject::kClock) % 2 == 0;
  const Clock::PartsPerMillion rate = DrawSlew(fault);
  if (is_about_clients || fault.Pick(kHow, 2) == 0)
    return workload_.OnClientSteered(fault.choice, rate, fault.lasts);
  victim.SteerClock(rate);
  cluster_.queue().After(fault.lasts, [&victim] { victim.SteerClock(0); });
}

// Datagrams of one node, to all others.
void FaultInjector::Replay(const Fault& fault) {
  const NodeId from = PickVictim(fault).id();
  for (std::uint64_t to = 1; to <= cluster_.size(); ++to) {
    if (NodeId{to} != from) network_.Replay(from, NodeId{to}, Mix(fault.choice, to));
  }
}

}  // namespace paxos::sim::detail
