// One replica: acceptor, proposer, learner and election put together. A deterministic value: the
// same options and the same inputs give the same outputs, byte for byte. No clock, no I/O, no
// thread; every bit of its state passes through serialize.
//
// Inputs are the public functions below; TakeOutput says what is to be done about them. A replica
// talks to itself by message: its own promise and its own acceptance wait for its disk like
// anyone's, so its vote never counts before it is durable (D1).
#pragma once

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "paxos/core/acceptor.h"
#include "paxos/core/learner.h"
#include "paxos/core/message.h"
#include "paxos/core/proposer.h"
#include "paxos/core/record.h"
#include "paxos/liveness/catch_up.h"
#include "paxos/liveness/election.h"
#include "paxos/liveness/heartbeats.h"
#include "paxos/liveness/orphans.h"
#include "paxos/liveness/own_disk.h"
#include "paxos/members/change.h"
#include "paxos/members/followers.h"
#include "paxos/members/introductions.h"
#include "paxos/node_status.h"
#include "paxos/options.h"
#include "paxos/output.h"
#include "paxos/reads/follower_reads.h"
#include "paxos/reads/read_lease.h"
#include "paxos/reads/reads.h"
#include "paxos/reply_checks.h"
#include "paxos/snapshots/compaction.h"
#include "paxos/snapshots/snapshot_pull.h"
#include "paxos/upgrade/upgrade.h"

namespace paxos {

struct Situation;  // members/plan.h

class Replica {
 public:
  // `options` must be valid. After a restart, Replay every chosen slot before any other input.
  Replica(const ReplicaOptions& options, const DurableState& durable, Instant now);

  // The stored chosen entry of slot delivered() + 1.
  Delivery Replay(const ChosenEntry& chosen);

  // ---- inputs. `now` never falls (a lower one is read as the last). With read leases, the clock
  // must have been read after the message arrived, or the read was asked for [L1].
  void Receive(Instant now, const Envelope& envelope);
  void OnTime(Instant now);
  void Propose(Instant now, ProposalId id, Command command, Urgency urgency = Urgency::kUser);
  void Read(Instant now, ReadId id);
  // Batches up to `seq` are durable.
  void OnDurable(Instant now, PersistSeq seq);
  void OnLinkUp(Instant now, NodeId peer);
  void OnLinkDown(Instant now, NodeId peer);
  // The machine was suspended, so its clock may be off by kResumeErrorMax: a leader steps down, and
  // a granted read lease lasts longer. Before any other input with such a time.
  void OnResume(Instant now);
  // What the program of a peer understands that is connecting. Not told: the first levels. [U1]
  void OnPeerLevels(NodeId peer, const Levels& levels) { upgrade_.OnPeer(peer, levels); }
  // The version of the newest configuration that a peer knows which is connecting. [N1]
  void OnPeerVersion(std::uint64_t version);
  // An earlier process has seen so much on the disk of a member. A leader passes it on. [N1]
  void OnWitnessed(NodeId node, PersistSeq seq) { NoteDurable(node, seq); }
  // What the storage tells of snapshots [F1]. OnSnapshotSaved only right after TakeOutput gave
  // nothing: where the state jumps, nothing of before may wait to be applied.
  void OnSnapshotSaved(Instant now, const SnapshotInfo& snapshot);
  void OnSnapshotReceived(Instant now, const SnapshotInfo& snapshot, std::uint64_t bytes);
  void OnSnapshotLost(Instant now, Slot mark);
  // Somebody reads the newest snapshot: the next one waits a little.
  void OnSnapshotRead(Instant now) { compaction_.OnPulled(now); }
  // The newest snapshot cannot be read: the state is saved again at once.
  void OnSnapshotDamaged() { compaction_.OnDamaged(); }
  // After OnSnapshotLost, if the try took so long that the next one needs no pause.
  void OnSnapshotTimedOut() { compaction_.EndPause(); }
  // Saves the state soon, whether it is time or not.
  void AskForSnapshot() { compaction_.Ask(); }
  // The state machine has replied so much up to there (reply_checks.h). For the commands at which
  // reply_checks() compares; not in a replay.
  void OnReplies(const ReplyCheck& own);
  // Campaigns at once, without asking around; gives up leading or preparing.
  void Campaign(Instant now);
  void Resign(Instant now);
  // [M1] Both are asked again until they are done or refused: see members/change.h.
  ChangeAnswer ChangeMembers(Instant now, const MemberChange& change);
  // Makes `to` the leader; with 0, the best of the other voters. Commands wait for it, for an
  // election time-out at most.
  ChangeAnswer HandOver(Instant now, NodeId to = NodeId{});

  // What to do, once: later calls return only what came since.
  Output TakeOutput();

  // When OnTime wants to be called. Earlier calls do no harm.
  [[nodiscard]] Instant next_wakeup() const;

  // ---- what it is like
  [[nodiscard]] bool IsLeading() const { return proposer_.leading() != nullptr; }
  [[nodiscard]] std::optional<NodeId> leader_hint() const { return election_.leader(); }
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
  [[nodiscard]] bool IsHandingOver() const { return handover_.has_value(); }
  // The cluster has removed this node and needs it no more. It takes no part from then on.
  [[nodiscard]] bool is_removed() const { return is_removed_; }
  [[nodiscard]] const Configurations& configurations() const { return learner_.configurations(); }
  // The newest configuration, with the names and addresses of ReplicaOptions::known_members.
  [[nodiscard]] Configuration KnownMembers() const;
  [[nodiscard]] MembersStatus members(Instant now) const;
  [[nodiscard]] NodeHealth health(Instant now) const;
  [[nodiscard]] const Acceptor& acceptor() const { return acceptor_; }
  [[nodiscard]] const Proposer& proposer() const { return proposer_; }
  [[nodiscard]] const Learner& learner() const { return learner_; }
  [[nodiscard]] const Election& election() const { return election_; }
  [[nodiscard]] const Upgrade& upgrade() const { return upgrade_; }
  [[nodiscard]] const Compaction& compaction() const { return compaction_; }
  [[nodiscard]] const ReplyChecks& reply_checks() const { return reply_checks_; }
  [[nodiscard]] const ReplicaOptions& options() const { return options_; }

  friend bool operator==(const Replica&, const Replica&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, Replica& r, unsigned /*version*/) {
    ar& Named("acceptor", r.acceptor_) & Named("proposer", r.proposer_) &
        Named("learner", r.learner_) & Named("election", r.election_) &
        Named("introductions", r.introductions_) & Named("reads", r.reads_) &
        Named("catch_up", r.catch_up_) & Named("undecided", r.orphans_) &
        Named("follower_reads", r.follower_reads_) & Named("heard_durable", r.heard_durable_) &
        Named("highest_seen", r.highest_seen_) & Named("own_disk", r.own_disk_) &
        Named("marked", r.marked_) & Named("heartbeats", r.heartbeats_) &
        Named("upgrade", r.upgrade_) & Named("compaction", r.compaction_) & Named("pull", r.pull_) &
        Named("next_pull", r.next_pull_) & Named("reply_checks", r.reply_checks_) &
        Named("change", r.change_) & Named("handover", r.handover_) &
        Named("next_handover", r.next_handover_) & Named("is_removed", r.is_removed_) &
        Named("now", r.now_) & Named("output", r.output_) & Named("grants", r.grants_) &
        Named("read_lease", r.read_lease_) & Named("reads_by_lease", r.reads_by_lease_);
    // Below that level only its status depends on them.
    if (r.options_.levels.core >= kMembersLevel) ar& Named("followers", r.followers_);
    if (r.options_.vote_first_commands_min > 0) ar& Named("postponed_mark", r.postponed_mark_);
  }

 private:
  // The configuration that this leader wants next, until its slot is chosen.
  struct Change {
    Configuration configuration{};
    std::optional<Slot> slot{};  // none: it waits for one
    friend bool operator==(const Change&, const Change&) = default;
    template <class Archive>
    friend void serialize(Archive& ar, Change& c, unsigned /*version*/) {
      ar& Named("configuration", c.configuration) & Named("slot", c.slot);
    }
  };
  struct Handover {
    NodeId to{};
    Instant until{};
    bool is_told = false;
    friend bool operator==(const Handover&, const Handover&) = default;
    template <class Archive>
    friend void serialize(Archive& ar, Handover& h, unsigned /*version*/) {
      ar& Named("to", h.to) & Named("until", h.until) & Named("is_told", h.is_told);
    }
  };

  // Who votes on the next slot, and who gets the log [M1]. The parts of a replica are given the
  // list whenever they count votes.
  [[nodiscard]] const Membership& voters() const { return configurations().voters(); }
  [[nodiscard]] const Membership& everyone() const { return configurations().everyone(); }

  void Advance(Instant now) {
    now_ = std::max(now_, now);
    introductions_.OnTime(now_);
  }
  void NoteDurable(NodeId node, PersistSeq seq);  // [N1]
  void Persist(Record record) { output_.persist.push_back(std::move(record)); }
  void Send(NodeId to, Message message);
  void SendDurably(NodeId to, Message message);  // [D1]
  void SendToAll(const Membership& nodes, const Message& message);

  void On(NodeId from, const PreVote& message);
  void On(NodeId from, const PreVoteReply& message);
  void On(NodeId from, const Prepare& message);
  void On(NodeId from, const Promise& message);
  void On(NodeId from, const Accept& message);
  void On(NodeId from, const Accepted& message);
  void On(NodeId from, const Preempted& message);
  void On(NodeId from, const Heartbeat& message);
  void On(NodeId from, const HeartbeatAck& message);
  void On(NodeId from, const FetchChosen& message);
  void On(NodeId from, const ChosenRange& message);
  void On(NodeId from, const AskReadIndex& message);
  void On(NodeId from, const ReadIndex& message);
  void On(NodeId from, const SnapshotOffer& message);
  void On(NodeId from, const FetchSnapshot& message);
  void On(NodeId from, const SnapshotPart& message);
  void On(NodeId from, const ReplyCheck& message);
  void On(NodeId from, const TakeOver& message);
  void On(NodeId from, const Dismissed& message);
  void On(NodeId from, const MemberList& message);
  void On(NodeId from, const ReadLeaseAck& message);
  void On(NodeId from, const ReadLeaseEnd& message);
  void ListMembersTo(NodeId peer);

  // ---- for operators (replica_health.cc)
  [[nodiscard]] std::string WhyNoProgress(Instant now) const;
  [[nodiscard]] std::string WhyLeaderIsStuck(Instant now) const;
  [[nodiscard]] std::string WhyNoLeader() const;

  // ---- who leads (replica_election.cc)
  void AskForVotes();
  void OnVoteDurable();
  [[nodiscard]] Instant NextElection() const;
  void LeadIfReady();
  void Beat();
  // Begins a round of heartbeats, and says which.
  std::uint64_t SendHeartbeat(std::map<NodeId, PersistSeq> gossip);
  [[nodiscard]] bool MustGiveUpLeading() const;
  [[nodiscard]] bool MayVote() const;
  void StepDown();

  // ---- the log (replica_log.cc)
  // Acceptor's answer: record, then reply through the gate.
  void Answer(NodeId to, Acceptor::Answer answer);
  // This node now respects `ballot`; a lower one of its own is over.
  void YieldTo(const Ballot& ballot);
  // What is said in `ballot` is of no use here any more.
  [[nodiscard]] bool IgnoresBallot(const Ballot& ballot) const;
  void SendAccepts();
  // A leader's word that everything up to `mark` is chosen [C1].
  void OnMark(const Ballot& ballot, Slot mark, NodeId leader);
  [[nodiscard]] bool IsLongToApply(Slot mark) const;
  [[nodiscard]] bool IsPostponedMarkDue() const;
  void TakePostponedMark();
  void Learn(Slot slot, const SharedEntry& entry);
  void Settle(const Delivery& delivery, const std::vector<ProposalId>& callers);
  void SettleOrphans(const Delivery& delivery);
  void FetchIfBehind();
  [[nodiscard]] NodeId WhomToFetchFrom() const;
  void RaiseIfUnderstoodBy(const Membership& nodes);

  // ---- members (replica_members.cc)
  [[nodiscard]] bool ListensTo(NodeId node) const;
  [[nodiscard]] bool MayCampaign() const;
  void DismissIfRemoved(NodeId node);
  void Leave();
  void OnMembersReplayed();
  void OnMembersChanged();
  void AskForPromises();
  void OnLatePromise(NodeId from, const Promise& promise);
  // These only while leading.
  [[nodiscard]] Situation Survey() const;
  [[nodiscard]] bool IsReady(NodeId node) const;
  [[nodiscard]] bool HasHeardAll() const;
  [[nodiscard]] bool KnowsNewestMembers() const;
  ChangeAnswer RaiseForChange(const MemberChange& change);
  void TendMembers();
  void OpenSlots();

  // ---- handing over (replica_handover.cc)
  [[nodiscard]] const MemberInfo* BestSuccessor() const;
  [[nodiscard]] bool CouldLead(NodeId node) const;
  [[nodiscard]] std::optional<ChangeAnswer> ObjectToHandover(const Configuration& members,
                                                             NodeId to) const;
  void HandOverIfDue();
  void BeginHandover(NodeId to);
  void TellSuccessor();
  void OnLeaderHeard(NodeId leader);

  // ---- snapshots (replica_snapshots.cc)
  void TakeSnapshotIfDue();
  void Install(const SnapshotInfo& snapshot);
  void OfferSnapshot(NodeId to);
  void PullSnapshot();

  // ---- reads (replica_reads.cc)
  [[nodiscard]] bool MayServeReads() const;  // only while leading
  void AnswerReads();
  void AnswerRead(const ReadAsked& read, Slot slot);
  void RefuseRead(const ReadAsked& read, Refusal why);
  void RefuseOwnRead(ReadId id, Refusal why);
  void SettleFollowerReads();

  // ---- read leases (replica_read_lease.cc)
  void Acknowledge(NodeId leader, const HeartbeatAck& ack);
  void AnswerHeldBackPrepare();
  void AnswerReadsByLease();
  void GiveUpReadLease();

  // ---- time and output (replica.cc)
  void GiveUpStale();
  [[nodiscard]] Instant NextGiveUp() const;
  void RefuseProposal(ProposalId id, Refusal why);
  void PersistMark();
  void NumberBatch();

  ReplicaOptions options_;
  Acceptor acceptor_;
  Proposer proposer_;
  Learner learner_;
  Election election_;
  Introductions introductions_;
  Reads reads_;
  CatchUp catch_up_;
  Orphans orphans_;
  FollowerReads follower_reads_;
  std::map<NodeId, PersistSeq> heard_durable_;
  // Of those that this node yielded to, promised (in an earlier life, too) or was refused for: the
  // next own ballot must exceed it to win.
  Ballot highest_seen_;
  OwnDisk own_disk_;
  Slot marked_;  // the newest ChosenMark handed out
  // The ballot and the mark of an Accept, until its vote has left (vote_first_commands_min).
  std::optional<std::pair<Ballot, Slot>> postponed_mark_;
  Heartbeats heartbeats_;
  Upgrade upgrade_;
  Compaction compaction_;
  SnapshotPull pull_;
  Instant next_pull_{};  // after one that failed
  ReplyChecks reply_checks_;
  Followers followers_;
  ReadLeaseGrants grants_;
  ReadLease read_lease_;
  std::uint64_t reads_by_lease_ = 0;
  std::optional<Change> change_;
  std::optional<Handover> handover_;
  Instant next_handover_{};  // that nobody asks for
  bool is_removed_ = false;
  Instant now_;
  Output output_;
};

}  // namespace paxos
