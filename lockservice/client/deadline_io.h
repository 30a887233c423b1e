// One timeout for a wait that takes several calls.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>
#include <stop_token>

#include "lockservice/client/options_io.h"

namespace lockservice {

// Longer times could overflow a clock.
inline constexpr std::chrono::milliseconds kLongestWait = std::chrono::years{10};

constexpr std::chrono::milliseconds BoundedWait(std::chrono::milliseconds time) {
  return std::clamp(time, std::chrono::milliseconds{0}, kLongestWait);
}

// For a call that does not queue. There, a timeout of 0 or less is the same as none.
inline std::optional<std::chrono::milliseconds> TimeLimitOf(const WaitOptions& wait) {
  if (!wait.timeout || wait.timeout->count() <= 0) return std::nullopt;
  return BoundedWait(*wait.timeout);
}

inline paxos::Status WaitTimedOut() { return {paxos::ErrorCode::kTimeout, "the wait timed out"}; }

class WaitDeadline {
 public:
  explicit WaitDeadline(const WaitOptions& wait)
      : end_(Clock::now() + BoundedWait(wait.timeout.value_or(kLongestWait))),
        cancel_(wait.cancel) {}

  [[nodiscard]] std::chrono::milliseconds left() const {
    return BoundedWait(std::chrono::ceil<std::chrono::milliseconds>(end_ - Clock::now()));
  }
  [[nodiscard]] bool HasPassed() const { return left().count() == 0; }
  // For the next call.
  [[nodiscard]] WaitOptions Rest() const { return {left(), cancel_}; }

 private:
  using Clock = std::chrono::steady_clock;

  Clock::time_point end_;
  std::stop_token cancel_;
};

}  // namespace lockservice
