// Decides whether this node's state has diverged from the one that clients were told of, by its
// replies [C5] and by comparisons of states [C4]. Such a node *differs*: it neither leads nor
// answers, and gives its state to nobody. It still votes, so that no alarm costs the quorum.
//
// A node gives way only to a leader or to a majority, and a majority counts only against a node
// that runs the same program. So while all members live, one of them does not differ.
//
// The way out is an operator's: the node that is told to *keep* its state leads, and proposes a
// KeepCommand. No other node gets past that entry, except by a snapshot. Since the entry is in the
// log, this also holds for members that are down meanwhile.
#pragma once

#include <cstdint>
#include <optional>

#include "paxos/compare/log_checks.h"
#include "paxos/compare/reply_checks.h"
#include "paxos/members/change.h"

namespace paxos::detail {

// The last command that a node has applied.
struct OwnReplies {
  CommandIndex index{};
  std::uint32_t digest = 0;  // of all replies up to there
  NodeId leader{};           // that has proposed it; 0: not known
  friend bool operator==(const OwnReplies&, const OwnReplies&) = default;
  friend PAXOS_SERIALIZE(OwnReplies, index, digest, leader);
};

class Divergence {
 public:
  Divergence(const ReplicaOptions& options, const DurableState& durable)
      : replies_(options), is_marked_(durable.differs), marked_at_(durable.chosen_prefix) {}

  // It differs for good, and its disk must say so.
  [[nodiscard]] bool is_marked() const { return is_marked_; }
  [[nodiscard]] bool Differs(Instant now) const {
    return (is_marked_ || is_disputed_) && !IsKeeping(now);
  }
  [[nodiscard]] const ReplyChecks& replies() const { return replies_; }

  void OnApplied(const OwnReplies& own) { applied_ = own; }
  // What peers are told of that. A marked node must not outvote the one that it has given way to,
  // as it would after that one has got its program. And a peer that has yet to reach a KeepCommand
  // must not be judged by the kept state.
  [[nodiscard]] OwnReplies applied(const ReplicaView& view) const {
    const bool counts = !is_marked_ && applied_.index >= view.learner.position().kept_from;
    return counts ? applied_ : OwnReplies{};
  }

  // What this node and a peer have replied. Both report to `outbox` if this node must end.
  void OnReplies(const ReplicaView& view, Outbox& outbox, const OwnReplies& own) {
    Compare(view, outbox, view.self(), {own.index, own.digest}, {.leader = own.leader});
  }
  void OnReplies(const ReplicaView& view, const LogChecks& peers, Outbox& outbox, NodeId from,
                 const ReplyCheck& check);
  // `own` is what this node has saved for a comparison.
  void OnStates(const ReplicaView& view, const LogChecks& peers, const ComparedState& own);

  // ---- keeping one state
  // The operator's request, which is repeated with the same `token` until it is done.
  void Keep(const ReplicaView& view, std::uint64_t token);
  // This node is to lead, and its KeepCommand is not chosen yet.
  [[nodiscard]] bool IsKeeping(Instant now) const { return now < keeps_until_; }
  // A KeepCommand has been learned, or a snapshot from beyond one has been installed.
  void OnKept(const ReplicaView& view, NodeId by);
  [[nodiscard]] ChangeAnswer ProgressOfKeeping(const ReplicaView& view,
                                               const LogChecks& peers) const;
  // Comparisons up to this slot are of states that were given up.
  [[nodiscard]] Slot kept_at() const { return kept_at_; }

  friend bool operator==(const Divergence&, const Divergence&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, Divergence& d, unsigned /*version*/) {
    ar& Named("replies", d.replies_) & Named("applied", d.applied_) &
        Named("is_marked", d.is_marked_) & Named("is_disputed", d.is_disputed_) &
        Named("marked_at", d.marked_at_) & Named("token", d.token_) &
        Named("keeps_until", d.keeps_until_) & Named("kept_at", d.kept_at_) &
        Named("kept_time", d.kept_time_);
  }

 private:
  void Compare(const ReplicaView& view, Outbox& outbox, NodeId node, const ReplyCheck& check,
               ReplyChecks::Origin origin);
  void Mark(const ReplicaView& view);

  ReplyChecks replies_;
  OwnReplies applied_;
  bool is_marked_;
  Slot marked_at_;  // or before. Only a later comparison of states clears the mark
  bool is_disputed_ = false;
  std::uint64_t token_ = 0;  // of the last request to keep this state
  Instant keeps_until_ = Instant::min();
  Slot kept_at_;
  Instant kept_time_{};
};

}  // namespace paxos::detail
