// The timers of the HTTP server, on a clock that tests can replace.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "paxos/time.h"

namespace lockservice::doors::http {

class AlarmClock {
 public:
  virtual ~AlarmClock() = default;
  [[nodiscard]] virtual paxos::Instant Now() const = 0;
  // Asks for Schedule::Run at `when`, but not in this turn. It replaces what was asked before.
  virtual void WakeAt(paxos::Instant when) = 0;
};

class Schedule {
  using Key = std::pair<paxos::Instant, std::uint64_t>;
  using Tasks = std::map<Key, std::function<void()>>;

 public:
  // Destruction cancels the task. A task may destroy its own ticket.
  class [[nodiscard]] Ticket {
   public:
    Ticket() = default;
    Ticket(Tasks& tasks, Key key) : tasks_(&tasks), key_(std::move(key)) {}
    Ticket(Ticket&& other) noexcept
        : tasks_(std::exchange(other.tasks_, nullptr)), key_(std::move(other.key_)) {}
    Ticket& operator=(Ticket&& other) noexcept;
    ~Ticket();

    [[nodiscard]] bool is_set() const { return tasks_ != nullptr && tasks_->contains(key_); }

   private:
    Tasks* tasks_ = nullptr;
    Key key_{};
  };

  explicit Schedule(AlarmClock& clock) : clock_(clock) {}

  [[nodiscard]] paxos::Instant now() const { return clock_.Now(); }
  Ticket After(paxos::Duration delay, std::function<void()> task);

  // Runs what is due. What these tasks add runs in a later call.
  void Run();

 private:
  void WakeBy(paxos::Instant when);

  AlarmClock& clock_;
  Tasks timers_;
  std::uint64_t last_id_ = 0;
  paxos::Instant wakes_at_ = paxos::kNever;
};

}  // namespace lockservice::doors::http
