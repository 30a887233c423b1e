#include "net/loop/deputy.h"

#include <utility>

#include "net/loop/clock.h"
#include "paxos/base/threads.h"

namespace paxos::net {

Deputy::Deputy(Loop loop, Duration patience, const sigset_t& signals)
    : loop_(std::move(loop)),
      patience_(patience),
      thread_(paxos::detail::StartThread("q-standby", [this, signals] {
        ::pthread_sigmask(SIG_UNBLOCK, &signals, nullptr);
        Watch();
      })) {}

Deputy::~Deputy() {
  {
    const std::lock_guard lock(mutex_);
    is_ending_ = true;
  }
  changed_.notify_all();
}

// ---- the loop's thread ----------------------------------------------------------------------

void Deputy::StandInDuring(const std::function<void()>& errand) {
  Leave();
  try {
    errand();
  } catch (...) {
    ComeBack();
    throw;
  }
  ComeBack();
}

void Deputy::Leave() {
  {
    const std::lock_guard lock(mutex_);
    ++errands_;
    is_away_ = true;
    if (!std::exchange(is_asleep_, false)) return;
  }
  changed_.notify_all();
}

// Two threads' readings of the clock may differ a little, and the loop's time must not fall.
void Deputy::ComeBack() {
  std::unique_lock lock(mutex_);
  is_away_ = false;
  if (!is_standing_in_) return;
  loop_.wake();
  changed_.wait(lock, [this] { return !is_standing_in_; });
  while (Now() < stood_in_until_) std::this_thread::yield();
}

// ---- the deputy's thread --------------------------------------------------------------------

void Deputy::Watch() {
  std::unique_lock lock(mutex_);
  while (!is_ending_) {
    const std::uint64_t seen = errands_;
    if (changed_.wait_for(lock, patience_, [this] { return is_ending_; })) return;
    if (errands_ != seen) continue;
    if (is_away_) StandIn(lock);
    is_asleep_ = true;
    changed_.wait(lock, [this] { return !is_asleep_ || is_ending_; });
  }
}

void Deputy::StandIn(std::unique_lock<std::mutex>& lock) {
  is_standing_in_ = true;
  for (bool goes_on = true; goes_on && is_away_;) {
    lock.unlock();
    goes_on = loop_.run_turn();
    lock.lock();
  }
  stood_in_until_ = Now();
  is_standing_in_ = false;
  changed_.notify_all();
}

}  // namespace paxos::net
