// Proposals of a leader that was deposed before their slots were decided. They are followed until
// the slot is delivered, which shows whether they were chosen or superseded. That may never happen
// on this node, so they are given up at a time that the caller sets: their outcome is unknown then.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "paxos/time.h"
#include "paxos/types.h"

namespace paxos {

class Orphans {
 public:
  // The callers of one slot, in the order of its commands, and the ballot in which it was proposed.
  struct Proposed {
    Ballot ballot{};
    std::vector<ProposalId> callers{};
    friend bool operator==(const Proposed&, const Proposed&) = default;
    friend PAXOS_SERIALIZE(Proposed, ballot, callers);
  };

  // Returns the callers that an earlier leadership of this node left in the slot: it is followed
  // for one ballot at a time.
  std::vector<ProposalId> Add(Slot slot, Proposed proposed, Instant give_up);

  // What to tell the callers of `slot` about, as it is delivered; once.
  std::optional<Proposed> Take(Slot slot);

  // The callers of all slots up to `last`, which will not be delivered; once each.
  std::vector<ProposalId> TakeUpTo(Slot last);

  // The callers whose time is over; once each.
  std::vector<ProposalId> GiveUp(Instant now);
  // When to call GiveUp; kNever if nothing waits. May be too early for slots that were delivered.
  [[nodiscard]] Instant next_give_up() const { return next_give_up_; }

  friend bool operator==(const Orphans&, const Orphans&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, Orphans& o, unsigned /*version*/) {
    ar& Named("orphans", o.by_slot_) & Named("next_give_up", o.next_give_up_);
  }

 private:
  struct Orphan {
    Proposed proposed{};
    Instant give_up{};
    friend bool operator==(const Orphan&, const Orphan&) = default;
    friend PAXOS_SERIALIZE(Orphan, proposed, give_up);
  };

  std::map<Slot, Orphan> by_slot_;
  Instant next_give_up_ = kNever;
};

}  // namespace paxos
