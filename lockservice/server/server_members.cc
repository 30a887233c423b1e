// How a server answers the requests about members [M1]. Each is answered at once: the client asks
// again, so the server remembers nothing.
#include <utility>

#include "lockservice/member_rules.h"
#include "lockservice/server/server.h"

namespace lockservice {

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
  const paxos::Status valid = ValidateBeside(request.change, node().replica().KnownMembers());
  if (!valid.ok()) return Reply(asker, Refused{valid.message()});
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
  if (answer.state == paxos::ChangeState::kNotLeader) return calls_.AnswerWhereToAsk(asker);
  Reply(asker, ChangeResult{std::move(answer), node().members(now_)});
}

}  // namespace lockservice
