// The server's side of subscriptions (events.h): answers each ReadEmitted from the events of a
// SessionServer, and holds it back while there is nothing new [E1].
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>

#include "paxos/session/apply_scheduler.h"
#include "paxos/session/watchers.h"

namespace paxos::detail {

class Subscriptions {
 public:
  // A page comes as a QuestionAnswered, perhaps after a CallWaits.
  using Tell = std::function<void(const Asker& to, SessionAnswer answer)>;
  // Whether a connection can take a page.
  using HasRoom = std::function<bool(ConnectionId connection)>;

  // `calls` and `apply` must outlive it.
  Subscriptions(SessionServer& calls, const ApplyScheduler& apply,
                const RequestTableOptions& bounds, Tell tell, HasRoom has_room);

  // [U3] Tells the machine level at which a connection reads events. Otherwise that is the newest.
  using LevelOf = std::function<std::uint32_t(ConnectionId connection)>;
  void AskForLevelsBy(LevelOf level_of) { level_of_ = std::move(level_of); }

  void OnRequest(Instant now, const Asker& asker, ReadEmitted read);
  void OnDisconnect(ConnectionId connection) { watchers_.OnDisconnect(connection); }

  // After the scheduler's Drain.
  void EndTurn(Instant now);
  [[nodiscard]] Instant next_wakeup() const {
    return apply_.TryAccess() ? watchers_.next_wakeup() : kNever;
  }

 private:
  void Answer(const Asker& asker, ReadEmitted read);

  SessionServer& calls_;
  const ApplyScheduler& apply_;
  const Tell tell_;
  const HasRoom has_room_;
  LevelOf level_of_;
  Watchers<ReadEmitted> watchers_;
  Instant now_{};
  std::size_t searched_bytes_ = 0;  // in this turn
};

}  // namespace paxos::detail
