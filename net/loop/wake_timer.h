// Wakes a loop at a time. All loops of an io_context share one timerfd, so a loop needs no
// descriptor for that, and loops that are due together need one system call. Asio's timers would
// not count a suspend.
#pragma once

#include <atomic>
#include <functional>
#include <memory>

#include "paxos/time.h"

namespace boost::asio {
class io_context;
}

namespace paxos::net::detail {

class WakeTimer {
 public:
  // `wake` is called in a handler of `io`, and must not use any WakeTimer. Throws if the process is
  // out of file descriptors.
  WakeTimer(boost::asio::io_context& io, std::function<void()> wake);
  ~WakeTimer();
  WakeTimer(const WakeTimer&) = delete;
  WakeTimer& operator=(const WakeTimer&) = delete;

  // ---- from one thread at a time
  // Replaces what was set; kNever cancels it.
  void Set(Instant when);
  [[nodiscard]] Instant when() const { return when_; }
  // Since Set. It is true before `wake` is called.
  [[nodiscard]] bool has_fired() const { return has_fired_; }

 private:
  class Shared;

  const std::shared_ptr<Shared> shared_;
  const std::function<void()> wake_;
  std::atomic<Instant> when_ = kNever;
  Instant listed_at_ = kNever;  // by `shared_`, and never later than `when_`
  std::atomic<bool> has_fired_ = false;
};

}  // namespace paxos::net::detail
