#include "sim/world/cluster.h"

#include <utility>

#include "paxos/check.h"
#include "sim/audit/audit.h"
#include "sim/faults/clock_swarm.h"
#include "sim/members/operator.h"
#include "sim/members/swarm.h"
#include "sim/members/wishes.h"
#include "sim/world/aim.h"
#include "sim/world/fault_injector.h"
#include "sim/world/healing.h"
#include "sim/world/pinger.h"
#include "sim/world/unfit_disks.h"

namespace paxos::sim {
namespace {

Invariants::Options AssumedOf(const Swarm& swarm) {
  Invariants::Options assumed{swarm.nodes, swarm.replica.alpha, DriftMax(swarm.drift)};
  if (swarm.classes.Has(FaultClass::kBadClock)) assumed.drift_max = std::nullopt;
  assumed.spares = swarm.spares;
  return assumed;
}

bool CountsForALeader(const Message& message) {
  if (const auto* promise = std::get_if<Promise>(&message))
    return !paxos::detail::IsForRecovery(promise->ballot);
  return std::holds_alternative<Accepted>(message) ||
         std::holds_alternative<HeartbeatAck>(message) ||
         std::holds_alternative<ReadLeaseAck>(message);
}

}  // namespace

Cluster::Cluster(const Swarm& swarm, Workload& workload, Trace& trace)
    : swarm_(FittedTo(workload, swarm)),
      chance_(swarm.seed, &strikes_),
      workload_(workload),
      trace_(trace),
      queue_(chance_.KeyOf(Subject::kTies)),
      network_(queue_, chance_, swarm_.network, swarm_.machines(), *this),
      partitions_(queue_, network_, swarm_.nodes),
      sockets_(queue_, chance_, swarm_.sockets, *this),
      invariants_(AssumedOf(swarm_), *this),
      probes_(queue_, chance_, swarm_.replica.election_timeout_max, invariants_.log(), *this),
      proposals_(queue_, chance_, swarm_.replica.election_timeout_max, invariants_.log(), workload,
                 *this),
      compaction_(swarm_.machines(), invariants_.log(),
                  {.is_on_disk = workload.IsOnDisk(), .are_equal = workload.HasEqualSnapshots()}),
      traffic_(swarm_.machines(), swarm_.replica, *this),
      bounds_(swarm_.machines(), swarm_.replica),
      quiet_(swarm_, queue_),
      members_judge_(swarm_.machines(), members(), *this),
      lease_judge_(AssumedOf(swarm_).drift_max, *this),
      raise_judge_(*this, swarm_.spares > 0),
      operator_(std::make_unique<Operator>(*this)),
      audit_(std::make_unique<MachineAudit>(workload, invariants_.log(), swarm.seed)),
      observers_{audit_.get(), &invariants_, &members_judge_, &compaction_,
                 &traffic_,    &bounds_,     &quiet_,         &operator_->ambush()},
      disks_(std::make_unique<detail::UnfitDisks>(*this, hosts_, partitions_, workload, *operator_,
                                                  totals_.crashes)),
      injector_(std::make_unique<detail::FaultInjector>(*this, network_, partitions_, workload,
                                                        *operator_, *disks_, totals_.crashes)),
      healing_(std::make_unique<detail::Healing>(*this, hosts_, *operator_, *disks_)),
      aim_(std::make_unique<detail::Aim>(*this, partitions_)) {
  if (swarm_.classes.Has(FaultClass::kAim) && swarm_.has_timeouts) observers_.push_back(aim_.get());
  if (swarm_.classes.Has(FaultClass::kReadLeases)) observers_.push_back(&lease_judge_);
  if (swarm_.classes.Has(FaultClass::kUpgrade)) observers_.push_back(&raise_judge_);
  if (swarm_.classes.Has(FaultClass::kRollback)) observers_.push_back(&recovery_judge_);
  if (swarm_.has_timeouts) observers_.push_back(&raise_delay_judge_);
  if (!swarm_.has_two_versions) saves_newest_forms_.emplace(paxos::detail::SavePurpose{});
  if (swarm_.strikes) strikes_.Restrict(*swarm_.strikes);
  const HostWorld world{queue_,   chance_, swarm_,    trace_, network_,
                        sockets_, *this,   workload_, *this};
  for (std::uint64_t i = 1; i <= swarm_.machines(); ++i) hosts_.emplace_back(world, NodeId{i});
}

Cluster::~Cluster() = default;

void Cluster::Begin() {
  for (Host& each : hosts_) {
    queue_.At(Time{}, [&each] { each.Start(); });
  }
  CarryFrom(swarm_.faults.begin());
  if (!swarm_.classes.Has(FaultClass::kReadLeases)) probes_.ExpectConfirmationByVoters(members());
  if (swarm_.classes.Has(FaultClass::kBatches)) probes_.AskInBursts();
  if (HasPings(swarm_)) {
    pinger_ = std::make_unique<detail::Pinger>(*this);
    bounds_.AllowRests(RestMax(swarm_));
  }
  probes_.Begin();
  proposals_.Begin();
  workload_.Begin(*this);
}

// One after the other: the queue stays short.
void Cluster::CarryFrom(std::vector<Fault>::const_iterator next) {
  if (next == swarm_.faults.end()) return;
  queue_.At(next->at, [this, next] {
    CarryFrom(next + 1);
    if (!healing_->has_begun()) strikes_.Note(*next);
    Strike(*next);
  });
}

void Cluster::Strike(const Fault& fault) {
  if (!healing_->has_begun()) injector_->Inject(fault);
}

void Cluster::StrikeSoon(NodeId victim, const Fault& fault) {
  if (!swarm_.classes.Has(fault.what)) return;
  queue_.At(fault.at, [this, victim, fault] {
    if (!healing_->has_begun() && !host(victim).IsAbsent()) injector_->Inject(fault, &host(victim));
  });
}

bool Cluster::IsFit(NodeId node) const { return disks_->IsFit(node); }
bool Cluster::IsUp(NodeId node) const { return hosts_[node.value() - 1].IsUp(); }
const DiskImage& Cluster::image(NodeId node) const {
  return hosts_[node.value() - 1].disk().image();
}
Instant Cluster::clock(NodeId node) const { return hosts_[node.value() - 1].clock().Read(now()); }
Told Cluster::told_before(NodeId node) const { return hosts_[node.value() - 1].told_before(); }
const Replica* Cluster::replica(NodeId node) const { return host(node).replica(); }

Host* Cluster::Leader() {
  Host* leader = nullptr;
  const auto ballot_of = [](Host& each) {
    return each.program()->node().replica().proposer().leading()->ballot;
  };
  for (Host& each : hosts_) {
    if (!each.IsLeading()) continue;
    if (leader == nullptr || ballot_of(each) > ballot_of(*leader)) leader = &each;
  }
  return leader;
}

std::vector<NodeId> Cluster::Present() const {
  std::vector<NodeId> nodes;
  nodes.reserve(hosts_.size());
  for (const Host& each : hosts_) {
    if (!each.IsAbsent() && (each.IsUp() || !members().WasRemoved(each.id())))
      nodes.push_back(each.id());
  }
  return nodes;
}

// It is told the members of this moment, as `lockd join` is.
void Cluster::Join(NodeId node, Duration delay) {
  std::vector<MemberInfo> known;
  for (const MemberInfo& member : members().newest().configuration.members)
    known.push_back(SimulatedMember(member.node));
  known.push_back(SimulatedMember(node));
  host(node).Join(std::move(known));
  healing_->OnJoined(node);
  queue_.After(delay, [this, node] { host(node).Start(); });
}

// ---- connections ----------------------------------------------------------------------------

Introduction Cluster::Introduce(NodeId node) const {
  const Host& one = host(node);
  return {node, one.lives(), one.program()->node().durable()};
}

bool Cluster::MayConnect(const Introduction& a, const Introduction& b) {
  return disks_->MayConnect(a, b);
}

Status Cluster::Greet(NodeId node, std::uint64_t life, PersistSeq durable) {
  return disks_->Greet(node, life, durable);
}

// Datagrams have no hellos: a node that starts hears of those in reach.
void Cluster::OnLinkUp(NodeId node, NodeId peer) {
  const bool is_heard =
      swarm_.network.style == LinkStyle::kStreams || disks_->IsReachable(node, peer);
  const Replica* other = is_heard ? replica(peer) : nullptr;
  const std::uint64_t version = other != nullptr ? other->configurations().newest().version : 0;
  const Levels levels = host(peer).announced_levels();
  if (!pinger_) return host(node).OnLinkUp(peer, levels, version);
  host(node).InOneTurn([&] {
    pinger_->EndOldLink(node, peer);
    host(node).OnLinkUp(peer, levels, version);
    pinger_->OnLinkUp(node, peer);
  });
}

void Cluster::OnLinkDown(NodeId node, NodeId peer) {
  if (pinger_) pinger_->OnLinkDown(node, peer);
  host(node).OnLinkDown(peer);
}

// ---- what observers are told ----------------------------------------------------------------

void Cluster::OnStart(NodeId node, const DiskImage& image) {
  for (Observer* each : observers_) each->OnStart(node, image);
}
void Cluster::OnStop(NodeId node) {
  proposals_.OnStop(node);
  if (pinger_) pinger_->OnStop(node);
  if (!disks_->AreAllFit()) queue_.After(Duration{0}, [this] { disks_->RetireForgotten(); });
  for (Observer* each : observers_) each->OnStop(node);
}
// [N1] A disk that was rolled back has forgotten what its node may say.
void Cluster::OnSend(const Envelope& envelope) {
  probes_.OnSend(envelope);
  const bool is_no_vote = NeedsNoVote(envelope.message);
  PAXOS_CHECK("N1", is_no_vote || !host(envelope.from).disk().IsRolledBack(), envelope);
  if (const Replica* sender = replica(envelope.from); sender != nullptr && sender->IsRecovering())
    PAXOS_CHECK("N2", !CountsForALeader(envelope.message), envelope);
  if (std::holds_alternative<TakeOver>(envelope.message)) successor_ = envelope.to;
  healing_->OnSend(envelope);
  for (Observer* each : observers_) each->OnSend(envelope);
}
void Cluster::NoteCampaign(const std::vector<Record>& batch) {
  for (const Record& record : batch) {
    if (std::holds_alternative<BallotUsedRecord>(record)) proposals_.OnCampaign();
  }
}
void Cluster::OnArrive(const Envelope& envelope) {
  for (Observer* each : observers_) each->OnArrive(envelope);
}
void Cluster::OnConnected(NodeId node, NodeId peer) {
  for (Observer* each : observers_) each->OnConnected(node, peer);
}
void Cluster::OnTurnEnd(NodeId id, const Node& node) {
  for (Observer* each : observers_) each->OnTurnEnd(id, node);
}
void Cluster::OnWrite(NodeId node, const std::vector<Record>& batch, PersistSeq seq) {
  NoteCampaign(batch);
  healing_->OnWrite(node, batch);
  for (Observer* each : observers_) each->OnWrite(node, batch, seq);
}
void Cluster::OnStored(NodeId node, const std::vector<Record>& batch, PersistSeq seq) {
  const std::size_t removed = members().newest().removed.size();
  for (Observer* each : observers_) each->OnStored(node, batch, seq);
  audit_->CatchUp();
  totals_.member_changes = members().completed();
  if (members().newest().removed.size() > removed)
    queue_.After(Duration{0}, [this] { disks_->RetireForgotten(); });
  disks_->RollBackAtVote(node, batch);
}
void Cluster::OnSnapshotTaken(NodeId node, const SnapshotInfo& snapshot, const std::string& state) {
  for (Observer* each : observers_) each->OnSnapshotTaken(node, snapshot, state);
  if (workload_.HasEqualSnapshots() && !workload_.IsOnDisk())
    digests_.Compare(node, snapshot.position.last_index, state);
}
void Cluster::OnNaming(NodeId node, const SnapshotNaming& naming) {
  for (Observer* each : observers_) each->OnNaming(node, naming);
}
void Cluster::OnRestored(NodeId node, const SnapshotInfo& snapshot) {
  for (Observer* each : observers_) each->OnRestored(node, snapshot);
  digests_.Compare(node, snapshot.position.last_index, host(node).program()->Snapshot(),
                   Mistake::kRestoredNodeDiffers);
}
void Cluster::OnApply(NodeId node, const ApplyContext& context, const Applied& applied) {
  ++totals_.applied;
  for (Observer* each : observers_) each->OnApply(node, context, applied);
  if (StateDigests::IsCompared(context.index) && !host(node).LendsMachine())
    digests_.Compare(node, context.index, host(node).program()->Snapshot());
}
void Cluster::OnOutcome(NodeId node, const Done& outcome) {
  proposals_.OnOutcome(outcome);
  for (Observer* each : observers_) each->OnOutcome(node, outcome);
}
void Cluster::OnRead(NodeId node, const Done& outcome) {
  probes_.OnRead(node, outcome);
  for (Observer* each : observers_) each->OnRead(node, outcome);
}
void Cluster::OnBatch(NodeId node, SocketId socket, std::string_view batch) {
  host(node).InOneTurn([&] { ServerSockets::OnBatch(node, socket, batch); });
}
void Cluster::AskReadsInOneTurn(NodeId node, const std::vector<ReadId>& reads) {
  host(node).InOneTurn([&] { ReadTargets::AskReadsInOneTurn(node, reads); });
}
void Cluster::AskRead(NodeId node, ReadId read) {
  host(node).Do([read](Program& program, Instant now) { program.node().Read(now, read); });
}
bool Cluster::AskProposal(NodeId node, ProposalId proposal, const Command& command) {
  if (!host(node).IsUp()) return false;
  host(node).Do([proposal, command](Program& program, Instant now) {
    program.node().Propose(now, proposal, command);
  });
  return true;
}
void Cluster::OnLead(NodeId node, const Ballot& ballot) {
  PAXOS_CHECK("N2", !paxos::detail::IsForRecovery(ballot), node, ballot);
  ++totals_.leader_changes;
  if (std::exchange(successor_, NodeId{}) == node) ++totals_.handovers;
  probes_.OnLead();
  proposals_.OnLead();
  for (Observer* each : observers_) each->OnLead(node, ballot);
}
void Cluster::OnStepDown(NodeId node) {
  for (Observer* each : observers_) each->OnStepDown(node);
}
void Cluster::OnRemoved(NodeId node) {
  for (Observer* each : observers_) each->OnRemoved(node);
}

// ---- the end --------------------------------------------------------------------------------

void Cluster::Conclude() const {
  proposals_.Conclude();
  audit_->Conclude();
}

void Cluster::Heal() {
  trace_.Add(now(), EventKind::kHeal, NodeId{});
  operator_->GiveUp();
  proposals_.Stop();
  network_.Calm();
  sockets_.Calm();
  disks_->Calm();
  aim_->Calm();
  healing_->Begin();
  workload_.OnHeal();
  healing_->ResignOnceMore();
}

bool Cluster::MustResign() const { return healing_->must_resign(); }
bool Cluster::Return() { return healing_->Return(); }
bool Cluster::Repair() { return healing_->Repair(); }
bool Cluster::IsBeyondRepair() const { return healing_->IsBeyondRepair(); }

bool Cluster::MustStandStill() const {
  return healing_->HasLostQuorum() && members().newest().number() == 0 &&
         operator_->Outlook().size() == 1;
}

NodeId Cluster::WhoHeals() const { return healing_->WhoHeals(); }
NodeId Cluster::WhoIsDamaged() const { return healing_->WhoIsDamaged(); }

std::string Cluster::WhyNotSettled() {
  if (std::string why = healing_->WhyNotSettled(); !why.empty()) return why;
  if (const auto node = proposals_.WhoOwes())
    return "node " + std::to_string(node->value()) + " has not said what became of a proposal";
  return {};
}

}  // namespace paxos::sim
