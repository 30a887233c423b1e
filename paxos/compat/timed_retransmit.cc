// For programs that drive a Proposer themselves, and have no heartbeats to tell them that an Accept
// has arrived: it is repeated by time alone. The library does not call this.
#include "paxos/core/proposer.h"

namespace paxos {

void Proposer::Retransmit(const Configurations& configurations, Instant now) {
  auto* lead = std::get_if<Leading>(&role_);
  if (lead == nullptr) return;
  for (auto& [slot, flight] : lead->window) {
    Duration wait = retransmit_first_;
    for (std::uint32_t i = 0; i < flight.resent && wait < retransmit_last_; ++i) wait *= 2;
    const Membership& members = configurations.VotersOf(slot);
    if (now - flight.sent < wait || flight.votes.IsQuorum(members)) continue;
    flight.sent = now;
    ++flight.resent;
    for (const NodeId voter : members.voters())
      if (!flight.votes.Has(voter)) sendings_.push_back(Sending{voter, slot, flight.entry});
  }
}

}  // namespace paxos
