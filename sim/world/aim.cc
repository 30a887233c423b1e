#include "sim/world/aim.h"

#include <utility>
#include <vector>

#include "sim/faults/program_versions.h"

namespace paxos::sim::detail {

Aim::Aim(Cluster& cluster, Partitions& partitions)
    : cluster_(cluster),
      partitions_(partitions),
      random_(cluster.chance().Of(Subject::kAim)),
      rest_(LogUniform(random_, seconds{1}, seconds{10})) {}

// ---- the moments ----------------------------------------------------------------------------

// Two quick restarts: the second process must honour what the first has inherited.
void Aim::OnStart(NodeId node, const DiskImage& /*image*/) {
  if (cluster_.host(node).lives() == 1 || !Takes(3)) return;
  Restart(node, Moment());
  if (HasUpgrades(cluster_.swarm())) UpgradeDuringCut();
}

void Aim::OnSend(const Envelope& envelope) {
  LeaveAloneWithNewVoter(envelope.from);
  const auto* prepare = std::get_if<Prepare>(&envelope.message);
  if (prepare != nullptr && std::exchange(last_prepared_, prepare->ballot) != prepare->ballot &&
      Takes(4))
    Duel(envelope.from);
  const auto* accept = std::get_if<Accept>(&envelope.message);
  if (accept == nullptr || accept->slot <= last_special_ || IsForStateMachine(*accept->entry))
    return;
  last_special_ = accept->slot;
  if (is_calm_ || random_.Chance(1, 2)) return;
  if (!RaiseOf(*accept->entry)) return AroundChange(envelope.from);
  if (HasUpgrades(cluster_.swarm())) UpgradeDuringCut();
}

// [K1] As for a damaged WAL: in any state of the node, and often with nothing new to commit.
void Aim::AskForCheckpoint(NodeId id) {
  next_checkpoint_ = cluster_.now() + Elections(0, 4);
  After(Duration{}, [this, id] {
    cluster_.host(id).Do(
        [](Program& program, Instant /*now*/) { program.node().AskForCheckpoint(); });
  });
}

// A snapshot that carries a change of members: it is taken before the change is in force.
void Aim::OnTurnEnd(NodeId id, const Node& node) {
  const Configurations& known = node.replica().configurations();
  if (known.IsChanging() && cluster_.swarm().classes.Has(FaultClass::kSnapshots) &&
      std::exchange(version_, known.newest().version) < known.newest().version) {
    After(Duration{}, [this, id] {
      cluster_.host(id).Do(
          [](Program& program, Instant /*now*/) { program.node().AskForSnapshot(); });
    });
  }
  if (node.replica().IsOfMachineOnDisk() && cluster_.now() >= next_checkpoint_)
    AskForCheckpoint(id);
  if (cluster_.now() < next_look_ ||
      !node.replica().HoldsReadLease(cluster_.host(id).clock().Read(cluster_.now())))
    return;
  next_look_ = cluster_.now() + Elections(1, 4);
  if (Takes(2)) ElectWithinLease(id);
}

// The third candidate then finds the votes of both.
void Aim::OnLead(NodeId node, const Ballot& /*ballot*/) {
  if (node != duelist_) return;
  duelist_ = {};
  Restart(node, LogUniform(random_, milliseconds{1}, cluster_.swarm().replica.heartbeat_interval));
}

void Aim::OnNaming(NodeId node, const SnapshotNaming& naming) {
  const bool carries_change = naming.snapshot.members.configurations.size() > 1;
  if (carries_change && random_.Chance(1, 2)) Restart(node, Moment());
}

// ---- the strikes ----------------------------------------------------------------------------

// A rival campaigns in the same round, and is heard only when the candidate has begun to lead.
void Aim::Duel(NodeId candidate) {
  const NodeId rival = Anybody();
  if (rival <= candidate || !cluster_.swarm().classes.Has(FaultClass::kClog)) return;
  duelist_ = rival;
  const Duration lasts = Moment();
  const Duration leads_for = DurationBetween(random_, Duration{}, lasts);
  const Duration is_away_for = lasts + Moment();
  After(Duration{}, [=, this] {
    partitions_.Arrange(cluster_.Present());
    partitions_.ClogFor(rival, Duration{}, lasts);
    partitions_.ClogFor(candidate, leads_for, is_away_for);
  });
  After(Duration{1}, [this, rival] { cluster_.host(rival).Campaign(); });
}

// The leader goes on answering reads, while those who have granted its lease forget it once or
// twice, and are in a hurry to elect another.
void Aim::ElectWithinLease(NodeId leader) {
  const Duration beat = cluster_.swarm().replica.heartbeat_interval;
  Isolate(leader, Elections(1, 3));
  const std::uint64_t restarts = random_.Below(3);
  for (const NodeId node : cluster_.Present()) {
    if (node == leader) continue;
    for (std::uint64_t i = 0; i < restarts; ++i) Restart(node, static_cast<int>(i) * beat / 3);
  }
  for (int i = 0; i < 3; ++i) {
    const NodeId rival = Anybody();
    if (rival == leader) continue;
    After(DurationBetween(random_, Duration{}, 3 * beat),
          [this, rival] { cluster_.host(rival).Campaign(); });
  }
}

// One node changes its program unseen, while the others come to the newest.
void Aim::UpgradeDuringCut() {
  const NodeId hidden = Anybody();
  const Duration lasts = Elections(1, 8);
  Isolate(hidden, lasts);
  for (const NodeId node : cluster_.Present())
    if (node == hidden || random_.Chance(1, 2))
      Restart(node, DurationBetween(random_, Duration{}, lasts));
}

// A disk comes back as it was before the change, or a node misses the change and needs a snapshot.
void Aim::AroundChange(NodeId leader) {
  const NodeId victim = Anybody();
  if (random_.Chance(1, 2)) {
    const Duration lasts = LogUniform(random_, milliseconds{10}, seconds{5});
    return cluster_.StrikeSoon(victim,
                               {cluster_.now(), FaultClass::kRollback, random_.Next(), lasts});
  }
  if (victim != leader) Isolate(victim, Elections(1, 12));
}

// [M1] The leader has just learned that a voter is replaced, and tells only the new one. That one's
// last vote is then in the first slot of its configuration, and comes late to the next leader.
void Aim::LeaveAloneWithNewVoter(NodeId leader) {
  const Replica* replica = cluster_.host(leader).replica();
  if (replica == nullptr || replica->configurations().newest().version <= told_version_) return;
  told_version_ = replica->configurations().newest().version;
  const Swarm& swarm = cluster_.swarm();
  const std::vector<MemberLog::Version>& versions = cluster_.members().versions();
  if (is_calm_ || !swarm.classes.Has(FaultClass::kPartition) || told_version_ >= versions.size())
    return;
  const NodeSet& old_voters = versions[told_version_ - 1].voters;
  if (old_voters == versions[told_version_].voters || random_.Chance(1, 2)) return;
  const Duration alone_for = swarm.replica.election_timeout_min;
  partitions_.Arrange(cluster_.Present());
  for (const NodeId node : old_voters)
    if (node != leader) partitions_.Isolate(node, alone_for + milliseconds{1});
  After(alone_for, [this, leader] { Isolate(leader, Elections(3, 8)); });
}

// ---- the means ------------------------------------------------------------------------------

bool Aim::Takes(std::uint64_t one_in) {
  if (is_calm_ || cluster_.now() < next_ || !random_.Chance(1, one_in)) return false;
  next_ = cluster_.now() + rest_;
  return true;
}

Duration Aim::Elections(std::int64_t least, std::int64_t most) {
  const Duration election = cluster_.swarm().replica.election_timeout_max;
  return DurationBetween(random_, least * election, most * election);
}

Duration Aim::Moment() {
  return LogUniform(random_, milliseconds{1}, cluster_.swarm().replica.election_timeout_max);
}

NodeId Aim::Anybody() {
  const std::vector<NodeId> nodes = cluster_.Present();
  return nodes[random_.Below(nodes.size())];
}

void Aim::Restart(NodeId node, Duration after) {
  const Duration lasts = LogUniform(random_, microseconds{100}, milliseconds{10});
  cluster_.StrikeSoon(node, {cluster_.now() + after, FaultClass::kCrash, random_.Next(), lasts});
}

void Aim::Isolate(NodeId node, Duration lasts) {
  if (!cluster_.swarm().classes.Has(FaultClass::kPartition)) return;
  After(Duration{}, [this, node, lasts] {
    const Fault fault{cluster_.now(), FaultClass::kPartition, node.value(), lasts};
    cluster_.trace().Add(cluster_.now(), EventKind::kFault, NodeId{}, fault);
    partitions_.Arrange(cluster_.Present());
    partitions_.Isolate(node, lasts);
  });
}

void Aim::After(Duration delay, std::function<void()> strike) {
  cluster_.queue().After(delay, [this, strike = std::move(strike)] {
    if (!is_calm_) strike();
  });
}

}  // namespace paxos::sim::detail
