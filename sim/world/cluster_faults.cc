// How the timeline's faults are carried out.
#include <utility>

#include "sim/faults/read_leases.h"
#include "sim/members/operator.h"
#include "sim/world/cluster.h"

namespace paxos::sim {
namespace {

// What a fault's choice is asked.
enum FaultQuestion : std::uint64_t { kIsLeader = 1, kWho, kHow, kWhen };

// Mostly soon.
std::uint64_t CallsToFailure(const Fault& fault) {
  Random random(Mix(fault.choice, kWhen));
  return LogUniform(random, 1, 64);
}

}  // namespace

// In half of the cases the leader: what hits anybody else is seldom seen.
Host& Cluster::PickVictim(const Fault& fault) {
  Host* leader = Leader();
  if (leader != nullptr && fault.Pick(kIsLeader, 2) == 0) return *leader;
  const std::vector<NodeId> nodes = Present();
  return host(nodes[fault.Pick(kWho, nodes.size())]);
}

void Cluster::Carry(const Fault& fault) {
  if (!is_healed_) strikes_.Note(fault);
  Strike(fault);
}

void Cluster::Strike(const Fault& fault) {
  if (is_healed_) return;
  trace_.Add(now(), EventKind::kFault, NodeId{}, fault);
  if (HasChanges()) ArrangeForPartitions(fault);
  Host& victim = PickVictim(fault);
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
      return queue_.After(fault.lasts, [&victim] { victim.Resume(); });
    case FaultClass::kDiskStall:
      return victim.disk().StallUntil(now() + fault.lasts);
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
      return CopyDisk(victim, fault);
    case FaultClass::kResign:
      return fault.Pick(kHow, 2) == 0 ? victim.Resign() : victim.Campaign();
    case FaultClass::kClients:
      return workload_.OnClientFault(fault.choice, fault.lasts);
    case FaultClass::kClientCut:
      return workload_.OnClientsCut(fault.choice, fault.lasts);
    case FaultClass::kMembers:
    case FaultClass::kHandover:
      return operator_->OnFault(fault);
    default:
      return;  // the classes that are no single events
  }
}

void Cluster::CrashAndRestart(Host& victim, const Fault& fault) {
  const bool is_silent = fault.Pick(kHow, 2) == 0;
  if (victim.IsUp()) ++totals_.crashes;
  victim.Crash(is_silent ? Death::kSilent : Death::kSocketsClosed);
  RestartAfter(victim, fault.lasts);
}

// Starting a process that runs does nothing.
void Cluster::RestartAfter(Host& victim, Duration delay) {
  queue_.After(delay, [&victim] { victim.Start(); });
}

// Its disk, its process and its network card stand still.
void Cluster::Suspend(Host& victim, const Fault& fault) {
  victim.disk().StallUntil(now() + fault.lasts);
  partitions_.Isolate(victim.id(), fault.lasts);
  victim.Suspend();
  // [L1] Only a suspend that is shorter than a read lease, and is counted too long, can end it
  // early.
  const bool may_gain =
      swarm_.classes.Has(FaultClass::kReadLeases) && fault.lasts < kResumeErrorMax;
  const Duration error = may_gain ? kResumeErrorMax - fault.lasts : DrawResumeError(fault);
  queue_.After(fault.lasts, [&victim, error] { victim.WakeUp(error); });
}

// A node's, or a client's.
void Cluster::ChangeClock(Host& victim, const Fault& fault) {
  const bool is_bad = fault.what == FaultClass::kBadClock;
  const ClockChange change = is_bad ? DrawBadClock(fault) : DrawStrobe(fault, swarm_.drift);
  const Duration lasts = is_bad ? fault.lasts : swarm_.noise;
  const bool tries_leases = is_bad && MayReadStale(swarm_);
  if (!tries_leases && fault.Pick(kHow, 2) == 0)
    return workload_.OnClientClock(fault.choice, change, lasts);
  victim.ChangeClock(change);
  // [L1] A wrong clock harms a read lease only while its leader does not hear of its successor.
  if (tries_leases && fault.Pick(kWhen, 4) != 0) partitions_.Isolate(victim.id(), lasts);
  if (is_bad) queue_.After(lasts, [&victim] { victim.CorrectClock(); });
}

// A daemon on a node's machine, or on a client's. In half of the runs on clients' alone: what
// they do wrong then is not hidden by what a leader does wrong before.
void Cluster::SteerClock(Host& victim, const Fault& fault) {
  const bool is_about_clients = chance_.KeyOf(Subject::kClock) % 2 == 0;
  const Clock::PartsPerMillion rate = DrawSlew(fault);
  if (is_about_clients || fault.Pick(kHow, 2) == 0)
    return workload_.OnClientSteered(fault.choice, rate, fault.lasts);
  victim.SteerClock(rate);
  queue_.After(fault.lasts, [&victim] { victim.SteerClock(0); });
}

// Datagrams of one node, to all others.
void Cluster::Replay(const Fault& fault) {
  const NodeId from = PickVictim(fault).id();
  for (std::uint64_t to = 1; to <= hosts_.size(); ++to) {
    if (NodeId{to} != from) network_.Replay(from, NodeId{to}, Mix(fault.choice, to));
  }
}

}  // namespace paxos::sim
