// One replica: acceptor, proposer, learner and election put together. A deterministic value: the
// same options and the same inputs give the same outputs, byte for byte. No clock, no I/O, no
// thread; every bit of its state passes through serialize.
//
// Inputs are the public functions below; TakeOutput says what is to be done about them. A replica
// talks to itself by message: its own promise and its own acceptance wait for its disk like
// anyone's, so its vote never counts before it is durable (D1).
//
// This class does Paxos: it alone proposes, promises, accepts, learns and changes the role.
// Members, reads, snapshots and catching up are the work of its parts, which see it through a
// ReplicaView.
#pragma once

#include <algorithm>
#include <functional>
#include <optional>
#include <span>
#include <utility>

#include "paxos/catch_up/fetcher.h"
#include "paxos/compare/divergence.h"
#include "paxos/compare/log_checks.h"
#include "paxos/compare/reply_checks.h"
#include "paxos/core/acceptor.h"
#include "paxos/core/learner.h"
#include "paxos/core/message.h"
#include "paxos/core/outbox.h"
#include "paxos/core/outcomes.h"
#include "paxos/core/proposer.h"
#include "paxos/core/record.h"
#include "paxos/election/election.h"
#include "paxos/members/change.h"
#include "paxos/members/handover.h"
#include "paxos/members/peers.h"
#include "paxos/node_status.h"
#include "paxos/options.h"
#include "paxos/output.h"
#include "paxos/reads/passed_reads.h"
#include "paxos/reads/read_index.h"
#include "paxos/reads/read_lease.h"
#include "paxos/recovery/doubt.h"
#include "paxos/replica/leadership.h"
#include "paxos/snapshots/stored_log.h"
#include "paxos/upgrade/upgrade.h"
#include "paxos/view/replica_view.h"

namespace paxos {

class Replica {
 public:
  // `options` must be valid. After a restart, Replay every chosen slot before any other input.
  Replica(const ReplicaOptions& options, const DurableState& durable, Instant now);

  // The stored chosen entry of slot delivered() + 1.
  Delivery Replay(const ChosenEntry& chosen);
  // [H1] The replay cannot go on, since the disk has lost what it needs. The replica gets that from
  // its peers, and until then only fetches and serves.
  void BeginHealing(Learner::Loss loss);
  // While it heals: stored entries from delivered() + 1 on. They are applied like any others.
  void OnStoredEntries(std::span<const ChosenEntry> entries);

  // ---- inputs. `now` never falls (a lower one is read as the last). With read leases, the clock
  // must have been read after the message arrived, or the read was asked for [L1].
  void Receive(Instant now, const Envelope& envelope);
  void OnTime(Instant now);
  void Propose(Instant now, ProposalId id, Command command, Urgency urgency = Urgency::kUser);
  void Read(Instant now, ReadId id);
  // Batches up to `seq` are durable.
  void OnDurable(Instant now, PersistSeq seq);
  // Its node says how much of the output waits for the state machine.
  void OnBacklog(const detail::OwnMachine& machine) { machine_ = machine; }
  // Internal. While new clients cannot reach this node, it is nobody's successor, whatever its
  // priority, and lets others campaign first.
  void OnReach(detail::Reach reach) { reach_ = reach; }
  void OnLinkUp(Instant now, NodeId peer);
  void OnLinkDown(Instant now, NodeId peer);
  // Internal. For a link on a trunk: right after OnLinkUp, and at each change (election/pings.h).
  void OnPings(Instant now, NodeId peer, detail::Pings pings);
  // The machine was suspended, so its clock may be off by kResumeErrorMax: a leader steps down, and
  // a granted read lease lasts longer. Before any other input with such a time.
  void OnResume(Instant now);
  // What the program of a peer understands that is connecting. Not told: the first levels. [U1]
  void OnPeerLevels(NodeId peer, const Levels& levels) { upgrade_.OnPeer(peer, levels); }
  // The version of the newest configuration that a peer knows which is connecting. [N1]
  void OnPeerVersion(std::uint64_t version) { peers_.OnVersion(version); }
  // An earlier process has seen so much on the disk of a member. A leader passes it on. [N1]
  void OnWitnessed(NodeId node, PersistSeq seq) { peers_.NoteDurable(view(), node, seq); }
  // A server of another installation has spoken in the name of a member, or at its address. [N3]
  void OnStranger(Instant now, NodeId node) { peers_.OnStranger(view(now), node); }
  // The process of a member is starting, and has no link yet. [N2]
  void OnPeerStarting(Instant now, NodeId peer) {
    if (doubt_) doubt_->OnSignOfLife(view(now), peer);
  }
  // What the storage tells of snapshots [F1]. OnSnapshotSaved only right after TakeOutput gave
  // nothing, and where the state jumps, nothing of before may wait to be applied.
  void OnSnapshotSaved(Instant now, const SnapshotInfo& snapshot);
  void OnSnapshotReceived(Instant now, const SnapshotInfo& snapshot, std::uint64_t bytes);
  void OnSnapshotLost(Instant now, Slot mark);
  // Somebody reads the newest snapshot: the next one waits a little.
  void OnSnapshotRead(Instant now) { log_.compaction().OnPulled(now); }
  // The newest snapshot cannot be read: the state is saved again at once.
  void OnSnapshotDamaged() { log_.compaction().OnDamaged(); }
  // Chosen entries cannot: the same, and the log is cut behind it [H1].
  void OnEntriesDamaged(Slot last) { log_.compaction().OnLogDamaged(last, learner_.prefix()); }
  // After OnSnapshotLost, if the try took so long that the next one needs no pause.
  void OnSnapshotTimedOut() { log_.compaction().EndPause(); }
  // Saves the state soon, whether it is time or not.
  void AskForSnapshot() { log_.compaction().Ask(); }
  // [K1] A machine on disk commits soon, even if it has applied nothing since its last commit.
  void AskForCheckpoint() { log_.AskForCheckpoint(view()); }
  // [C4] A leader proposes a comparison, unless it has done so from slot `since` on.
  void CompareStates(Slot since);
  // The state machine has replied so much up to there (reply_checks.h). For the commands at which
  // reply_checks() compares; not in a replay.
  void OnReplies(const detail::OwnReplies& own);
  // The same for the last command that was applied, at the end of each turn.
  void OnApplied(const detail::OwnReplies& own) { divergence_.OnApplied(own); }
  // [C5] All members go on with this node's state. It needs no leader. Ask again with the same
  // `token`, which is not 0, until it is done or refused.
  ChangeAnswer KeepState(Instant now, std::uint64_t token);
  // [U3] As a leader, it raises the machine level no higher.
  void LimitMachineLevel(std::uint32_t level) { upgrade_.LimitMachineLevel(level); }
  // [U2] The two steps of a clean stop. From the first on, it takes no command and does not try to
  // lead, so that all members can learn the same last slot. From the second on, it hears no peer,
  // and saves its state.
  void BeginToStop() { stopping_ = std::max(stopping_, Stopping::kSettling); }
  void SaveForStop(Instant now);
  // Campaigns at once, without asking around; gives up leading or preparing.
  void Campaign(Instant now);
  void Resign(Instant now);
  // [M1] Both are asked again until they are done or refused: see members/change.h.
  ChangeAnswer ChangeMembers(Instant now, const MemberChange& change);
  // Makes `to` the leader; with 0, the best of the other voters. Commands wait for it, for an
  // election time-out at most.
  ChangeAnswer HandOver(Instant now, NodeId to = NodeId{});

  // As Transport::HasRoom. Null: there always is.
  using HasRoom = std::function<bool(NodeId to, std::size_t bytes)>;
  // What to do, once: later calls return only what came since.
  Output TakeOutput(const HasRoom& has_room = nullptr);

  // When OnTime wants to be called. Earlier calls do no harm.
  [[nodiscard]] Instant next_wakeup() const;

  // ---- what it is like
  [[nodiscard]] bool IsLeading() const { return leadership_.has_value(); }
  [[nodiscard]] std::optional<NodeId> leader_hint() const { return election_.leader(); }
  // Internal. It leads, or knows a node that may confirm a read.
  [[nodiscard]] bool CanAskForReads(Instant now) const {
    return IsLeading() || forwarded_reads_.WhomToAsk(view(now)).has_value();
  }
  // Internal. It leads, and its links are too full for a user's command of so many bytes.
  [[nodiscard]] bool HasLongQueue(std::size_t command_bytes, detail::Sender sender) const;
  // [N3] 0 until this node has learned the entry that follows the raise to kInstanceLevel.
  [[nodiscard]] InstanceId instance() const { return learner_.position().instance.id; }
  // The log's time as this leader would stamp it now (T1); nothing unless leading.
  [[nodiscard]] std::optional<LogTime> LeaderLogTime(Instant now) const;
  // It leads, and would answer a read at `now` without a round of heartbeats [L1].
  [[nodiscard]] bool HoldsReadLease(Instant now) const;
  // How many reads it has answered so, those of followers included.
  [[nodiscard]] std::uint64_t reads_by_lease() const { return reads_by_lease_; }
  [[nodiscard]] const ReadLeaseGrants& read_lease_grants() const { return grants_; }
  // The highest durable seq heard of a node (N1); 0 if never heard.
  [[nodiscard]] PersistSeq RememberedDurable(NodeId node) const;
  // This node has begun to hand over, and has not heard its successor lead yet.
  [[nodiscard]] bool IsHandingOver() const { return handover_.IsUnderWay(); }
  [[nodiscard]] bool IsOfMachineOnDisk() const { return log_.IsOfMachineOnDisk(); }
  // [K2] A machine on disk is behind the learner, until the log's disk has caught up.
  [[nodiscard]] bool IsPausingMachine() const { return machine_.is_pausing; }
  [[nodiscard]] bool IsHealing() const { return learner_.IsHealing(); }
  // [N2] Its log ended in a bad record, and it has not recovered yet.
  [[nodiscard]] bool IsInDoubt() const { return doubt_ && !doubt_->is_limited(); }
  // [N2] It does not vote yet, after a bad record or an unclean stop. Once that is false, the batch
  // recovered_in() has what the node may have lost.
  [[nodiscard]] bool IsRecovering() const { return doubt_.has_value(); }
  [[nodiscard]] PersistSeq recovered_in() const { return recovered_in_; }
  // [C3] A member has another log, and this node has no leader: its state must not be served.
  [[nodiscard]] bool IsCutOffByFork() const { return log_checks_.IsCutOff(view()); }
  [[nodiscard]] StateComparison comparison() const;
  // [C4] [C5] It neither leads nor answers, and gives no snapshot and no backup.
  [[nodiscard]] bool Differs() const { return view().Differs(); }
  // That is to outlast a restart.
  [[nodiscard]] bool IsMarkedAsDiffering() const { return divergence_.is_marked(); }
  // None unless `node` is this one, or is connected and has told it.
  [[nodiscard]] std::optional<detail::ProgramId> ProgramOf(NodeId node) const {
    return node == options_.self ? options_.program : log_checks_.ProgramOf(node);
  }
  // [M2] The members that upgrades and comparisons wait for: all but absent read replicas.
  [[nodiscard]] Membership AwaitedMembers() const;
  // [U2] It has learned all that it has voted for. A leader's followers have learned it too.
  [[nodiscard]] bool IsSettled() const;
  [[nodiscard]] bool IsSavingForStop() const { return stopping_ == Stopping::kSaving; }
  // SaveForStop has handed all its work to the node, or cannot save anything.
  [[nodiscard]] bool HasSavedForStop() const;
  // A peer's snapshot may be about to replace the stored one of this slot.
  [[nodiscard]] bool MayReplaceSnapshot(Slot mark) const { return fetcher_.MayCompleteUpTo(mark); }
  // The cluster has removed this node and needs it no more. It takes no part from then on.
  [[nodiscard]] bool is_removed() const { return peers_.is_removed(); }
  [[nodiscard]] const Configurations& configurations() const { return learner_.configurations(); }
  // The newest configuration, with the names and addresses of ReplicaOptions::known_members.
  [[nodiscard]] Configuration KnownMembers() const { return view().KnownMembers(); }
  [[nodiscard]] MembersStatus members(Instant now) const;
  [[nodiscard]] NodeHealth health(Instant now) const;
  // Internal. The parts of a status that detail::Diagnose fills.
  [[nodiscard]] NodeStatus Diagnose(Instant now, const DamageStatus& damage) const;
  [[nodiscard]] const Acceptor& acceptor() const { return acceptor_; }
  [[nodiscard]] const Proposer& proposer() const { return proposer_; }
  [[nodiscard]] const Learner& learner() const { return learner_; }
  [[nodiscard]] const Election& election() const { return election_; }
  [[nodiscard]] const Upgrade& upgrade() const { return upgrade_; }
  [[nodiscard]] const Compaction& compaction() const { return log_.compaction(); }
  [[nodiscard]] const ReplyChecks& reply_checks() const { return divergence_.replies(); }
  [[nodiscard]] const ReplicaOptions& options() const { return options_; }

  friend bool operator==(const Replica&, const Replica&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, Replica& r, unsigned /*version*/) {
    ar& Named("acceptor", r.acceptor_) & Named("proposer", r.proposer_) &
        Named("learner", r.learner_) & Named("highest_seen", r.highest_seen_) &
        Named("now", r.now_) & Named("outbox", r.outbox_) & Named("outcomes", r.outcomes_) &
        Named("election", r.election_) & Named("fetcher", r.fetcher_) & Named("peers", r.peers_) &
        Named("handover", r.handover_) & Named("log", r.log_) &
        Named("forwarded_reads", r.forwarded_reads_) & Named("passed_reads", r.passed_reads_) &
        Named("grants", r.grants_) & Named("reads_by_lease", r.reads_by_lease_) &
        Named("upgrade", r.upgrade_) & Named("divergence", r.divergence_) &
        Named("doubt", r.doubt_) & Named("recovered_in", r.recovered_in_) &
        Named("machine", r.machine_);
    if (r.options_.levels.core >= kComparingLevel) ar& Named("log_checks", r.log_checks_);
    if (r.options_.vote_first_commands_min > 0) ar& Named("postponed_mark", r.postponed_mark_);
    if constexpr (Archive::is_loading::value) {
      r.leadership_.reset();
      if (r.proposer_.leading() != nullptr) r.leadership_.emplace(r.options_);
    }
    if (!r.IsLeading()) return;
    ar& Named("leadership", *r.leadership_);
    // Below that level only its status depends on them.
    if (r.options_.levels.core >= kMembersLevel) ar& Named("followers", r.leadership_->followers);
  }

 private:
  enum class Stopping : std::uint8_t { kNo, kSettling, kSaving };

  // A later `now` than that of the last input is for questions that change nothing.
  [[nodiscard]] detail::ReplicaView view(Instant now = Instant::min()) const {
    return {options_,
            proposer_,
            learner_,
            election_,
            upgrade_,
            machine_,
            std::max(now, now_),
            log_checks_.differing()};
  }
  [[nodiscard]] const Membership& voters() const { return configurations().voters(); }
  [[nodiscard]] const Membership& everyone() const { return configurations().everyone(); }
  void Advance(Instant now) {
    now_ = std::max(now_, now);
    peers_.OnTime(now_);
    if (doubt_) DropDoubtIfNeedless();
  }

  // ---- phase 2
  void RefuseProposal(ProposalId id, Refusal why);
  void ShedBurst();
  void OpenSlots(const HasRoom& has_room);
  void OpenSlotsIfLinksHaveRoom(const HasRoom& has_room);
  void SendAccepts();
  void On(NodeId from, const Accept& message);
  // The acceptor's answer: the record, and then the reply that waits for it.
  void Answer(NodeId to, Acceptor::Answer answer);
  void On(NodeId from, const Accepted& message);

  // ---- learning
  // False: this node cannot get past the entry without a snapshot [C5].
  bool Learn(Slot slot, const SharedEntry& entry);
  [[nodiscard]] bool IsBarredBy(const Entry& entry) const;
  // A leader's word that everything up to `mark` is chosen [C1].
  void OnMark(const Ballot& ballot, Slot mark, NodeId leader);
  [[nodiscard]] bool IsLongToApply(Slot mark) const;
  [[nodiscard]] bool IsPostponedMarkDue() const {
    return postponed_mark_ && outbox_.IsAllDurable();
  }
  void TakePostponedMark();
  void LearnOwnVotes(const Ballot& ballot, Slot mark);
  void OnFetched(NodeId from, std::span<const ChosenEntry> entries);
  void LearnEarlyEntries();
  // Returns whether the prefix has grown.
  bool LearnFetched(std::span<const ChosenEntry> entries);
  void ResumeCampaign();

  // ---- phase 1
  void TakeBallot();
  void AskForPromises();
  [[nodiscard]] bool MayVote() const;
  void On(NodeId from, const Prepare& message);
  void AnswerHeldBackPrepare();
  void On(NodeId from, const Promise& message);
  void LeadIfReady();
  // A quorum has promised, and knows of more chosen entries than this node [P3].
  [[nodiscard]] bool NeedsEntriesToLead() const;
  // All who have promised have deleted the next of those entries [F1].
  [[nodiscard]] bool NeedsSnapshotToLead() const;

  // ---- in doubt [N2]
  // True: the message needs no other handler.
  bool TakeInDoubt(NodeId from, const Message& message);
  void DropDoubtIfNeedless();
  void EndDoubtIfCaughtUp();
  void RecoverIfReady();
  void EndDoubt();

  // ---- leading and following
  void OnHeartbeatDue();
  void EndRest() {
    if (IsLeading()) leadership_->heartbeats.EndRest(now_);
  }
  void On(NodeId from, const Heartbeat& message);
  [[nodiscard]] Slot PrefixToAcknowledge() const;
  [[nodiscard]] bool WouldLeadPoorly() const;
  void OnLeaderHeard(NodeId leader);
  void OnAck(NodeId from, const HeartbeatAck& ack, std::optional<Duration> lease);
  void On(NodeId from, const Preempted& message);
  // This node now respects `ballot`; a lower one of its own is over.
  void YieldTo(const Ballot& ballot);
  // What is said in `ballot` is of no use here any more.
  [[nodiscard]] bool IgnoresBallot(const Ballot& ballot) const;
  [[nodiscard]] bool MustGiveUpLeading() const;
  void StepDown();

  // ---- time, and when to campaign
  [[nodiscard]] Instant NextGiveUp() const;
  [[nodiscard]] Instant NextElection() const;
  void AskForVotes();
  void On(NodeId from, const PreVote& message);
  void On(NodeId from, const PreVoteReply& message);
  void On(NodeId from, const TakeOver& message);

  // ---- where the parts meet the protocol
  void ServeReads();
  void AnswerReadsUpToPrefix();
  void On(NodeId from, const AskReadIndex& message);
  void On(NodeId from, const ReadIndex& message);
  void On(NodeId from, const ReadLeaseEnd& message);
  void RaiseIfUnderstoodBy(const Membership& nodes);
  [[nodiscard]] bool IsChangingLeaderOrMembers() const;  // only while leading
  void OpenSlotsDuringChange(const HasRoom& has_room);
  void OnMembersChanged();
  void Leave();
  void On(NodeId from, const FetchSnapshot& message);
  void OnForgotten(std::uint64_t bytes);
  void Install(const SnapshotInfo& snapshot);
  [[nodiscard]] bool MaySaveState() const;
  void On(NodeId from, const ReplyCheck& message);
  void On(NodeId from, const detail::LogCheck& check);
  void JudgeState(Slot compared);
  void FollowDivergence();
  void ProposeComparison();
  void ProposeKeep();

  ReplicaOptions options_;
  Acceptor acceptor_;
  Proposer proposer_;
  Learner learner_;
  std::optional<detail::Leadership> leadership_;  // while the proposer leads
  // Of those that this node yielded to, promised (in an earlier life, too) or was refused for: the
  // next own ballot must exceed it to win.
  Ballot highest_seen_;
  // The ballot and the mark of an Accept, until its vote has left (vote_first_commands_min).
  std::optional<std::pair<Ballot, Slot>> postponed_mark_;
  Instant now_;
  detail::Outbox outbox_;
  detail::Outcomes outcomes_;
  detail::OwnMachine machine_;
  detail::Reach reach_ = detail::Reach::kOpen;

  Election election_;
  detail::Fetcher fetcher_;
  detail::Peers peers_;
  detail::Handover handover_;
  detail::StoredLog log_;
  detail::ForwardedReads forwarded_reads_;
  detail::PassedReads passed_reads_;
  ReadLeaseGrants grants_;
  std::uint64_t reads_by_lease_ = 0;
  Upgrade upgrade_;
  detail::Divergence divergence_;
  detail::LogChecks log_checks_;
  std::optional<detail::Doubt> doubt_;
  PersistSeq recovered_in_;
  Stopping stopping_ = Stopping::kNo;
};

}  // namespace paxos
