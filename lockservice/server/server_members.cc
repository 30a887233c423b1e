// How a server answers the requests about members [M1]. Each is answered at once: the client asks
// again, so the server remembers nothing.
#include <utility>
#include <variant>

#include "lockservice/server/server.h"

namespace lockservice {
namespace {

using paxos::ChangeState;

// The core compares a member's addresses only with those of the others.
bool MakesBothAddressesEqual(const paxos::MemberChange& change,
                             const paxos::Configuration& members) {
  const auto* update = std::get_if<paxos::UpdateMember>(&change);
  const paxos::MemberInfo* member = update != nullptr ? members.Find(update->node) : nullptr;
  if (member == nullptr || (!update->peer_address && !update->client_address)) return false;
  return update->peer_address.value_or(member->peer_address) ==
         update->client_address.value_or(member->client_address);
}

}  // namespace

MembersResult Server::DescribeMembers(paxos::Instant now) const {
  MembersResult result{cluster_, node().members(now)};
  if (node().failed()) result.members.leader.reset();
  return result;
}

void Server::On(const Asker& asker, MembersRequest /*members*/) {
  Reply(asker, DescribeMembers(now_));
}

void Server::On(const Asker& asker, const ChangeMembersRequest& request) {
  if (!calls_.IsLeading()) return calls_.AnswerWhereToAsk(asker);
  if (MakesBothAddressesEqual(request.change, node().replica().KnownMembers()))
    return Reply(asker, Refused{"the peer address and the client address must differ"});
  AnswerChange(asker, node().ChangeMembers(now_, request.change));
}

// Only a leader says that it is done: a follower may still believe in an earlier one.
void Server::On(const Asker& asker, HandOverRequest request) {
  if (!calls_.IsLeading()) return calls_.AnswerWhereToAsk(asker);
  const paxos::NodeId self = options_.replica.self;
  const bool has_taken_over =
      request.to == paxos::NodeId{} && request.from != paxos::NodeId{} && request.from != self;
  AnswerChange(asker, node().HandOver(now_, has_taken_over ? self : request.to));
}

void Server::AnswerChange(const Asker& asker, paxos::ChangeAnswer answer) {
  if (answer.state == ChangeState::kNotLeader) return calls_.AnswerWhereToAsk(asker);
  Reply(asker, ChangeResult{std::move(answer), node().members(now_)});
}

}  // namespace lockservice
