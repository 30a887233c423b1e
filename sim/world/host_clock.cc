// A machine's clock: what its process is told, what faults do to it, and when its timer fires.
#include <string>

#include "sim/world/host.h"

namespace paxos::sim {

Instant Host::Clock() const { return clock_.Read(world_.queue.now()); }
Instant Host::TellTime() {
  last_told_ = Told{Clock(), world_.queue.now()};
  return last_told_.local;
}

// ---- faults ---------------------------------------------------------------------------------

void Host::Suspend() {
  Pause();
  if (is_paused_ && !clock_.IsSuspended()) clock_.Suspend(world_.queue.now());
}

void Host::WakeUp(Duration error) {
  if (!clock_.IsSuspended()) return;
  clock_.Resume(world_.queue.now(), error);
  ArmTimerAnew();
  program_->node().OnResume(TellTime());  // [T1] [L1] as NodeLoop does
  Resume();
}

void Host::ChangeClock(const ClockChange& change) {
  Note(EventKind::kClock, Number{static_cast<std::uint64_t>(change.rate)});
  clock_.Change(world_.queue.now(), change);
  ArmTimerAnew();
}

void Host::CorrectClock() {
  ChangeClock(ClockChange{world_.swarm.clocks[id_.value() - 1].rate, Duration{}});
}

void Host::SteerClock(sim::Clock::PartsPerMillion rate) {
  Note(EventKind::kClock, Text{"steered by " + std::to_string(rate) + " ppm"});
  clock_.Steer(world_.queue.now(), rate);
  ArmTimerAnew();
}

// ---- the timer ------------------------------------------------------------------------------

// A timer that is set already is not set again for later: it looks when it fires.
void Host::ArmTimer() {
  const Instant wanted = program_->next_wakeup();
  if (wanted == kNever) return;
  Time when = clock_.WhenTimerFires(world_.queue.now(), wanted);
  if (when >= armed_) return;
  armed_ = when;
  if (!is_calm_) when += DurationBetween(turns_, Duration{0}, world_.swarm.timer_late_max);
  world_.queue.At(when, [this, number = ++timer_] { OnTimer(number); });
}

void Host::ArmTimerAnew() {
  DisarmTimer();
  if (program_ != nullptr) ArmTimer();
}

void Host::DisarmTimer() {
  armed_ = kEndOfTime;
  ++timer_;
}

}  // namespace paxos::sim
