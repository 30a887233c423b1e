// When a command under a lock is ended that no server confirms any more.
//
//   TERM ──── grace ────> KILL ── kKillMargin ──> the lock may be granted to somebody else
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>

#include "paxos/base/kernel_clocks.h"
#include "paxos/time.h"

namespace lockservice {

// Time for the kernel to carry out a KILL.
inline constexpr paxos::Duration kKillMargin = std::chrono::milliseconds{250};

class Ending {
 public:
  explicit constexpr Ending(paxos::Duration grace) : grace_(grace) {}

  // The time for TERM, if the lock is valid until then.
  [[nodiscard]] constexpr paxos::Instant TermAt(paxos::Instant valid_until) const {
    return valid_until - kKillMargin - grace_;
  }
  // TERM is sent.
  constexpr void Begin(paxos::Instant now, paxos::Instant valid_until) {
    lost_at_ = valid_until;
    kill_at_ = std::min(now + grace_, lost_at_ - kKillMargin);
  }
  [[nodiscard]] constexpr bool HasBegun() const { return kill_at_.has_value(); }

  // The machine was suspended, perhaps for kResumeErrorMax longer than its clock says. So the lock
  // may be lost so much earlier. Before TERM, `valid_until` takes care of that.
  constexpr void OnResume() {
    if (!kill_at_) return;
    lost_at_ -= paxos::kResumeErrorMax;
    kill_at_ = std::min(*kill_at_, lost_at_ - kKillMargin);
  }

  // Once it has begun.
  [[nodiscard]] constexpr paxos::Instant kill_at() const { return *kill_at_; }
  // Nobody can have been given the lock before. (Validity may grow again meanwhile.)
  [[nodiscard]] constexpr paxos::Instant lost_at() const { return lost_at_; }

 private:
  paxos::Duration grace_;
  std::optional<paxos::Instant> kill_at_{};
  paxos::Instant lost_at_{};
};

}  // namespace lockservice
