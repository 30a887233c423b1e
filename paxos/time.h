// Time as the core sees it: values that are handed in, never read.
//
// Instant is a point on a monotonic clock that counts suspend and that follows a time daemon only
// slowly (kernel_clocks.h). Its clock type has no now(): code in paxos/ cannot read time, only
// compare and add what it was given.
// LogTime is the time of the replicated log (rule T1): it moves only as entries are applied, stands
// still while there is no leader, and is the only time by which anything replicated expires.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace paxos {

using Duration = std::chrono::nanoseconds;

// A clock on purpose without now().
struct BootClock {
  using rep = std::int64_t;
  using period = std::nano;
  using duration = Duration;
  using time_point = std::chrono::time_point<BootClock, Duration>;
  static constexpr bool is_steady = true;
};
using Instant = BootClock::time_point;

// The replicated clock; its epoch is the first entry of the log.
struct LogClock {
  using rep = std::int64_t;
  using period = std::nano;
  using duration = Duration;
  using time_point = std::chrono::time_point<LogClock, Duration>;
  static constexpr bool is_steady = true;
};
using LogTime = LogClock::time_point;

// UTC, as a leader has put it into the log.
using TimeOfDay = std::chrono::sys_time<std::chrono::microseconds>;

inline constexpr Instant kNever = Instant::max();

// The largest clock-rate error that leases and sessions assume, as a fraction (rho of S01 and S02).
// A working quartz is off by about 0.01 %, but a time daemon may steer a clock by far more than the
// 1 % here. So time follows steered clocks by 0.1 % at most; 0.9 % are left for the hardware.
struct ClockDrift {
  std::int64_t parts = 1;
  std::int64_t per = 100;

  // d * (1 + rho), rounded up: how long the side that must be late waits.
  [[nodiscard]] constexpr Duration Lengthen(Duration d) const { return d + Share(d, per - 1); }
  // d * (1 - rho), rounded down: how long the side that must be early trusts.
  [[nodiscard]] constexpr Duration Shorten(Duration d) const { return d - Share(d, per - 1); }

  friend constexpr bool operator==(const ClockDrift&, const ClockDrift&) = default;

 private:
  // Divides first: a Duration of centuries times `parts` would overflow.
  [[nodiscard]] constexpr Duration Share(Duration d, std::int64_t round_up) const {
    const std::int64_t whole = d.count() / per * parts;
    const std::int64_t rest = (d.count() % per * parts + round_up) / per;
    return Duration{whole + rest};
  }
};

// How long to wait for an answer before the question is repeated: `interval`, and then twice as
// long each time, up to four times. On a slow link, the copies of an answer that is under way would
// be all that it carries otherwise.
//
// After the question was asked `tries` times.
inline Duration BackOff(Duration interval, std::uint64_t tries) {
  constexpr std::uint64_t kDoublingsMax = 2;
  const std::uint64_t repeats = tries > 0 ? tries - 1 : 0;
  return interval * (std::int64_t{1} << std::min(repeats, kDoublingsMax));
}

}  // namespace paxos
