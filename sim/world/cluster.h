// A simulated cluster: machines, wires, sockets, invariants, and the timeline of faults that is
// carried out on them.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "paxos/snapshots/save_purpose.h"
#include "sim/faults/partitions.h"
#include "sim/judges/bounds.h"
#include "sim/judges/compaction.h"
#include "sim/judges/invariants.h"
#include "sim/judges/proposal_probes.h"
#include "sim/judges/read_leases.h"
#include "sim/judges/read_probes.h"
#include "sim/judges/recoveries.h"
#include "sim/judges/state_digests.h"
#include "sim/judges/traffic.h"
#include "sim/judges/upgrades.h"
#include "sim/members/judge.h"
#include "sim/world/host.h"
#include "sim/world/quiet_world.h"

namespace paxos::sim {

class MachineAudit;
class Operator;
namespace detail {
class Aim;
class FaultInjector;
class Healing;
class Pinger;
class UnfitDisks;
}  // namespace detail

class Cluster final : private NetworkEvents,
                      private ServerSockets,
                      private NodeViews,
                      private ReadTargets,
                      private ProposalTargets,
                      private Greeter,
                      private Observer {
 public:
  // All must outlive the cluster.
  Cluster(const Swarm& swarm, Workload& workload, Trace& trace);
  ~Cluster() override;

  // Another who is told of everything.
  void AddObserver(Observer& observer) { observers_.push_back(&observer); }

  // Starts every node and schedules the faults.
  void Begin();
  bool RunNext(Time end) { return queue_.RunNext(end); }

  // Ends the noise: a random quorum lives, undisturbed; the rest is dead for good, but for one node
  // perhaps, the straggler: it hears nobody any more, or comes back when the others have settled.
  void Heal();

  // ---- for workloads
  [[nodiscard]] EventQueue& queue() { return queue_; }
  [[nodiscard]] Time now() const override { return queue_.now(); }
  [[nodiscard]] const Chance& chance() const { return chance_; }
  [[nodiscard]] const Swarm& swarm() const { return swarm_; }
  [[nodiscard]] Trace& trace() { return trace_; }
  [[nodiscard]] Sockets& sockets() { return sockets_; }
  [[nodiscard]] Invariants& invariants() { return invariants_; }
  [[nodiscard]] const Invariants& invariants() const { return invariants_; }
  [[nodiscard]] ReadProbes& probes() { return probes_; }
  [[nodiscard]] const QuietWorld& quiet() const { return quiet_; }
  // Of machines. Where members change, some have not joined yet and some were removed.
  [[nodiscard]] std::size_t size() const override { return hosts_.size(); }
  [[nodiscard]] Host& host(NodeId node) { return hosts_[node.value() - 1]; }
  [[nodiscard]] const Host& host(NodeId node) const { return hosts_[node.value() - 1]; }
  [[nodiscard]] bool IsUp(NodeId node) const override;
  // The node that leads in the highest ballot; null if none does.
  [[nodiscard]] Host* Leader();

  // ---- members
  // Members may change in this run.
  [[nodiscard]] bool HasChanges() const { return swarm_.spares > 0; }
  // Who they are, by the chosen log.
  [[nodiscard]] const MemberLog& members() const { return invariants_.choices().members(); }
  // The founders and the machines that have joined, but for those that were removed and are down.
  [[nodiscard]] std::vector<NodeId> Present() const;
  // No fault has struck its disk.
  [[nodiscard]] bool IsFit(NodeId node) const;
  // An absent machine gets a new disk, and starts after `delay`.
  void Join(NodeId node, Duration delay);
  // Carries out a fault that is not in the timeline, since it follows from one that is.
  void Strike(const Fault& fault);
  // The same to this node, after the turn that is under way, if the run has faults of that class.
  void StrikeSoon(NodeId victim, const Fault& fault);

  // Asked again and again after Heal. Empty, or why not yet: no leader, or a node that has not
  // applied all that was chosen when it was asked first, or differs from another.
  [[nodiscard]] std::string WhyNotSettled();
  // The healing has one more resignation in store.
  [[nodiscard]] bool MustResign() const;
  // The others have settled: a straggler that comes back does so. False if there is none.
  bool Return();
  // They have settled again: an operator replaces a member. False if members do not change.
  bool Repair();
  // The history is complete.
  void Conclude() const;
  // Too many disks are unfit, so nothing is asked of the cluster any more.
  [[nodiscard]] bool IsBeyondRepair() const;
  // Then nobody may lead, unless a change of members may have left a quorum, or only data is lost.
  [[nodiscard]] bool MustStandStill() const;
  // [H1] A survivor that still lacks a part of its state, or of its disk; 0 if there is none.
  [[nodiscard]] NodeId WhoHeals() const;
  [[nodiscard]] NodeId WhoIsDamaged() const;

  struct Totals {
    std::uint64_t leader_changes = 0;
    std::uint64_t crashes = 0;
    std::uint64_t applied = 0;
    std::uint64_t member_changes = 0;  // that have come to their end
    std::uint64_t handovers = 0;       // leaders that were told to take over
  };
  [[nodiscard]] const Totals& totals() const { return totals_; }
  // The faults so far, those that hit single messages included.
  [[nodiscard]] const std::vector<Fault>& faults() const { return strikes_.happened(); }
  [[nodiscard]] const Network& network() const { return network_; }
  [[nodiscard]] const Network::Totals& network_totals() const { return network_.totals(); }

 private:
  // ---- NetworkEvents, ServerSockets
  void OnMessage(const Envelope& envelope) override { host(envelope.to).OnMessage(envelope); }
  void OnLinkUp(NodeId node, NodeId peer) override;
  void OnLinkDown(NodeId node, NodeId peer) override;
  [[nodiscard]] Introduction Introduce(NodeId node) const override;
  [[nodiscard]] bool MayConnect(const Introduction& a, const Introduction& b) override;
  void OnBytes(NodeId node, SocketId socket, std::string_view bytes) override {
    host(node).OnBytes(socket, bytes);
  }
  void OnBatch(NodeId node, SocketId socket, std::string_view batch) override;
  void OnClosed(NodeId node, SocketId socket) override { host(node).OnClosed(socket); }
  // ---- NodeViews
  [[nodiscard]] const DiskImage& image(NodeId node) const override;
  [[nodiscard]] Instant clock(NodeId node) const override;
  [[nodiscard]] Told told_before(NodeId node) const override;
  [[nodiscard]] const Replica* replica(NodeId node) const override;
  // ---- ReadTargets
  void AskRead(NodeId node, ReadId read) override;
  void AskReadsInOneTurn(NodeId node, const std::vector<ReadId>& reads) override;
  // ---- ProposalTargets
  bool AskProposal(NodeId node, ProposalId proposal, const Command& command) override;
  // ---- Greeter
  [[nodiscard]] Status Greet(NodeId node, std::uint64_t life, PersistSeq durable) override;
  // ---- Observer
  void OnStart(NodeId node, const DiskImage& image) override;
  void OnStop(NodeId node) override;
  void OnSend(const Envelope& envelope) override;
  void OnArrive(const Envelope& envelope) override;
  void OnConnected(NodeId node, NodeId peer) override;
  void OnTurnEnd(NodeId id, const Node& node) override;
  void OnWrite(NodeId node, const std::vector<Record>& batch, PersistSeq seq) override;
  void OnStored(NodeId node, const std::vector<Record>& batch, PersistSeq seq) override;
  void OnSnapshotTaken(NodeId node, const SnapshotInfo& snapshot,
                       const std::string& state) override;
  void OnNaming(NodeId node, const SnapshotNaming& naming) override;
  void OnRestored(NodeId node, const SnapshotInfo& snapshot) override;
  void OnApply(NodeId node, const ApplyContext& context, const Applied& applied) override;
  void OnOutcome(NodeId node, const Done& outcome) override;
  void OnRead(NodeId node, const Done& outcome) override;
  void OnLead(NodeId node, const Ballot& ballot) override;
  void OnStepDown(NodeId node) override;
  void OnRemoved(NodeId node) override;

  void CarryFrom(std::vector<Fault>::const_iterator next);
  void NoteCampaign(const std::vector<Record>& batch);

  Swarm swarm_;
  Strikes strikes_;
  Chance chance_;
  Workload& workload_;
  Trace& trace_;
  EventQueue queue_;
  Network network_;
  Partitions partitions_;
  Sockets sockets_;
  Invariants invariants_;
  std::deque<Host> hosts_;
  ReadProbes probes_;
  ProposalProbes proposals_;
  CompactionJudge compaction_;
  Traffic traffic_;
  Bounds bounds_;
  QuietWorld quiet_;
  StateDigests digests_;
  MembersJudge members_judge_;
  ReadLeaseJudge lease_judge_;
  RaiseJudge raise_judge_;
  RaiseDelayJudge raise_delay_judge_{*this};
  detail::RecoveryJudge recovery_judge_{hosts_, members()};
  std::unique_ptr<Operator> operator_;
  std::unique_ptr<MachineAudit> audit_;
  std::vector<Observer*> observers_;
  NodeId successor_{};  // who was told to take over, until somebody leads
  Totals totals_;
  std::unique_ptr<detail::UnfitDisks> disks_;
  std::unique_ptr<detail::FaultInjector> injector_;
  std::unique_ptr<detail::Healing> healing_;
  std::unique_ptr<detail::Aim> aim_;
  std::unique_ptr<detail::Pinger> pinger_;  // null in a run without pings
  // Judges compare the nodes' snapshots with their own, whatever level the log has. But a former
  // version must be able to read what the new one saves [U3].
  std::optional<paxos::detail::SavingFor> saves_newest_forms_;
};

}  // namespace paxos::sim
