// Puts off waking other threads until this one has dealt out all that it has for them. Otherwise
// the other thread would wake for the first piece, go back to sleep, and wake for the second.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "paxos/base/threads.h"

namespace paxos::detail {

// It gathers the wake-ups of the thread that has made it, until that thread destroys it.
class GatheredWakeups {
 public:
  GatheredWakeups() : outer_(std::exchange(OfThisThread(), this)) {}
  ~GatheredWakeups() {
    OfThisThread() = outer_;
    Send();
  }
  GatheredWakeups(const GatheredWakeups&) = delete;
  GatheredWakeups& operator=(const GatheredWakeups&) = delete;

  // Calls `wake` at once, unless this thread gathers. So it must own what it touches.
  template <class Function>
  static void Wake(const Function& wake) {
    GatheredWakeups* const gathered = OfThisThread();
    if (gathered == nullptr || !gathered->Add(wake)) wake();
  }

  // ---- from any thread
  void Send() { SendAnd(/*gathers=*/true); }
  // For when the gathering thread is held up. Until the next Send, nothing is put off.
  void SendAndPause() { SendAnd(/*gathers=*/false); }

 private:
  static GatheredWakeups*& OfThisThread() {
    thread_local GatheredWakeups* gathered = nullptr;
    return gathered;
  }

  bool Add(std::function<void()> wake) {
    const MutexLock lock(mutex_);
    if (gathers_) waiting_.push_back(std::move(wake));
    return gathers_;
  }

  void SendAnd(bool gathers) {
    MutexLock lock(mutex_);
    gathers_ = gathers;
    const auto due = std::exchange(waiting_, {});
    lock.unlock();
    for (const auto& wake : due) wake();
  }

  GatheredWakeups* const outer_;
  Mutex mutex_;
  bool gathers_ PAXOS_GUARDED_BY(mutex_) = true;
  std::vector<std::function<void()>> waiting_ PAXOS_GUARDED_BY(mutex_);
};

}  // namespace paxos::detail
