// A leader takes a change of members to its end, one configuration at a time [M1]. plan.h says
// which configuration comes next, and this class follows it until it is chosen. It lives for one
// ballot.
#pragma once

#include <optional>

#include "paxos/core/replica_view.h"
#include "paxos/members/change.h"
#include "paxos/members/followers.h"
#include "paxos/members/plan.h"

namespace paxos::detail {

class Reconfiguration {
 public:
  // The answer to an operator, and what the leader must propose for the change to get on.
  struct Progress {
    ChangeAnswer answer{};
    std::optional<Membership> raise_with{};  // the levels that these nodes understand [U1]
    bool needs_slots = false;                // no-ops, up to Configurations::FirstSlotToDropIn
  };
  Progress Ask(const ReplicaView& view, const Followers& followers, const MemberChange& change);

  // Takes the step that needs no request, if one is due. True: the members have changed before,
  // and there is nothing to propose for them.
  bool Settle(const ReplicaView& view, const Followers& followers);

  // [M2] Whether an entry that is not chosen yet may give a read replica a vote.
  [[nodiscard]] bool MayPromoteReadReplica(const ReplicaView& view) const;

  // A configuration goes ahead of the commands that wait.
  [[nodiscard]] bool WantsSlot() const { return next_ && !slot_; }
  [[nodiscard]] Command NextCommand() const { return ConfigurationCommand(*next_); }
  void OnProposed(Slot slot) { slot_ = slot; }
  void OnChosenUpTo(Slot prefix) {
    if (slot_ && *slot_ <= prefix) *this = {};
  }
  // The slots below this one are to be chosen even if nobody has a command for them.
  static Slot EndOfSlotsNeeded(const Configurations& configurations);

  friend bool operator==(const Reconfiguration&, const Reconfiguration&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, Reconfiguration& r, unsigned /*version*/) {
    ar& Named("next", r.next_) & Named("slot", r.slot_);
  }

 private:
  void Want(Configuration next);
  [[nodiscard]] Situation Survey(const ReplicaView& view, const Followers& followers) const;

  std::optional<Configuration> next_;  // until its slot is chosen
  std::optional<Slot> slot_;           // none while it waits for one
};

}  // namespace paxos::detail
