#include "lockservice/doors/http/server/schedule.h"

#include <algorithm>

namespace lockservice::doors::http {

Schedule::Ticket& Schedule::Ticket::operator=(Ticket&& other) noexcept {
  const Ticket former(std::move(*this));
  tasks_ = std::exchange(other.tasks_, nullptr);
  key_ = other.key_;
  return *this;
}

// The task leaves the map before it is destroyed, since what it owns may hold other tickets.
Schedule::Ticket::~Ticket() {
  if (tasks_ != nullptr) tasks_->extract(key_);
}

Schedule::Ticket Schedule::After(paxos::Duration delay, std::function<void()> task) {
  const Key key{now() + std::max(delay, paxos::Duration{}), ++last_id_};
  timers_.emplace(key, std::move(task));
  WakeBy(key.first);
  return {timers_, key};
}

void Schedule::Run() {
  const Key last{now(), last_id_};
  while (!timers_.empty() && timers_.begin()->first <= last)
    timers_.extract(timers_.begin()).mapped()();
  wakes_at_ = paxos::kNever;
  if (!timers_.empty()) WakeBy(timers_.begin()->first.first);
}

void Schedule::WakeBy(paxos::Instant when) {
  if (when >= wakes_at_) return;
  wakes_at_ = when;
  clock_.WakeAt(when);
}

}  // namespace lockservice::doors::http
