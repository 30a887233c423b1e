// The clocks of one machine, as its kernel shows them, and the time that the product makes of them
// (paxos/base/kernel_clocks.h and paxos/base/kernel_clocks.h, which net/ calls too).
//
//   hardware ── raw (clock.h: within the drift that is assumed)
//                └─ monotonic: raw, steered by a time daemon, far beyond that drift
//                    └─ boottime: monotonic + the time in suspend
#pragma once

#include <optional>

#include "paxos/base/kernel_clocks.h"
#include "sim/faults/clock_swarm.h"
#include "sim/world/clock.h"
#include "sim/world/true_time.h"

namespace paxos::sim {

class MachineClock {
 public:
  explicit MachineClock(const ClockOptions& options);

  // `now` never falls, here and below.
  [[nodiscard]] KernelClocks Show(Time now) const;
  // The time that a process goes by.
  [[nodiscard]] Instant Read(Time now) const;
  // The first moment at which Read gives `local` or more, if nothing changes; that of the last
  // change if it did then; kEndOfTime for never.
  [[nodiscard]] Time WhenShows(Instant local) const;

  // Of the hardware.
  [[nodiscard]] Clock::PartsPerMillion rate() const { return rate_; }

  // When a process that waits for `local` looks at its time again. Its timer is the kernel's, so it
  // follows the steered clocks; while nobody steers them, looks that would be too early are left
  // out: they change nothing.
  [[nodiscard]] Time WhenTimerFires(Time now, Instant local) const;

  // A process starts, and the one before is gone: time is that of CLOCK_BOOTTIME.
  void StartProcess(Time now);

  // ---- what befalls it: whoever set a timer sets it again
  // To the hardware.
  void Change(Time now, const ClockChange& change);
  // By a time daemon, from now on; 0: it is content.
  void Steer(Time now, Clock::PartsPerMillion rate);
  [[nodiscard]] bool IsSteered() const { return monotonic_.rate() != 0; }
  // By somebody who closes the lid. Nobody reads the clocks until Resume.
  void Suspend(Time now);
  // The kernel takes the time in suspend to be `error` longer than it was.
  void Resume(Time now, Duration error);
  [[nodiscard]] bool IsSuspended() const { return suspended_at_.has_value(); }

 private:
  [[nodiscard]] KernelClocks ShowWhenRawIs(Duration raw, Duration in_suspend) const;
  [[nodiscard]] Instant TimeWhenRawIs(Duration raw) const;
  void FollowFrom(Time now, const SlowCorrection& correction);

  Clock::PartsPerMillion rate_;  // of the hardware, but for suspends
  Clock raw_;
  Clock monotonic_{};      // goes by `raw_`, as that goes by true time
  Duration in_suspend_{};  // up to the last resume
  std::optional<Time> suspended_at_{};
  Time changed_at_{};
  // Of the process: from the last change on, and from when it has caught up with the daemon. So
  // what it shows does not depend on who looks, or how often.
  SlowCorrection correction_;
  SlowCorrection caught_up_;
};

}  // namespace paxos::sim
