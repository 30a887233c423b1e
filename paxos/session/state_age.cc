#include "paxos/session/state_age.h"

#include <algorithm>
#include <variant>

#include "paxos/base/kernel_clocks.h"

namespace paxos {

StateAge::StateAge(std::optional<Duration> check_interval, ClockDrift drift)
    : check_interval_(check_interval),
      drift_(drift),
      next_check_(check_interval ? Instant::min() : kNever) {}

std::optional<Duration> StateAge::At(Instant now) const {
  if (!confirmed_) return std::nullopt;
  // [R2] A clock may show only whole milliseconds. So only a linearizable read has the age 0.
  return TrueSpanMax(now - std::min(now, *confirmed_), drift_) + kReadingError;
}

void StateAge::OnConfirmed(Instant asked) {
  confirmed_ = std::max(asked, confirmed_.value_or(asked));
  Postpone(asked);
}

bool StateAge::IsCheckDue(Instant now) const { return now >= next_check_ && !check_; }

void StateAge::OnCheckAsked(Instant now, ReadId id) {
  check_ = Check{id, now};
  Postpone(now);
}

void StateAge::OnOutcome(const Done& outcome) {
  const auto* ready = std::get_if<ReadReady>(&outcome);
  const ReadId id = ready != nullptr ? ready->id : std::get<ReadRefused>(outcome).id;
  if (!check_ || check_->id != id) return;
  if (ready != nullptr) OnConfirmed(check_->asked);
  // Checks are asked with heartbeats. After a whole interval, this one would come with the leader's
  // own again, which may have taken the last room for a read.
  if (ready == nullptr && check_interval_) {
    // A server is not ready before its first check, however rare the later ones are.
    const Duration most = confirmed_ ? *check_interval_ : std::chrono::seconds{1};
    next_check_ = check_->asked + std::min(*check_interval_, most) / 4;
  }
  if (confirmed_) Postpone(*confirmed_);
  check_.reset();
}

void StateAge::Postpone(Instant asked) {
  if (check_interval_) next_check_ = std::max(next_check_, asked + *check_interval_);
}

}  // namespace paxos
