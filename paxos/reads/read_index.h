// The two ends of a linearizable read [R1]. The leader names a slot that the read must see, after a
// round of heartbeats (read_rounds.h) or at once under a lease (read_lease.h). Any other node asks
// the leader for that slot, and waits until it has delivered it. A node that hears no leader asks a
// peer, which may hear one (passed_reads.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "paxos/core/outbox.h"
#include "paxos/reads/follower_reads.h"
#include "paxos/reads/read_lease.h"
#include "paxos/reads/read_rounds.h"
#include "paxos/view/replica_view.h"

namespace paxos::detail {

// A read with this id is confirmed by a quorum also under a read lease. The log's safety depends on
// it [N2], and must not depend on clocks [L1].
inline constexpr ReadId kUnleasedRead{UINT64_MAX};
// Its `life` sets it apart from the reads of the node's owner.
inline ReadTag UnleasedReadOf(const ReplicaOptions& options) {
  return {~options.life, kUnleasedRead};
}

void RefuseRead(const ReplicaView& view, Outbox& outbox, const ReadAsked& read, Refusal why);

// The leader's end. It lives for one ballot.
class LeaderReads {
 public:
  explicit LeaderReads(const ReplicaOptions& options) : rounds_(options) {}

  void Ask(const ReplicaView& view, Outbox& outbox, const ReadAsked& read);
  [[nodiscard]] bool empty() const { return rounds_.empty(); }

  [[nodiscard]] bool WantsRound(const ReplicaView& view) const {
    return rounds_.WantsRound(view.voters());
  }
  std::uint64_t BeginRound() { return rounds_.BeginRound(); }
  void OnAck(NodeId from, std::uint64_t round) { rounds_.OnAck(from, round); }
  void AnswerConfirmed(const ReplicaView& view, Outbox& outbox);

  // [L1] `from` has granted `lease` in answer to a heartbeat that left at `sent` or later.
  void OnGrant(NodeId from, Instant sent, Duration lease) { lease_.OnGrant(from, sent, lease); }
  [[nodiscard]] bool HoldsLease(const ReplicaView& view) const;
  // Returns how many reads it has answered. `view.now` must be no older than any read that waits.
  std::size_t AnswerByLease(const ReplicaView& view, Outbox& outbox);

  // The leader in `ballot` has stepped down. Frees the voters, and refuses the reads that wait.
  void Abandon(const ReplicaView& view, Outbox& outbox, const Ballot& ballot);

  friend bool operator==(const LeaderReads&, const LeaderReads&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, LeaderReads& l, unsigned /*version*/) {
    ar& Named("reads", l.rounds_) & Named("read_lease", l.lease_) & Named("unleased", l.unleased_);
  }

 private:
  ReadRounds rounds_;
  ReadLease lease_;
  std::size_t unleased_ = 0;  // of the reads that wait
};

// The end of a node that does not lead.
class ForwardedReads {
 public:
  explicit ForwardedReads(const ReplicaOptions& options) : waiting_(options) {}

  void Ask(const ReplicaView& view, Outbox& outbox, ReadId id);
  // `peer` has told its chosen prefix, as all do each second, and at once if they have refused this
  // node's pre-vote for the sake of a leader.
  void OnPeerHeard(const ReplicaView& view, NodeId peer);
  void ForgetPeer() { peer_.reset(); }
  // The leader, or else a peer that was heard lately and has not refused. None: reads are refused.
  [[nodiscard]] std::optional<NodeId> WhomToAsk(const ReplicaView& view) const;
  // The leader's answer to a question of this process. True: a read waits for the slot in it.
  bool OnAnswer(const ReplicaView& view, Outbox& outbox, const ReadIndex& answer);
  void OnDelivered(Outbox& outbox, Slot delivered);

  void GiveUp(const ReplicaView& view, Outbox& outbox);
  [[nodiscard]] Instant next_give_up() const { return waiting_.next_give_up(); }

  friend bool operator==(const ForwardedReads&, const ForwardedReads&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, ForwardedReads& f, unsigned /*version*/) {
    ar& Named("follower_reads", f.waiting_) & Named("timed", f.timed_) &
        Named("timed_since", f.timed_since_) & Named("answer_time", f.answer_time_) &
        Named("riders", f.riders_) & Named("peer", f.peer_) & Named("peer_until", f.peer_until_);
  }

 private:
  void KeepPeer(const ReplicaView& view);
  bool Ride(const Outbox& outbox, NodeId leader, ReadId id);
  // The read and its riders, which wait no longer.
  std::vector<ReadId> TakeBatchOf(ReadId first);
  void RefuseBatchOf(const ReplicaView& view, Outbox& outbox, ReadId first);

  FollowerReads waiting_;
  // For each read in `waiting_`, the later reads of its turn. They share its question to the
  // leader.
  std::map<ReadId, std::vector<ReadId>> riders_;
  std::size_t rider_count_ = 0;
  // An answer takes two round trips, which can be more than an election time-out. So one read at a
  // time is timed, also after it was given up, and later ones wait accordingly.
  std::optional<ReadId> timed_;
  Instant timed_since_{};
  Duration answer_time_{};
  std::optional<NodeId> peer_;
  Instant peer_until_{};
};

}  // namespace paxos::detail
