// [M3] A disk that hangs goes unnoticed while it has nothing to write, and its node answers
// heartbeats as before. A change of voters that counted on that node could leave no quorum, not
// even to undo the change. So before a leader proposes other voters, it opens a slot, and waits for
// the votes of a quorum of those voters, and of each node that is to get a vote. A vote leaves only
// after a sync [D1], so it proves a write that is newer than the request. Every release votes so.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "paxos/view/replica_view.h"

namespace paxos::detail {

class DiskProof {
 public:
  DiskProof() = default;
  // The leader of `view` is about to propose `next`.
  DiskProof(const ReplicaView& view, Configuration next);

  // A node has voted in the leader's ballot.
  void OnVote(NodeId node, Slot slot);
  // A chosen slot is not sent again, so an Accept that was lost takes another slot.
  void AskAgainIfDue(const ReplicaView& view);
  // The slots below this one are to be opened even if nobody has a command for them.
  [[nodiscard]] Slot end_of_slots() const { return last_.next(); }

  [[nodiscard]] bool IsGiven() const;
  // It has taken longer than an election time-out.
  [[nodiscard]] bool IsLate() const { return asked_ != began_; }
  // Its time is over, or a node that it needs is no longer ready.
  [[nodiscard]] bool HasFailed(const ReplicaView& view,
                               const std::function<bool(NodeId)>& is_ready) const;
  // For the operator: what the leader waits for, and why it has given up.
  [[nodiscard]] std::string WhatIsAwaited() const;
  [[nodiscard]] std::string WhyItFailed() const;

  friend bool operator==(const DiskProof&, const DiskProof&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, DiskProof& p, unsigned /*version*/) {
    ar& Named("next", p.next_) & Named("promoted", p.promoted_) & Named("proven", p.proven_) &
        Named("first", p.first_) & Named("last", p.last_) & Named("began", p.began_) &
        Named("asked", p.asked_);
  }

 private:
  [[nodiscard]] bool AreEnough(const std::function<bool(NodeId)>& counts) const;
  [[nodiscard]] std::string Unproven() const;

  Configuration next_;
  std::set<NodeId> promoted_;
  std::set<NodeId> proven_;
  Slot first_;
  Slot last_;
  Instant began_{};
  Instant asked_{};
};

}  // namespace paxos::detail
