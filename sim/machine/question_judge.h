// INV-40 for the clients that wait for the state machine of one process.
//
//  - A question runs once, and not after its client has gone. Its answer leaves as its slice ends.
//  - Connections take turns, and each one's questions keep their order.
//  - A question is refused if and only if those that really wait leave no room. So a count that
//    does not go back to zero shows.
//  - During a long slice, a leader or a read replica tells each waiting client why, every 200 ms.
//    A follower tells only the client whose question runs.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <set>

#include "paxos/session/server.h"

namespace paxos::sim::detail {

class QuestionJudge {
 public:
  explicit QuestionJudge(NodeId self) : self_(self) {}

  // Returns what ApplyScheduler::Admit must say during a slice.
  bool Admits(ConnectionId connection, std::size_t bytes);
  void OnAsked(const Asker& asker, std::size_t bytes, bool is_in_slice);
  void OnRuns(const Asker& asker);
  void OnTold(const Asker& to, const SessionAnswer& answer);
  void OnDisconnect(ConnectionId connection);
  void OnSliceEnd();
  // `slice` is when the running slice began.
  void OnTurnEnd(Instant now, const SessionServer& server, std::optional<Instant> slice,
                 Instant wakeup);

  [[nodiscard]] bool IsAnyWaiting() const { return !open_.empty(); }

 private:
  struct Open {
    Asker asker{};
    std::size_t bytes = 0;
    bool has_missed_slice = false;  // a local question may come when the slice has chosen its own
    bool has_run = false;
    bool is_told = false;
    std::set<ConnectionId> passed_by{};  // while it was its connection's next
  };

  static bool HasRoom(const std::list<Open>& questions, ConnectionId connection);

  const NodeId self_;
  std::list<Open> open_;      // the oldest first
  std::list<Open> admitted_;  // during this slice
  std::optional<Asker> to_refuse_;
  std::set<ConnectionId> noticed_;  // in this turn
  std::map<ConnectionId, Instant> silent_since_;
};

}  // namespace paxos::sim::detail
