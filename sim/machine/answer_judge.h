// INV-43 for the requests that reach one process.
//
//  - An answer goes to a request that was asked on that connection and has no final answer yet.
//  - After each turn, the server's pending requests are those that are owed an answer, each with
//    the call that it asked for. So no request is forgotten, and none is kept after its answer.
//  - Of several sendings of one call, only that on the newest connection must be answered [X1].
//    One answer serves all sendings on that connection.
//  - A call is refused for good only if it may be too large for a slot.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "paxos/session/pending_requests.h"

namespace paxos::sim::detail {

class AnswerJudge {
 public:
  void OnRequest(const Asker& asker, const SessionRequestBody& body);
  // The scheduler or the subscriptions have taken this question over.
  void OnPassedOn(const Asker& asker);
  void OnWaits(const Asker& to) { Find(to); }
  void OnRefused(const Asker& to);
  void OnFinalAnswer(const Asker& to);
  void OnDisconnect(ConnectionId connection);
  // Not during a handover, in which answers are held back.
  void OnTurnEnd(const paxos::detail::PendingRequests& pending);

 private:
  struct Open {
    std::optional<CallKey> call{};
    std::uint64_t sendings = 0;  // without a final answer
    bool is_small_call = false;
    bool must_be_pending = true;
    bool is_pending = false;
  };

  Open& Find(const Asker& asker);

  std::map<std::pair<ConnectionId, RequestId>, Open> open_;
};

}  // namespace paxos::sim::detail
