#include "sim/judges/read_leases.h"

#include <algorithm>

#include "paxos/check.h"
#include "sim/faults/clock_swarm.h"

namespace paxos::sim {

const HeartbeatAck* AckIn(const Message& message) {
  if (const auto* grant = std::get_if<ReadLeaseAck>(&message)) return &grant->ack;
  return std::get_if<HeartbeatAck>(&message);
}

// ---- leaders --------------------------------------------------------------------------------

// Between turns only time passes, and that can only end a lease.
void ReadLeaseJudge::OnTurnEnd(NodeId id, const Node& node) {
  if (!drift_max_) return;
  if (const Leading* leading = node.replica().proposer().leading()) {
    leaders_.insert(id);
    reach_[leading->ballot] = std::max(leading->first_slot, Slot{leading->next_slot.value() - 1});
  } else {
    leaders_.erase(id);
  }
  for (const NodeId leader : leaders_) CheckLeader(leader);
}

void ReadLeaseJudge::CheckLeader(NodeId leader) const {
  const Replica& replica = *views_.replica(leader);
  if (!replica.IsLeading()) return;
  const Ballot ballot = *replica.proposer().ballot();
  const Slot prefix = replica.learner().prefix();
  for (auto higher = reach_.upper_bound(ballot); higher != reach_.end(); ++higher) {
    if (higher->second <= prefix) continue;
    PAXOS_CHECK("L1", !replica.HoldsReadLease(views_.clock(leader)), leader, ballot, prefix,
                higher->first, higher->second);
  }
  const bool is_granted = replica.configurations().voters().HasQuorum([&](NodeId voter) {
    const auto grant = granted_until_.find({voter, ballot});
    return voter == leader || (grant != granted_until_.end() && views_.now() < grant->second);
  });
  PAXOS_CHECK("L1", is_granted || !replica.HoldsReadLease(views_.clock(leader)), leader, ballot);
}

// ---- voters ---------------------------------------------------------------------------------

void ReadLeaseJudge::OnSend(const Envelope& envelope) {
  if (const auto* grant = std::get_if<ReadLeaseAck>(&envelope.message))
    OnGrant(envelope.from, *grant);
  if (const auto* end = std::get_if<ReadLeaseEnd>(&envelope.message)) {
    PAXOS_CHECK("L1", views_.replica(envelope.from)->proposer().ballot() != end->ballot, envelope);
    ended_.insert(end->ballot);
  }
  if (const auto* promise = std::get_if<Promise>(&envelope.message))
    CheckPromise(envelope.from, *promise);
}

// The heartbeat came in this turn, and so after the node was last told the time before it.
void ReadLeaseJudge::OnGrant(NodeId voter, const ReadLeaseAck& grant) {
  const Duration stored = views_.image(voter).read_lease();
  PAXOS_CHECK("INV-5", grant.lease <= stored, voter, grant, stored);
  if (!drift_max_) return;
  constexpr std::int64_t kMillion = 1'000'000;
  const Duration lasts = (grant.lease - kGranuleMax) * kMillion / (kMillion + *drift_max_);
  Time& until = bound_until_[voter][grant.ack.ballot];
  until = std::max(until, views_.told_before(voter).when + lasts);
  Time& at_most = granted_until_[{voter, grant.ack.ballot}];
  at_most = std::max(at_most, views_.now() + grant.lease);
}

void ReadLeaseJudge::CheckPromise(NodeId voter, const Promise& promise) {
  std::map<Ballot, Time>& grants = bound_until_[voter];
  std::erase_if(grants, [&](const auto& grant) {
    return views_.now() >= grant.second || ended_.contains(grant.first);
  });
  for (const auto& grant : grants)
    PAXOS_CHECK("L1", promise.ballot <= grant.first, voter, promise.ballot, grant.first,
                grant.second);
}

}  // namespace paxos::sim
