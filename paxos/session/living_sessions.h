// Foresees which sessions a Renew in the backlog will find alive, while a slice has the session
// table [T1]. It keeps its own list of the sessions, each with a time up to which it surely lives.
// Only Close and Tick end a session, and both can be read from the log. If a Tick may end it, the
// keep-alive waits for the table's answer.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "paxos/session/table.h"

namespace paxos::detail {

class LivingSessions {
 public:
  // Before each slice. It costs only as much as has changed since the last call.
  void Follow(const SessionTable& table);
  // For each command that the table has not applied yet, in order. For a Renew, it returns the
  // sessions that will surely be renewed.
  std::vector<SessionId> Foresee(LogTime log_time, std::string_view command);
  // As of the last Follow. None: the session did not live.
  [[nodiscard]] std::optional<Nonce> nonce(SessionId session) const;

 private:
  struct Living {
    std::chrono::milliseconds ttl{};
    LogTime until{};
    Nonce nonce{};
  };

  std::map<SessionId, Living> living_;
  bool may_revoke_ = false;  // then any call may stop a renewal, and nothing is foreseen
  // ---- what the foreseen commands change
  std::map<SessionId, LogTime> until_;
  LogTime last_tick_{};
};

}  // namespace paxos::detail
