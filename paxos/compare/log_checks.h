// [C3] Paxos cannot fork unless a disk forgets its votes unnoticed. For that case, each node tells
// all others once a second where its log stands, with a digest of all entries. Of two nodes, the
// one that is ahead compares. Nodes with different logs stop listening to each other, so only a
// side that is a majority by itself goes on.
//
// Nothing is written: which side to keep is for the operator to say. A node that restarts hears of
// the fork from the other side, or finds it again.
//
// The same messages carry the checksums of states and replies, and say which program the sender
// runs. divergence.h judges those.
#pragma once

#include <map>
#include <optional>
#include <set>

#include "paxos/compare/comparison.h"
#include "paxos/core/log_check.h"
#include "paxos/core/outbox.h"
#include "paxos/view/replica_view.h"

namespace paxos::detail {

class LogChecks {
 public:
  // At the end of a turn. It needs no timer, since heartbeats or election time-outs make turns.
  // `replies` is of the last command that this node has applied.
  void SendIfDue(const ReplicaView& view, Outbox& outbox, const ComparedState& own,
                 const ReplyCheck& replies);
  void SendSoon() {
    next_ = Instant::min();
    idle_checks_ = 0;
  }
  void On(const ReplicaView& view, NodeId from, const LogCheck& check);
  // Another program may come back.
  void OnLinkDown(NodeId peer);
  void SetOwnDifference(NodeId self, bool differs);

  // The members that do not serve their state, perhaps this node too.
  [[nodiscard]] const std::set<NodeId>& differing() const { return differing_; }
  // ---- as a peer has told last
  [[nodiscard]] ComparedState StateOf(NodeId peer) const;
  [[nodiscard]] Slot PrefixOf(NodeId peer) const;
  [[nodiscard]] Instant WhenHeard(NodeId peer) const;
  // None unless it is connected, and the log is at kTermsLevel.
  [[nodiscard]] std::optional<ProgramId> ProgramOf(NodeId peer) const;

  [[nodiscard]] bool HasForkedFrom(NodeId peer) const { return forked_.contains(peer); }
  // A member has another log, and no leader vouches for this one.
  [[nodiscard]] bool IsCutOff(const ReplicaView& view) const;
  [[nodiscard]] bool Ignores(const ReplicaView& view, const Envelope& envelope) const;
  [[nodiscard]] StateComparison Compare(const ReplicaView& view, const ComparedState& own) const;

  friend bool operator==(const LogChecks&, const LogChecks&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, LogChecks& c, unsigned /*version*/) {
    ar& Named("next", c.next_) & Named("sent", c.sent_) & Named("heard", c.heard_) &
        Named("forked", c.forked_) & Named("differing", c.differing_) &
        Named("idle_checks", c.idle_checks_);
  }

 private:
  struct Heard {
    Slot prefix{};
    ComparedState state{};
    std::optional<ProgramId> program{};
    std::uint32_t build = 0;  // of the last program, also while it is not connected
    Instant at{};
    friend bool operator==(const Heard&, const Heard&) = default;
    friend PAXOS_SERIALIZE(Heard, prefix, state, program, build, at);
  };

  // The group is on trunks, and all its logs are equal and stand still.
  [[nodiscard]] bool IsIdle(const ReplicaView& view) const;
  // kSame stands for any state that was saved at `slot`.
  [[nodiscard]] Likeness Progress(const ReplicaView& view, NodeId node, const Heard& heard,
                                  Slot slot) const;

  Instant next_ = Instant::min();
  std::uint32_t idle_checks_ = 0;  // in a row
  LogCheck sent_;
  std::map<NodeId, Heard> heard_;
  std::set<NodeId> forked_;
  std::set<NodeId> differing_;
};

// Drops the members that were not compared, unless they are `awaited` [C4].
StateComparison AmongAwaited(StateComparison comparison, const Membership& awaited);

}  // namespace paxos::detail
