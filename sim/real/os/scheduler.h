// Lets one thread run at a time, of all processes of a run, and keeps the virtual time.
//
// Each simulated thread is a real one, which sleeps on a futex until it has the turn. A thread
// keeps the turn until it blocks or yields, and then draws the next thread itself. If no thread can
// run, time jumps to the next event. So the order of everything depends on the seed alone.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "paxos/base/random.h"
#include "sim/real/os/machine.h"
#include "sim/world/event_queue.h"

namespace paxos::sim::os {

class Scheduler {
 public:
  // The calling thread is `director`, and has the turn.
  Scheduler(std::uint64_t seed, Thread& director);

  [[nodiscard]] Time now() const { return events_.now(); }
  [[nodiscard]] Thread& running() const { return *running_; }
  [[nodiscard]] std::uint64_t turns() const { return turns_; }
  // An action runs on whichever thread has the turn, so it must not block or touch real files.
  void At(Time when, EventQueue::Action action) { events_.At(when, std::move(action)); }

  // Returns after Wake, or with false at `until`. It may also return for no reason.
  bool Block(Time until, const void* waits_on = nullptr);
  void SleepUntil(Time until);
  // Lets the other threads that can run go first, perhaps.
  void Yield();
  // For the points at which a real thread could lose the processor.
  void MayYield();
  // Lets a little time pass, so that a loop which waits for the clock ends.
  void Spend();

  // Nothing happens unless it is blocked.
  void Wake(Thread& thread);
  // Wakes threads of `process` that wait on this address, and says how many.
  int Wake(const Process& process, const void* waits_on, int most);

  void Freeze(Process& process);
  void Thaw(Process& process);
  // It never runs again. If it has the turn, PassOn must follow.
  void End(Thread& thread);
  void PassOn();

  // What a new thread does first.
  static void AwaitTurn(Thread& thread);

  // A process that dies takes the turn with it. So the director, while it waits, calls `is_gone`
  // after Alarm and once a real second. If that has ended the running thread, it says true.
  void WatchWith(std::function<bool()> is_gone) { is_gone_ = std::move(is_gone); }
  // For a signal handler of the director's process.
  void Alarm() { director_.turn.fetch_or(kAlarm); }

 private:
  static constexpr std::uint32_t kTurn = 1;
  static constexpr std::uint32_t kAlarm = 2;

  Thread& Draw();
  void Switch();
  void AwaitTurnAndWatch();

  EventQueue events_;
  Random random_;
  const std::uint64_t yields_one_in_;
  Thread& director_;
  Thread* running_;
  std::vector<Thread*> runnable_;  // without the running one, and those of frozen processes
  std::uint64_t turns_ = 0;
  std::function<bool()> is_gone_;
};

}  // namespace paxos::sim::os
