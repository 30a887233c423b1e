// Makes -w hold while no server answers. A call of the blocking client cannot be given up before
// the servers say what became of it, so the process ends instead, and its session with its TTL.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <thread>

#include "lockservice/lockctl/lockctl.h"

namespace lockservice {

// The least time to reach a server in, however short the wait may be.
inline constexpr std::chrono::milliseconds kReachMin{1'000};
// At the end of a wait, the servers say who was first: what it waited for, or the end.
inline constexpr std::chrono::milliseconds kLastWord{1'000};
// To say goodbye to servers that have not answered: the session ends with its TTL in any case.
inline constexpr std::chrono::milliseconds kGoodbye{100};

// Ends the process unless it is destroyed in time. Nothing is flushed but stderr, so print outside
// of its scope.
class TimeLimit {
 public:
  // For a call that may take `wait`: ends with 69, and says that `what` has found no leader. As in
  // `run`, no wait and a wait of 0 set no limit, and --patience applies.
  TimeLimit(const Settings& settings, std::optional<std::chrono::milliseconds> wait,
            const std::string& what);
  // Ends with `exit_code` after `time`, without a word.
  TimeLimit(std::chrono::milliseconds time, int exit_code);

 private:
  std::jthread timer_;
};

}  // namespace lockservice
