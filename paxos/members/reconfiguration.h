// A leader takes a change of members to its end, one configuration at a time [M1]. plan.h says
// which configuration comes next, and this class follows it until it is chosen. It lives for one
// ballot.
#pragma once

#include <optional>
#include <string>

#include "paxos/members/change.h"
#include "paxos/members/disk_proof.h"
#include "paxos/members/followers.h"
#include "paxos/members/plan.h"
#include "paxos/view/replica_view.h"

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

  // [M2] `nodes`, and the read replicas to which an entry that is not chosen yet may give a vote.
  [[nodiscard]] Membership WithComingVoters(const ReplicaView& view, const Membership& nodes) const;

  // [M3] Other voters first prove their disks, by votes in the slots below EndOfProof.
  [[nodiscard]] Slot EndOfProof() const { return proof_ ? proof_->end_of_slots() : Slot{}; }
  void OnVote(NodeId node, Slot slot);

  // A configuration goes ahead of the commands that wait.
  [[nodiscard]] bool WantsSlot() const { return next_ && !proof_ && !slot_; }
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
    ar& Named("next", r.next_) & Named("slot", r.slot_) & Named("proof", r.proof_) &
        Named("request", r.request_) & Named("failure", r.failure_);
  }

 private:
  // For some time, a request whose proof has failed is refused.
  struct Failure {
    MemberChange request{};
    std::string text{};
    Instant until{};
    friend bool operator==(const Failure&, const Failure&) = default;
    friend PAXOS_SERIALIZE(Failure, request, text, until);
  };

  void Want(const ReplicaView& view, Configuration next, std::optional<MemberChange> request);
  void TendProof(const ReplicaView& view, const Followers& followers);
  [[nodiscard]] Situation Survey(const ReplicaView& view, const Followers& followers) const;

  std::optional<Configuration> next_;    // until its slot is chosen
  std::optional<Slot> slot_;             // none while it waits for one
  std::optional<DiskProof> proof_;       // that `next_` waits for
  std::optional<MemberChange> request_;  // that has led to `next_`; none for a later step
  std::optional<Failure> failure_;
};

}  // namespace paxos::detail
