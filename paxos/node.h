// Runs a replica: carries out what the replica asks for, in the one order that is safe. It writes
// to the disk, then sends messages, then applies commands, then reports outcomes (the last two
// alternate with ReplicaOptions::reports_while_applying). It uses one thread, no locks, and no
// clock of its own. lockd and the simulator run this same class.
//
// The owner passes in inputs as they come, and calls Drain(now) at the end of each turn of its
// loop. Whatever came in during a turn shares a slot of the log, a batch for the disk, and a write
// to the network. Events come only from Drain, never from inside an input.
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "paxos/apply/applier.h"
#include "paxos/apply/snapshot_carrier.h"
#include "paxos/node_status.h"
#include "paxos/options.h"
#include "paxos/replica/replica.h"
#include "paxos/state_machine.h"
#include "paxos/storage.h"
#include "paxos/transport.h"
#include "quorate/result.h"

namespace paxos {
namespace detail {
// What a MachineOwner needs of its node.
struct ApplyParts {
  const Backlog& backlog;
  const Applier& applier;
  SnapshotCarrier& snapshots;
};
}  // namespace detail

// What a node tells its owner. All calls come from Drain(); an implementation may call the node's
// inputs from them.
class NodeEvents {
 public:
  virtual ~NodeEvents() = default;
  // A command was applied: in log order, on every node, and again during a replay.
  virtual void OnApplied(const ApplyContext& /*context*/, const Applied& /*applied*/) {}
  // The state machine was given a snapshot, and goes on after it: at a start, or when its peers
  // had forgotten the commands that it lacked. Those are never told by OnApplied [F1]. A machine on
  // disk starts after its checkpoint, which is told as a snapshot without bytes.
  virtual void OnRestored(const SnapshotInfo& /*snapshot*/) {}
  // The state could not be saved, what came from a peer was of no use, or the newest snapshot
  // cannot be read. The log grows until it can be cut; the node tries again by itself [F1].
  virtual void OnSnapshotLost(const Status& /*why*/) {}
  // The outcome of Propose. `reply` is what Apply returned for it, if it was chosen and has one.
  virtual void OnProposal(const Done& outcome, const std::optional<std::string>& reply) = 0;
  // The outcome of Read: the state machine now reflects everything the read must see.
  virtual void OnRead(const Done& /*outcome*/) {}
  // Leadership came or went. Told before the outcomes that follow from it, so that an owner never
  // takes what a later ballot decided for an answer of its own.
  virtual void OnRole() {}
  // A new configuration was chosen: Node::members says who belongs to it. Not told of those that a
  // start replays.
  virtual void OnMembers() {}
  // The cluster has removed this node and needs it no more [M1]. It takes no part from here on, and
  // its process should end. Its disk is of no further use.
  virtual void OnRemoved() {}
  // The disk failed: the node takes no part any more. The process should end with exit code 74.
  virtual void OnFailed(const Status& why) = 0;
};

class Node final : public StorageEvents {
 public:
  // All must outlive the node. `options` must be valid.
  Node(const ReplicaOptions& options, Storage& storage, Transport& transport, StateMachine& machine,
       NodeEvents& events);
  // A copy goes on from the same state, with the same storage, transport, machine and events: the
  // exhaustive checker branches in this way.
  Node(const Node&) = default;
  Node& operator=(const Node&) = delete;

  // Recovers from the storage and replays the chosen log into the state machine, `replay_progress`
  // (if given) being told after each slot how far it is. Before any input. kForeign: the disk is
  // for other members or another alpha than the options name. If a storage that Heals has lost a
  // part of that log, the node starts all the same, and gets the part from its peers [H1].
  Status Start(Instant now, const std::function<void(Slot at, Slot of)>& replay_progress = {});

  // ---- inputs; any number of them, then Drain. The storage calls without a time: what it says is
  // taken in by Drain. With read leases, read the clock for Receive after the message has arrived,
  // and for Read or the next Drain after the read was asked for [L1].
  void Receive(Instant now, const Envelope& envelope);
  void OnTime(Instant now);
  void Propose(Instant now, ProposalId id, Command command, Urgency urgency = Urgency::kUser);
  void Read(Instant now, ReadId id);
  void OnLinkUp(Instant now, NodeId peer);
  void OnLinkDown(Instant now, NodeId peer);
  // Internal, for links on a trunk: see Replica.
  void OnPings(Instant now, NodeId peer, detail::Pings pings);
  // Internal: see Replica.
  void OnReach(detail::Reach reach) {
    if (TakesInput()) replica_->OnReach(reach);
  }
  // The machine was suspended: see Replica.
  void OnResume(Instant now);
  // What a peer's program understands, as it connects: its announced_levels() [U1].
  void OnPeerLevels(NodeId peer, const Levels& levels);
  // The version of the newest configuration that a peer knows, as it connects [N1].
  void OnPeerVersion(std::uint64_t version);
  // An earlier process has seen so much on the disk of a member: see Replica.
  void OnWitnessed(NodeId node, PersistSeq seq);
  // A server of another installation has spoken in the name of a member, or at its address [N3].
  void OnStranger(Instant now, NodeId node);
  // The process of a member is starting, and has no link yet. Tell it again each second [N2].
  void OnPeerStarting(Instant now, NodeId peer);
  void OnDurable(PersistSeq seq) override;
  void OnWriteFailed(const Status& why) override;
  void OnSnapshotSaved(const SnapshotInfo& snapshot) override;
  void OnSnapshotReceived(const SnapshotInfo& snapshot, std::uint64_t bytes) override;
  void OnSnapshotLost(Slot mark, const Status& why) override;
  void OnWorkDone() override {}  // Drain looks
  void OnEntriesDamaged(Slot last, const Status& why) override;
  void OnSnapshotDamaged(const SnapshotInfo& snapshot, const Status& why) override;
  void OnDamageRepaired(const Status& what) override { snapshots_.Note(what); }
  // For backups: the state is saved soon, if the log is at kSnapshotLevel. compaction().newest() of
  // the replica then says which snapshot this is, and ReadSnapshot reads that one, as Storage does.
  void AskForSnapshot();
  [[nodiscard]] Result<std::string> ReadSnapshot(Instant now, const SnapshotInfo& snapshot,
                                                 std::uint64_t offset, std::size_t bytes_max);
  // A machine on disk commits soon: see DiskState::WantsCheckpoint.
  void AskForCheckpoint();
  // [C4] A leader has all members save their state at one slot, and NodeStatus::comparison then
  // says who differs. Ask again until that has a slot of at least `since`, such as `chosen` + 1.
  void CompareStates(Slot since);
  // Why a snapshot was lost last; ok if none ever was.
  [[nodiscard]] const Status& snapshot_failure() const { return snapshots_.failure(); }
  // Internal.
  [[nodiscard]] const detail::RefusedSnapshot& refused_snapshot() const {
    return snapshots_.refused();
  }
  // For tests and operators: see Replica.
  void Campaign(Instant now);
  void Resign(Instant now);

  // [M1] Adds, replaces, removes or updates a member; makes `to` the leader, or with 0 the best of
  // the other voters. Ask again until the answer is kDone or kRefused: see members/change.h.
  ChangeAnswer ChangeMembers(Instant now, const MemberChange& change);
  ChangeAnswer HandOver(Instant now, NodeId to = NodeId{});
  // [C5] [U3] See Replica.
  ChangeAnswer KeepState(Instant now, std::uint64_t token);
  void LimitMachineLevel(std::uint32_t level) {
    if (TakesInput()) replica_->LimitMachineLevel(level);
  }

  // [U2] A clean stop that leaves nothing to replay: BeginToStop, then SaveForStop once the replica
  // IsSettled or some heartbeats have passed, and then turns until HasSavedForStop.
  void BeginToStop() {
    if (TakesInput()) replica_->BeginToStop();
  }
  void SaveForStop(Instant now) {
    if (TakesInput()) replica_->SaveForStop(now);
  }
  [[nodiscard]] bool HasSavedForStop() const {
    return replica_->HasSavedForStop() && !backlog_.HasWork() && IsAllDurable();
  }
  // The last command that was applied, and the digest of all replies up to there.
  [[nodiscard]] ReplyCheck replies() const {
    return {applier_.replies().index, applier_.replies().digest};
  }
  // [U2] Before Start: what an earlier run has had there. If the replies come out otherwise, the
  // node fails with `refusal`.
  void ExpectReplies(const ReplyCheck& earlier, Status refusal) {
    applier_.Expect(earlier, std::move(refusal));
  }
  // Before Start. If the log is whole, the start replays all of it, and replaces the snapshot.
  void PreferLogToSnapshot() { snapshots_.PreferLog(); }

  // ---- the end of a turn
  void Drain(Instant now);
  // Without this, Drain applies all that is chosen, and sends no heartbeat meanwhile. With it,
  // Drain asks `is_over` before each command, read and save, and leaves the rest in a backlog for
  // the next turn, which next_wakeup asks for. The argument is the `now` of Drain, and so tells
  // turns apart. Events may then see a slot half applied. net::Slices is such a function.
  void SliceBy(std::function<bool(Instant turn)> is_over) { applier_.SliceBy(std::move(is_over)); }
  // Internal, after Start: `owner` runs the state machine from here on.
  detail::ApplyParts HandMachineTo(detail::MachineOwner& owner) {
    applier_.SetOwner(owner);
    return {backlog_, applier_, snapshots_};
  }

  // When OnTime wants to be called next.
  [[nodiscard]] Instant next_wakeup() const;
  [[nodiscard]] bool failed() const { return failure_.has_value(); }
  // Everything up to here is on this node's disk.
  [[nodiscard]] PersistSeq durable() const { return durable_; }
  [[nodiscard]] bool IsAllDurable() const { return durable_ >= issued_; }
  // The state machine has had all commands up to this slot.
  [[nodiscard]] Slot applied() const { return applier_.applied(); }
  [[nodiscard]] BacklogStatus backlog() const { return backlog_.status(now_); }
  // A slice runs, and nobody else may touch the state machine (session/apply_scheduler.h).
  [[nodiscard]] bool IsMachineLent() const { return applier_.IsLent(); }
  // For operators, at any time, during a replay too.
  [[nodiscard]] NodeStatus status() const;
  // After Start.
  [[nodiscard]] DamageStatus damage() const { return snapshots_.damage(*replica_); }
  [[nodiscard]] MembersStatus members(Instant now) const { return replica_->members(now); }
  [[nodiscard]] const Replica& replica() const { return *replica_; }

  // What its further behaviour depends on, at the end of a turn; for telling states apart.
  template <class Archive>
  friend void serialize(Archive& ar, Node& n, unsigned /*version*/) {
    bool has_failed = n.failed();
    ar& Named("replica", n.replica_) & Named("now", n.now_) & Named("durable", n.durable_) &
        Named("gated", n.gated_) & Named("failed", has_failed) &
        Named("leading", n.reported_leading_);
  }

 private:
  Status Replay(const std::function<void(Slot at, Slot of)>& progress);
  void ReplayWhileHealing();
  [[nodiscard]] bool IsHealable(const Status& error) const {
    return error.code() == ErrorCode::kDamaged && storage_.Heals();
  }
  [[nodiscard]] Status CheckLevels() const;
  // [L1] The disk never says less than a read lease in force may last.
  Status RaiseStoredLease(Duration wanted, DurableState& durable);
  [[nodiscard]] Instant NextLeaseLowering() const;
  void LowerStoredLeaseIfDue();

  void EndDoubtIfRecovered();
  void StoreDifference();
  void StopIfAstray(const Output& output);
  void StopIfDatabaseFailed();
  Output TakeOutput();
  void Persist(Output& output);
  void Send(Output& output);
  void Serve(const Output& output);
  bool Apply(Output& output);  // whether anything was done
  Result<std::string> ReadOrReplace(const SnapshotInfo& snapshot, std::uint64_t offset,
                                    std::size_t bytes_max);
  void Depart(Outgoing outgoing);
  void OpenGate();
  [[nodiscard]] bool IsGivenUp(const Outgoing& outgoing) const;
  bool ReportRole();     // whether it had changed
  bool ReportMembers();  // the same
  void Fail(const Status& why);
  void ReportFailure();
  void DeliverToSelf();
  [[nodiscard]] const ReplicaOptions& options() const {
    return replica_ ? replica_->options() : *given_;
  }
  [[nodiscard]] NodeRole role() const;
  [[nodiscard]] bool TakesInput() const { return replica_.has_value() && !failed(); }

  std::optional<ReplicaOptions> given_;  // until Start hands them to the replica
  Storage& storage_;
  Transport& transport_;
  NodeEvents& events_;
  std::optional<Replica> replica_;
  detail::Backlog backlog_;
  detail::Applier applier_;
  detail::SnapshotCarrier snapshots_;
  Instant now_{};
  PersistSeq issued_;             // the newest batch of this process
  PersistSeq durable_;            // as the storage said
  std::deque<Outgoing> gated_;    // waiting for durable_ to reach their `after`, which never falls
  std::deque<Envelope> to_self_;  // sent by this node to itself
  std::optional<Status> failure_;
  bool is_failure_reported_ = false;
  std::optional<Ballot> reported_leading_;  // the ballot OnRole was told of; none = not leading
  std::uint64_t reported_version_ = 0;      // the one OnMembers was told of
  bool is_removal_reported_ = false;
  Slot unreadable_;  // the entry that a node which heals has not found on its own disk
  bool is_stored_lease_too_long_ = false;  // longer than the options ask for [L1]
  bool is_difference_stored_ = false;      // [C4]
  bool is_doubt_stored_ = false;           // [N2]
};

}  // namespace paxos
