// Lets any thread have a function called on a loop, which may end at any time. Rings that come
// before the call count as one.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <utility>

#include "net/runtime.h"
#include "paxos/base/threads.h"

namespace paxos::net::detail {

class Bell : public std::enable_shared_from_this<Bell> {
 public:
  Bell(Runtime& runtime, std::function<void()> answer)
      : runtime_(runtime), answer_(std::move(answer)) {}

  void Ring() {
    if (is_rung_.exchange(true)) return;
    const paxos::detail::MutexLock lock(mutex_);
    if (is_off_) return;
    runtime_.Post([self = shared_from_this()] {
      self->is_rung_ = false;
      if (!self->is_off_) self->answer_();
    });
  }

  // On the loop, before the runtime ends.
  void TurnOff() {
    const paxos::detail::MutexLock lock(mutex_);
    is_off_ = true;
  }

 private:
  Runtime& runtime_;
  const std::function<void()> answer_;
  std::atomic<bool> is_rung_ = false;
  paxos::detail::Mutex mutex_;
  bool is_off_ = false;  // only the loop may read it without the mutex
};

}  // namespace paxos::net::detail
