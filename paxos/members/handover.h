// A leader makes way for another voter: when asked to, when it is leaving, when its state differs
// [C4], and for one of a higher priority. Liveness only: the successor wins an ordinary campaign.
//
//   leader:    opens no slot ─> all are chosen ─> TakeOver ─────> promises ─> hears the successor
//   successor:                                       └─> Prepare ──┘    └─> leads ──┘
#pragma once

#include <optional>

#include "paxos/core/outbox.h"
#include "paxos/members/change.h"
#include "paxos/members/followers.h"
#include "paxos/members/plan.h"
#include "paxos/view/replica_view.h"

namespace paxos::detail {

// One attempt. It outlasts the leadership, until the successor is heard or its time is over.
class Handover {
 public:
  Handover() = default;  // none
  Handover(NodeId to, Instant until) : to_(to), until_(until) {}

  [[nodiscard]] bool IsUnderWay() const { return to_ != NodeId{}; }
  [[nodiscard]] NodeId to() const { return to_; }
  [[nodiscard]] Instant until() const { return until_; }

  // Sends TakeOver, once all slots of the leader are chosen.
  void TellSuccessor(const ReplicaView& view, Outbox& outbox);
  // The message may have been lost.
  void TellAgain() { is_told_ = false; }

  // The answer to a request that `to` should lead, or with 0 any other node. None: this node leads,
  // and the request needs a new attempt.
  [[nodiscard]] std::optional<ChangeAnswer> Answer(const ReplicaView& view, NodeId to) const;

  friend bool operator==(const Handover&, const Handover&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, Handover& h, unsigned /*version*/) {
    ar& Named("to", h.to_) & Named("until", h.until_) & Named("is_told", h.is_told_);
  }

 private:
  NodeId to_{};
  Instant until_ = kNever;
  bool is_told_ = false;
};

// Decides whether a leader begins an attempt, and with whom. It lives for one ballot.
class Succession {
 public:
  // For a request, with `to` as above. Begin only if there is no objection.
  [[nodiscard]] std::optional<ChangeAnswer> Objection(const ReplicaView& view,
                                                      const Followers& followers, NodeId to) const;
  Handover Begin(const ReplicaView& view, const Followers& followers, NodeId to);
  // The attempt that needs no request, if one is due.
  Handover BeginIfDue(const ReplicaView& view, const Followers& followers);

  friend bool operator==(const Succession&, const Succession&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, Succession& s, unsigned /*version*/) {
    ar& Named("next_handover", s.next_handover_);
  }

 private:
  Instant next_handover_{};
};

}  // namespace paxos::detail
