// The time that a process goes by, made of three clocks of its kernel. Pure: net/ reads the clocks
// of the machine, the simulator makes some up, and both get their time here.
//
// A time daemon corrects CLOCK_MONOTONIC and CLOCK_BOOTTIME by running them fast or slow, chrony by
// up to 8.3 %, for minutes: far more than ClockDrift bears. Nobody steers CLOCK_MONOTONIC_RAW, but
// it stands still while the machine is suspended. How long that was is the difference of the two
// others, which are always steered alike.
//
//   raw        ──────┐ suspended ┌──────      the hardware's own rate
//   monotonic  ──────┘           └──────      the same, steered
//   boottime   ─────────────────────────      monotonic + the time in suspend
//
// The time of a process runs as raw does, counts the time in suspend, and takes over what the
// daemon corrects, but slowly (SlowCorrection).
#pragma once

#include <algorithm>

#include "paxos/time.h"

namespace paxos {

// What the three showed. Read them in this order, one statement each: a process that stands still
// between two of them then gets a time that is older than the last reading. In another order time
// could leap and come back. ReadWithCare has the one exception.
struct KernelClocks {
  Duration raw{};        // CLOCK_MONOTONIC_RAW
  Duration monotonic{};  // CLOCK_MONOTONIC
  Duration boottime{};   // CLOCK_BOOTTIME

  // What the process has taken over of DaemonCorrection. SlowCorrection fills it in.
  Duration correction{};
};

// By how much a time daemon has moved its clocks since the machine started.
constexpr Duration DaemonCorrection(const KernelClocks& clocks) {
  return clocks.monotonic - clocks.raw;
}

// How long the machine has been suspended since it started. It grows at a resume only.
constexpr Duration TimeSuspended(const KernelClocks& clocks) {
  return clocks.boottime - clocks.monotonic;
}

// Two readings one after the other may differ by so much without a suspend.
inline constexpr Duration kReadingError = std::chrono::milliseconds{1};

// Whether the machine was suspended since `before` was its TimeSuspended.
constexpr bool HasBeenSuspended(const KernelClocks& clocks, Duration before) {
  return TimeSuspended(clocks) > before + kReadingError;
}

constexpr Instant TimeOf(const KernelClocks& clocks) {
  return Instant{clocks.raw + TimeSuspended(clocks) + clocks.correction};
}

// `read` gives the clocks, read in their order. In a process that stands still between two of them,
// the later ones have run ahead: it would seem to have been suspended, or corrected, and its time
// could leap ahead. So if boottime is not as far ahead of raw as it was `before`, the clocks are
// read again, and the reading in which it is less far ahead counts.
template <class Read>
constexpr KernelClocks ReadWithCare(Read read, const KernelClocks& before) {
  const auto lead = [](const KernelClocks& clocks) { return clocks.boottime - clocks.raw; };
  const KernelClocks first = read();
  if (std::chrono::abs(lead(first) - lead(before)) <= kReadingError) return first;
  const KernelClocks second = read();
  return lead(second) <= lead(first) ? second : first;
}

// A kernel that has no better clock than the calendar's counts the time in suspend in whole
// seconds, so that it is off by up to one after a resume.
inline constexpr Duration kResumeErrorMax = std::chrono::seconds{1};

// By how much a clock that a daemon steers may be wrong about a span, generously: an eighth.
constexpr Duration SurelyPassed(Duration span) { return span - span / 8; }

// For how long to set a timer of the kernel's, which goes by a steered clock: it must not be late,
// so it fires early, and whoever set it looks again. A short wait is not worth a second look. It is
// half a percent longer, or the timer of a clock that runs a little fast would fire just too soon
// each time. The 24 ms that the longest of them may be late leave room in the 50 ms of S15.
constexpr Duration TimerSpan(Duration remaining) {
  constexpr Duration kShort = std::chrono::milliseconds{250};
  return remaining <= kShort ? remaining + remaining / 200 : SurelyPassed(remaining);
}

// A moment before `until` on CLOCK_BOOTTIME, for programs that have only that clock. It is close to
// `until` when little is left, and lies in the past once `until` does.
constexpr Duration OnBootTime(const KernelClocks& clocks, Instant until) {
  const Duration remaining = until - TimeOf(clocks);
  return clocks.boottime + (remaining > Duration{} ? SurelyPassed(remaining) : remaining);
}

// Lets the time of a process follow CLOCK_BOOTTIME without running at its rate.
//
// Leases need a clock whose rate is within ClockDrift, whatever a time daemon does. Programs
// compare Instants with CLOCK_BOOTTIME, which the daemon steers. So the time of a process begins at
// what CLOCK_BOOTTIME shows, runs as the hardware does, and is corrected by at most a thousandth of
// the time that passes:
//
//   - A daemon that corrects a quartz by 20 ppm all the time is followed at once.
//   - One that moves CLOCK_BOOTTIME by 5 s within a minute leaves the process 5 s behind, and this
//     has caught up after 83 minutes.
//
// ClockDrift covers this thousandth and the error of the hardware together.
//
// Each process follows on its own, from when it began. So the times of two processes can differ by
// as much as either differs from CLOCK_BOOTTIME, and an Instant means nothing in another process.
// What crosses processes is a time on CLOCK_BOOTTIME (OnBootTime), or how much time is left.
class SlowCorrection {
 public:
  static constexpr int kPartOfTime = 1'000;  // a thousandth

  // The least time between two changes of the state. Within it, a thousandth of the time is at most
  // a microsecond: less is not worth sharing between threads, and would be rounded down to nothing.
  static constexpr Duration kSpan = std::chrono::milliseconds{1};

  // As of when CLOCK_MONOTONIC_RAW showed `raw`.
  constexpr SlowCorrection(Duration raw, Duration correction)
      : raw_(raw), correction_(correction) {}
  // For a process that begins with this reading.
  static constexpr SlowCorrection Begin(const KernelClocks& clocks) {
    return {clocks.raw, DaemonCorrection(clocks)};
  }

  // A reading with its correction: of any time since the state last changed.
  [[nodiscard]] constexpr KernelClocks Correct(KernelClocks clocks) const {
    const Duration most = std::max(clocks.raw - raw_, Duration{}) / kPartOfTime;
    const Duration missing = DaemonCorrection(clocks) - correction_;
    clocks.correction = correction_ + std::clamp(missing, -most, most);
    return clocks;
  }

  // The same, and goes on from there. Whoever reads the clocks calls this each time, or the daemon
  // could be followed too fast after it has turned round.
  constexpr KernelClocks Follow(const KernelClocks& clocks) {
    const KernelClocks corrected = Correct(clocks);
    if (clocks.raw - raw_ >= kSpan) *this = {corrected.raw, corrected.correction};
    return corrected;
  }

  [[nodiscard]] constexpr Duration raw() const { return raw_; }
  [[nodiscard]] constexpr Duration correction() const { return correction_; }

 private:
  Duration raw_;
  Duration correction_;
};

}  // namespace paxos
