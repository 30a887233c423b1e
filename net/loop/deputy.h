// Runs the turns of a loop while the loop's own thread is held up in an errand.
//
// An errand is work that blocks, but usually for less time than it takes to wake another thread for
// it and to be woken again: a sync of a fast disk. If it does take long, the process must still
// send its heartbeats and say what is wrong. So the deputy, a thread, looks at the loop once in
// `patience`. If it finds the same errand twice, it runs the turns until the errand is over.
//
//   loop's thread   turn | errand | turn | errand ............................ | turn
//   deputy                    look            look       look | turn | turn |
//
// Only one of the two runs turns at any time. The deputy sleeps while there are no errands.
#pragma once

#include <condition_variable>
#include <csignal>
#include <cstdint>
#include <functional>
#include <mutex>
#include <thread>

#include "paxos/time.h"

namespace paxos::net {

class Deputy {
 public:
  struct Loop {
    // Waits for something to do, and does it. False: the loop is to stop.
    std::function<bool()> run_turn{};
    // From any thread: makes `run_turn` return soon, also if it has not begun yet.
    std::function<void()> wake{};
  };

  // Unlike other threads of the library, it takes `signals`.
  Deputy(Loop loop, Duration patience, const sigset_t& signals = {});
  // Not during an errand.
  ~Deputy();
  Deputy(const Deputy&) = delete;
  Deputy& operator=(const Deputy&) = delete;

  // On the loop's thread, between turns. Returns when the loop is this thread's again.
  void StandInDuring(const std::function<void()>& errand);

 private:
  void Leave();
  void ComeBack();
  void Watch();
  void StandIn(std::unique_lock<std::mutex>& lock);

  const Loop loop_;
  const Duration patience_;

  std::mutex mutex_;  // guards all below
  std::condition_variable changed_;
  std::uint64_t errands_ = 0;  // that have begun
  bool is_away_ = false;       // the loop's thread
  bool is_standing_in_ = false;
  bool is_asleep_ = false;  // only then is waking it worth a system call
  bool is_ending_ = false;
  Instant stood_in_until_{};

  std::jthread thread_;
};

}  // namespace paxos::net
