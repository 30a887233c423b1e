#include "lockservice/doors/http/server/schedule.h"

#include <algorithm>

namespace lockservice::doors::http {
namespace {

constexpr std::chrono::milliseconds kSlicesOfATurn{2};

}  // namespace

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
  return Add(timers_, now() + std::max(delay, paxos::Duration{}), std::move(task));
}

Schedule::Ticket Schedule::Slice(std::function<void()> task) {
  return Add(slices_, now(), std::move(task));
}

Schedule::Ticket Schedule::Add(Tasks& tasks, paxos::Instant when, std::function<void()> task) {
  const Key key{when, ++last_id_};
  tasks.emplace(key, std::move(task));
  WakeBy(when);
  return {tasks, key};
}

void Schedule::Run() {
  const Key last{now(), last_id_};
  const auto is_due = [last](const Tasks& tasks) {
    return !tasks.empty() && tasks.begin()->first <= last;
  };
  while (is_due(timers_)) timers_.extract(timers_.begin()).mapped()();
  const paxos::Instant until = now() + kSlicesOfATurn;
  for (bool has_time = true; has_time && is_due(slices_); has_time = now() < until)
    slices_.extract(slices_.begin()).mapped()();

  wakes_at_ = paxos::kNever;
  if (!slices_.empty()) WakeBy(now());
  if (!timers_.empty()) WakeBy(timers_.begin()->first.first);
}

void Schedule::WakeBy(paxos::Instant when) {
  if (when >= wakes_at_) return;
  wakes_at_ = when;
  clock_.WakeAt(when);
}

}  // namespace lockservice::doors::http
