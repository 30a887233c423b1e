// [N2] A node whose log ended in a bad record is *in doubt*: the record may have been a promise, a
// vote or a ballot on which others count. It learns what is chosen, but neither votes nor promises
// until it has recovered:
//
//  1. It catches up with the leader, if it hears one, and waits until all voters answer a PreVote.
//     So it deposes no leader in vain.
//  2. It prepares a *recovery ballot*, far above all that they have promised. Their promises end
//     every ballot that could still count the lost record.
//  3. It learns what any of them knows to be chosen. In each later slot it accepts, in that ballot,
//     what a leader would have to propose [P1]. So it has again every vote that helped to choose.
//
// Step 2 deposes the leader, and fails if one voter is slow or goes away. So an attempt stays open
// for late promises while the others elect a leader and go on, and each further attempt waits twice
// as long: from 16 to 128 election time-outs. Without a leader the waits are much shorter.
//
// Nobody leads in a recovery ballot, so nodes in doubt may promise one, and recover one after the
// other. Releases up to 0.3 answer it like any other ballot.
//
// It takes all voters, and not only enough to meet every quorum. A candidate that was not asked
// could hold the lost promise, and lead with it although this node has voted below it since. During
// a change of members, that includes the voters that come, and those that leave but still vote.
//
// The lost record may be a recovery ballot, which is then prepared a second time. Step 1 has shown
// that nobody had promised it, so a promise for the first Prepare is as fresh as one for the
// second. sim/models/doubt.pml checks these rules.
//
// [M2] A read replica must depose no leader, and has nothing to recover unless it was promoted. Its
// own log may lack that entry, so it makes a linearizable read. Nobody counts on a node before its
// promotion is chosen, and no voter becomes a read replica. So if it is still a read replica after
// the slot of that read, nobody counts on the lost record.
//
// A node that *did not stop cleanly* is in doubt too, since a log whose last block has become zeros
// looks like one that ended there. That is so rare that its doubt is limited:
//
//  - If it hears a leader, it makes the same read, which a quorum confirms without this node. Once
//    it has learned the slot of that read, it promises the leader's ballot, and votes again. The
//    leader may have counted a lost vote in a later slot, but then it has refused this disk [N1].
//  - Otherwise it takes the steps above, but waits only for some time for the voters that stay away
//    (absences.h). It then prepares a *partial* recovery ballot. As a leader would, it needs a
//    quorum of each configuration in which it accepts anything. A node whose log ended in a bad
//    record promises no partial ballot, or its lost vote could be outbid while the holders are
//    away.
//  - A sole voter has no doubt, since it has nobody to ask.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "paxos/core/outbox.h"
#include "paxos/recovery/absences.h"
#include "paxos/view/replica_view.h"

namespace paxos::detail {

// The round of a recovery ballot is a multiple of this, or for a partial one halfway between two
// multiples. No other ballot has such a round. Releases up to 0.5 take a partial one for ordinary.
inline constexpr std::uint64_t kRoundsPerRecovery = 1'000'000;
inline bool IsForPartialRecovery(const Ballot& ballot) {
  return ballot.round % kRoundsPerRecovery == kRoundsPerRecovery / 2;
}
inline bool IsForRecovery(const Ballot& ballot) {
  return ballot.round % kRoundsPerRecovery == 0 || IsForPartialRecovery(ballot);
}

class Doubt {
 public:
  // The default is the doubt after a bad record.
  static Doubt AfterUncleanStop();
  [[nodiscard]] bool is_limited() const { return absences_.has_value(); }
  // Limited doubt of a sole voter. Ask only once the log is replayed.
  [[nodiscard]] bool IsNeedless(const ReplicaView& view) const;

  // It asks for a vote, or for a promise that somebody could lead with.
  static bool Forbids(const Message& message);
  // That, or a promise that this node must not give.
  [[nodiscard]] bool Ignores(const Message& message) const;

  // Step 1 waits for the commit index of the first heartbeat, and for what an attempt has lacked.
  void OnHeartbeat(Slot mark) {
    if (to_learn_ == Slot{}) to_learn_ = mark;
  }
  void OnLacking(Slot slot) { to_learn_ = std::max(to_learn_, slot); }
  [[nodiscard]] bool HasCaughtUp(Slot prefix) const { return prefix >= to_learn_; }

  // True: the last attempt is neither given up nor repeated yet.
  [[nodiscard]] bool MustWait(const ReplicaView& view) const;
  void OnLeaderHeard(const ReplicaView& view, const Heartbeat& beat);
  // The node has connected or disconnected, or its process is starting.
  void OnSignOfLife(const ReplicaView& view, NodeId node);
  void OnTimedOut() { ++timed_out_; }
  // The other voters whose answer it lacks.
  [[nodiscard]] std::vector<NodeId> Awaited(const ReplicaView& view) const;

  // Step 1. True once, when all have answered.
  void Ask(const ReplicaView& view, Outbox& outbox, const PreVote& question);
  bool OnReply(const ReplicaView& view, NodeId from, const PreVoteReply& reply);
  // Then: the last round before the first ballot above `ballot` in which it can recover.
  [[nodiscard]] std::uint64_t RoundBeforeRecovery(const Ballot& ballot) const;

  // Step 2, while the proposer prepares. True: all have promised.
  void AskForPromises(const ReplicaView& view, Outbox& outbox);
  bool HasAllPromises(const ReplicaView& view);

  // What a read replica, or a node in limited doubt, does in place of these steps.
  void AskForReadIndex(const ReplicaView& view, Outbox& outbox, NodeId leader);
  void On(const ReplicaView& view, const ReadIndex& answer);
  [[nodiscard]] bool IsEndedByRead(const ReplicaView& view) const;
  // In limited doubt: whether a leader's heartbeats arrive, and the newest of the highest ballot.
  [[nodiscard]] bool FollowsLeader(const ReplicaView& view) const;
  [[nodiscard]] const std::optional<Heartbeat>& last_beat() const { return last_beat_; }

  friend bool operator==(const Doubt&, const Doubt&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, Doubt& d, unsigned /*version*/) {
    ar& Named("question", d.question_) & Named("answered", d.answered_) &
        Named("promoted", d.promoted_) & Named("to_learn", d.to_learn_) &
        Named("next_read", d.next_read_) & Named("read_at", d.read_at_) &
        Named("leader_heard", d.leader_heard_) & Named("attempted", d.attempted_) &
        Named("deposed", d.deposed_) & Named("timed_out", d.timed_out_) &
        Named("absences", d.absences_) & Named("is_partial", d.is_partial_) &
        Named("reported", d.reported_) & Named("last_beat", d.last_beat_) &
        Named("last_beat_at", d.last_beat_at_) & Named("follows_since", d.follows_since_) &
        Named("maybe_leading", d.maybe_leading_);
  }

 private:
  // Who may have campaigned, or voted beside this node. It includes this node.
  [[nodiscard]] std::set<NodeId> Witnesses(const ReplicaView& view) const;
  [[nodiscard]] bool SeesLeader(const ReplicaView& view) const;
  [[nodiscard]] bool MayRead(const ReplicaView& view) const;
  using Counts = std::function<bool(NodeId)>;
  [[nodiscard]] bool AreQuorums(const ReplicaView& view, const Counts& counts) const;
  // In limited doubt: whether the nodes that count are all that it still waits for.
  [[nodiscard]] bool AreEnough(const ReplicaView& view, const Counts& counts) const;

  Slot to_learn_;
  Ballot question_;
  std::set<NodeId> answered_;
  // Voters of a configuration that was accepted in this slot, and may be in force already [M1].
  std::map<NodeId, Slot> promoted_;
  Instant next_read_ = Instant::min();
  std::optional<Slot> read_at_;
  Instant leader_heard_ = Instant::min();
  Instant attempted_;            // when step 2 began last
  std::uint32_t deposed_ = 0;    // attempts that began under a leader
  std::uint32_t timed_out_ = 0;  // attempts that were given up for lack of a promise

  // Only in limited doubt.
  std::optional<Absences> absences_;
  bool is_partial_ = false;              // the last attempt began without some voter's answer
  std::map<Slot, Membership> reported_;  // the voters of the changes in the last attempt's promises
  std::optional<Heartbeat> last_beat_;
  Instant last_beat_at_;
  Instant follows_since_;
  Ballot maybe_leading_;  // named by a reply that may have come from a leader
};

}  // namespace paxos::detail
