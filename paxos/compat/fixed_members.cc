// For programs written against release 0.1 or 0.2: the functions of Proposer and Election that
// count by the members that the options named. The library does not call them. They cannot move to
// adapter classes, since Replica::proposer() and election() have offered them too.
#include "paxos/core/proposer.h"
#include "paxos/liveness/election.h"

namespace paxos {

void Proposer::OnPromise(NodeId from, const Promise& promise) {
  OnPromise(founders_, from, promise);
}

bool Proposer::HasPromiseQuorum() const { return HasPromiseQuorum(founders_); }

void Proposer::Lead(Slot prefix, LogTime log_time) { Lead(founders_, prefix, log_time); }

std::optional<ChosenEntry> Proposer::OnAccepted(NodeId from, const Accepted& accepted) {
  return OnAccepted(founders_, from, accepted);
}

void Proposer::Retransmit(const Membership& members, Instant now) {
  Retransmit({alpha_, members}, now);
}

void Proposer::Retransmit(Instant now) { Retransmit(founders_, now); }

void Proposer::SendAgainTo(const Membership& members, NodeId voter) {
  SendAgainTo({alpha_, members}, voter);
}

void Proposer::SendAgainTo(NodeId voter) { SendAgainTo(founders_, voter); }

bool Election::OnPreVoteReply(NodeId from, const PreVoteReply& reply) {
  return OnPreVoteReply(founders_, from, reply);
}

void Election::OnLeading(Instant now) { OnLeading(founders_, now); }

bool Election::HasLostQuorum(Instant now) const { return HasLostQuorum(founders_, now); }

}  // namespace paxos
