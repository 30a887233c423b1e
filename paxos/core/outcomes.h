// Tells the callers of Propose what became of their commands. It follows the slots of a deposed
// leader until they are delivered, or until their time is over.
//
// That time is an election time-out, in which the next leader usually decides those slots. If
// callers were told at once that the outcome is unknown, they would retry commands that are about
// to be decided.
#pragma once

#include <vector>

#include "paxos/core/orphans.h"
#include "paxos/core/outbox.h"
#include "paxos/core/proposer.h"

namespace paxos::detail {

class Outcomes {
 public:
  // The commands of `callers` are those of the delivered slot.
  static void ReportChosen(Outbox& outbox, const Delivery& delivery,
                           const std::vector<ProposalId>& callers);

  // The leader has stepped down with these slots undecided.
  void Follow(Outbox& outbox, Proposer::Remains remains, Instant give_up);
  void OnDelivered(Outbox& outbox, const Delivery& delivery);
  // A snapshot stands for the slots up to `last`, so they are never delivered.
  void OnSkipped(Outbox& outbox, Slot last);

  void GiveUp(Outbox& outbox, Instant now);
  [[nodiscard]] Instant next_give_up() const { return orphans_.next_give_up(); }

  friend bool operator==(const Outcomes&, const Outcomes&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, Outcomes& o, unsigned /*version*/) {
    ar& Named("undecided", o.orphans_);
  }

 private:
  Orphans orphans_;
};

}  // namespace paxos::detail
