#include "paxos/reads/read_lease.h"

#include <algorithm>
#include <utility>

#include "paxos/base/kernel_clocks.h"

namespace paxos {

// ---- the voter ------------------------------------------------------------------------------

ReadLeaseGrants::ReadLeaseGrants(const ReplicaOptions& options, const DurableState& durable,
                                 Instant now)
    : stored_(durable.read_lease),
      granted_(std::min(options.read_lease, stored_)),
      until_(stored_ > Duration{} ? now + stored_ : Instant::min()) {}  // [L1]

std::optional<Duration> ReadLeaseGrants::Grant(Instant now, const Ballot& ballot) {
  const bool is_bound_to_another = now < until_ && ballot != bound_to_;
  if (granted_ == Duration{} || is_bound_to_another || held_back_) return std::nullopt;
  bound_to_ = ballot;
  until_ = now + granted_;  // [L1]
  return granted_;
}

void ReadLeaseGrants::OnEnded(const Ballot& ballot) {
  if (ballot == bound_to_) until_ = Instant::min();
}

void ReadLeaseGrants::OnResume(Instant now) {
  if (until_ != Instant::min()) until_ = std::min(until_ + kResumeErrorMax, now + stored_);
}

void ReadLeaseGrants::HoldBack(const Ballot& ballot) {
  held_back_ = std::max(held_back_.value_or(ballot), ballot);
}

std::optional<Ballot> ReadLeaseGrants::TakeDue(Instant now) {
  if (now < next_due()) return std::nullopt;
  return std::exchange(held_back_, std::nullopt);
}

// ---- the leader -----------------------------------------------------------------------------

// [L1] The voter's clock may be fast, and the leader's slow. Each may also show only whole
// milliseconds.
Duration ReadLease::TrustedPartOf(Duration lease) {
  constexpr ClockDrift kDrift;
  return kDrift.Shorten(kDrift.Shorten(lease)) - 2 * kReadingError;
}

void ReadLease::OnGrant(NodeId from, Instant sent, Duration lease) {
  const Instant until = sent + std::max(TrustedPartOf(lease), Duration{});
  Instant& known = until_.try_emplace(from, until).first->second;
  known = std::max(known, until);
}

bool ReadLease::IsHeld(const Membership& voters, Instant now) const {
  return voters.HasQuorum([&](NodeId voter) {
    const auto granted = until_.find(voter);
    return granted != until_.end() && now < granted->second;
  });
}

}  // namespace paxos
