// How far a starting server has replayed its log. Other threads may ask while it replays.
#pragma once

#include <mutex>
#include <optional>

#include "paxos/status/health.h"

namespace paxos::service::detail {

class ReplayProgress {
 public:
  void Note(Slot at, Slot of) {
    const std::lock_guard lock(mutex_);
    at_ = at;
    of_ = of;
  }
  void End() { Note({}, {}); }

  // None: no replay is under way.
  [[nodiscard]] std::optional<ServerVerdict> verdict() const {
    const std::lock_guard lock(mutex_);
    if (at_ == of_) return std::nullopt;
    ServerVerdict verdict = paxos::detail::VerdictOfReplay();
    verdict.reason =
        "it has replayed its log up to slot " + ShortText(at_) + " of " + ShortText(of_);
    return verdict;
  }

 private:
  mutable std::mutex mutex_;  // for both
  Slot at_{};
  Slot of_{};
};

}  // namespace paxos::service::detail
