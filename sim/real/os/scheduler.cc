#include "sim/real/os/scheduler.h"

#include <linux/futex.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <ctime>

#include "sim/world/chance.h"

namespace paxos::sim::os {
namespace {

constexpr Duration kCostOfACall{50};
constexpr std::uint64_t kStallsOneIn = 400;

void Sleep(Thread& thread, const timespec* at_most) {
  ::syscall(SYS_futex, &thread.turn, FUTEX_WAIT, 0, at_most, 0, 0);
}

}  // namespace

Scheduler::Scheduler(std::uint64_t seed, Thread& director)
    : events_(Mix(seed, 0)),
      random_(Mix(seed, 1)),
      yields_one_in_(LogUniform(random_, 16, 1024)),
      director_(director),
      running_(&director) {
  director.state = Thread::State::kRunnable;
}

bool Scheduler::Block(Time until, const void* waits_on) {
  Thread& self = *running_;
  self.state = Thread::State::kBlocked;
  self.waits_on = waits_on;
  self.has_timed_out = false;
  ++self.waits;
  if (until != kEndOfTime) {
    events_.At(until, [this, &self, wait = self.waits] {
      if (self.waits != wait || self.state != Thread::State::kBlocked) return;
      self.has_timed_out = true;
      Wake(self);
    });
  }
  Switch();
  return !self.has_timed_out;
}

void Scheduler::SleepUntil(Time until) {
  while (Block(until)) {
  }
}

void Scheduler::Yield() {
  Spend();
  if (!running_->process->is_frozen) runnable_.push_back(running_);
  Switch();
}

void Scheduler::MayYield() {
  const Duration stall_max = running_->process->machine->stall_max;
  if (stall_max > Duration{} && random_.Chance(1, kStallsOneIn))
    SleepUntil(now() + LogUniform(random_, stall_max / 64, stall_max));
  else if (!runnable_.empty() && random_.Next() % yields_one_in_ == 0)
    Yield();
}

void Scheduler::Spend() {
  for (const Time end = now() + kCostOfACall; events_.RunNext(end);) {
  }
}

void Scheduler::Wake(Thread& thread) {
  if (thread.state != Thread::State::kBlocked) return;
  thread.state = Thread::State::kRunnable;
  thread.waits_on = nullptr;
  if (!thread.process->is_frozen) runnable_.push_back(&thread);
}

int Scheduler::Wake(const Process& process, const void* waits_on, int most) {
  const std::size_t count = process.threads.size();
  const std::size_t first = most == 1 ? random_.Next() % count : 0;
  int woken = 0;
  for (std::size_t i = 0; i < count && woken < most; ++i) {
    Thread& thread = *process.threads[first + i < count ? first + i : first + i - count];
    if (thread.waits_on != waits_on) continue;
    Wake(thread);
    ++woken;
  }
  return woken;
}

void Scheduler::Freeze(Process& process) {
  process.is_frozen = true;
  std::erase_if(runnable_, [&](const Thread* each) { return each->process == &process; });
}

void Scheduler::Thaw(Process& process) {
  if (!std::exchange(process.is_frozen, false)) return;
  for (Thread* thread : process.threads)
    if (thread->state == Thread::State::kRunnable) runnable_.push_back(thread);
}

void Scheduler::End(Thread& thread) {
  thread.state = Thread::State::kEnded;
  std::erase(runnable_, &thread);
  std::erase(thread.process->threads, &thread);
}

// The director always waits with a time limit, so there is always an event.
Thread& Scheduler::Draw() {
  while (runnable_.empty()) PAXOS_CHECK("SCHEDULER", events_.RunNext());
  const std::size_t drawn = runnable_.size() == 1 ? 0 : random_.Next() % runnable_.size();
  std::swap(runnable_[drawn], runnable_.back());
  running_ = runnable_.back();
  runnable_.pop_back();
  ++turns_;
  return *running_;
}

void Scheduler::PassOn() {
  Thread* const self = running_;
  Thread& next = Draw();
  next.turn.fetch_or(kTurn);
  if (&next != self) ::syscall(SYS_futex, &next.turn, FUTEX_WAKE, 1, 0, 0, 0);
}

void Scheduler::Switch() {
  const int kept = errno;
  Thread& self = *running_;
  PassOn();
  if (&self == &director_)
    AwaitTurnAndWatch();
  else
    AwaitTurn(self);
  errno = kept;
}

void Scheduler::AwaitTurn(Thread& thread) {
  while (thread.turn.exchange(0) == 0) Sleep(thread, nullptr);
}

void Scheduler::AwaitTurnAndWatch() {
  constexpr timespec kSecond{.tv_sec = 1, .tv_nsec = 0};
  for (;;) {
    Sleep(director_, &kSecond);
    if ((director_.turn.exchange(0) & kTurn) != 0) return;
    if (is_gone_()) PassOn();
  }
}

}  // namespace paxos::sim::os
