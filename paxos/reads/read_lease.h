// Rule L1: a leader answers reads without a round of heartbeats while a quorum has undertaken to
// promise no higher ballot (Paxos Made Live 5.2, master leases). These leases have nothing to do
// with those of the lock service.
//
//   leader  heartbeat leaves ─┬──────────── answers reads alone ──────────┤
//                              ╲   ╱ ReadLeaseAck{lease}
//   voter                       ├──────────── holds back Prepares, for `lease` ───┤
//
// THE ASSUMPTION: no clock runs more than 1 % too fast or too slow (ClockDrift), and none stands
// still while time passes, as that of a paused virtual machine may. Where this is false a read can
// be stale. The log never depends on it: to the rest of the protocol, a lease only delays Prepares.
//
// Why it is enough. A read at the leader's prefix p is stale only if a higher ballot has chosen
// slot p + 1. That takes promises from a quorum of this slot's voters [M1], one of whom has granted
// the lease. It had promised no higher ballot when it did, and has promised none since.
//
// Four choices may look like mistakes:
//  - A voter delays a Prepare, and does not refuse it. A refused candidate would try again only
//    after a random time-out, with a higher ballot.
//  - A voter still accepts entries of higher ballots, since holding back promises is enough. To
//    drop Accepts would slow down a leader that others have elected.
//  - A leader keeps its lease during a handover, and frees the voters only when it steps down. Its
//    ballot never leads again, so that ReadLeaseEnd is correct however late it arrives.
//  - The duration is stored outside the log, at most once after a start, so no acknowledgement
//    waits for the disk. A longer duration is stored at once, and a shorter one only when the old
//    one has run out.
#pragma once

#include <map>
#include <optional>

#include "paxos/base/named.h"
#include "paxos/core/quorum.h"
#include "paxos/core/record.h"
#include "paxos/options.h"
#include "paxos/time.h"

namespace paxos {

// The side of a voter, the leader's own acceptor included: to which ballot it is bound, until when,
// and which Prepare waits for that to end.
class ReadLeaseGrants {
 public:
  // An earlier life may have granted `durable.read_lease` just before `now`, so this one begins
  // bound for so long, whatever its options say. It never grants more than that either [D1].
  ReadLeaseGrants(const ReplicaOptions& options, const DurableState& durable, Instant now);

  // A heartbeat in `ballot` has arrived, at `now` or earlier, and no higher ballot is promised.
  // Returns for how long the node is bound to it. None: leases are off, it is bound to another
  // ballot, or a Prepare waits, which must not wait for ever.
  std::optional<Duration> Grant(Instant now, const Ballot& ballot);
  // The leader in `ballot` has stepped down. It never leads in that ballot again [P0].
  void OnEnded(const Ballot& ballot);
  // The machine was suspended, and its clock may have gained time that never passed.
  void OnResume(Instant now);

  // Whether a Prepare in `ballot` must wait.
  [[nodiscard]] bool Forbid(Instant now, const Ballot& ballot) const {
    return now < until_ && ballot > bound_to_;
  }
  // Of those that wait, the highest is kept.
  void HoldBack(const Ballot& ballot);
  [[nodiscard]] const std::optional<Ballot>& held_back() const { return held_back_; }
  // When it may be answered; kNever if none waits.
  [[nodiscard]] Instant next_due() const { return held_back_ ? until_ : kNever; }
  // The one that waits, once it may be answered.
  std::optional<Ballot> TakeDue(Instant now);

  // From then on, no grant of an earlier life is in force.
  [[nodiscard]] Instant waited_out_at() const {
    return bound_to_ == Ballot{} ? until_ : Instant::min();
  }

  friend bool operator==(const ReadLeaseGrants&, const ReadLeaseGrants&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, ReadLeaseGrants& g, unsigned /*version*/) {
    ar& Named("bound_to", g.bound_to_) & Named("bound_until", g.until_) &
        Named("held_back", g.held_back_);
  }

 private:
  Duration stored_;
  Duration granted_;
  Ballot bound_to_{};  // round 0, which is below all: an unknown ballot of an earlier life
  Instant until_;
  std::optional<Ballot> held_back_{};
};

// The side of a leader: until when it can count on each voter, in the ballot that it leads.
class ReadLease {
 public:
  // For how long, by its own clock, a leader counts on a grant of `lease` by the voter's clock.
  static Duration TrustedPartOf(Duration lease);

  // `from` has granted `lease` in answer to a heartbeat that left at `sent` or later.
  void OnGrant(NodeId from, Instant sent, Duration lease);
  // Whether a quorum of `voters` is certain to be bound at `now`.
  [[nodiscard]] bool IsHeld(const Membership& voters, Instant now) const;
  friend bool operator==(const ReadLease&, const ReadLease&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, ReadLease& l, unsigned /*version*/) {
    ar& Named("granted_until", l.until_);
  }

 private:
  std::map<NodeId, Instant> until_;
};

}  // namespace paxos
