#include <gtest/gtest.h>

#include "paxos/base/kernel_clocks.h"
#include "paxos/base/random.h"

namespace paxos::slow_correction_test {
namespace {

using std::chrono::hours;
using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::nanoseconds;
using std::chrono::seconds;

// Up for two days, of which it was suspended for one; a daemon has corrected 3 s so far.
constexpr KernelClocks kBegin{hours{24}, hours{24} + seconds{3}, hours{48} + seconds{3}};

// A machine, and a process on it that began at kBegin.
struct Process {
  // `ppm` is what the daemon adds to the hardware's rate.
  void Pass(Duration raw, std::int64_t ppm) {
    shown.raw += raw;
    const Duration steered = raw + raw * ppm / 1'000'000;
    shown.monotonic += steered;
    shown.boottime += steered;
  }
  Instant Read() { return TimeOf(correction.Follow(shown)); }
  [[nodiscard]] Duration BehindBootTime() { return Instant{shown.boottime} - Read(); }

  KernelClocks shown = kBegin;
  SlowCorrection correction = SlowCorrection::Begin(kBegin);
};

TEST(SlowCorrectionTest, AProcessBeginsAtBootTimeWhateverWasCorrectedBefore) {
  EXPECT_EQ(Process().Read(), Instant{kBegin.boottime});
}

TEST(SlowCorrectionTest, StaysWithinAMillisecondOfBootTimeForAMonthOfNormalCorrections) {
  Process process;
  for (int minute = 0; minute < 30 * 24 * 60; ++minute) {
    process.Pass(minutes{1}, minute % 1000 < 700 ? 20 : -20);
    ASSERT_LE(std::chrono::abs(process.BehindBootTime()), milliseconds{1}) << minute;
  }
  EXPECT_GT(process.shown.monotonic - process.shown.raw, seconds{20}) << "the clocks did go apart";
}

TEST(SlowCorrectionTest, AProcessThatReadsItsTimeOnceADayIsAsNearToBootTime) {
  Process process;
  process.Pass(hours{24}, 20);
  EXPECT_EQ(process.BehindBootTime(), Duration{});
}

TEST(SlowCorrectionTest, AnHourOfFastCorrectionMovesTheRateByNoMoreThanAThousandth) {
  for (const std::int64_t ppm : {83'333, -83'333}) {
    Process process;
    for (int second = 0; second < 3600; ++second) {
      const Instant before = process.Read();
      process.Pass(seconds{1}, ppm);
      const Duration off = process.Read() - before - seconds{1};
      ASSERT_EQ(off, ppm > 0 ? milliseconds{1} : milliseconds{-1});
    }
  }
}

// A daemon that has gone too far turns round, and meets the process on its way back.
TEST(SlowCorrectionTest, ADaemonThatTurnsRoundIsFollowedAsSlowly) {
  Process process;
  for (int step = 0; step < 40'000; ++step) {
    const Instant before = process.Read();
    process.Pass(milliseconds{5}, step % 4000 < 2000 ? 50'000 : -50'000);
    const Duration off = process.Read() - before - milliseconds{5};
    ASSERT_LE(std::chrono::abs(off), microseconds{5}) << step;
  }
}

TEST(SlowCorrectionTest, CatchesUpOnceTheDaemonIsContent) {
  Process process;
  process.Pass(minutes{1}, 83'333);
  EXPECT_GT(process.BehindBootTime(), milliseconds{4'900});
  for (int minute = 0; minute < 84; ++minute) {
    process.Pass(minutes{1}, 0);
    process.Read();
  }
  EXPECT_EQ(process.BehindBootTime(), Duration{});
}

TEST(SlowCorrectionTest, TimeInSuspendCountsAtOnce) {
  Process process;
  process.Pass(minutes{1}, 83'333);
  const Instant before = process.Read();
  process.shown.boottime += hours{9};
  EXPECT_EQ(process.Read(), before + hours{9});
}

TEST(SlowCorrectionTest, FollowsHoweverOftenTheClocksAreRead) {
  Process process;
  for (int i = 0; i < 1'000'000; ++i) {
    process.Pass(nanoseconds{500}, 2'000);
    process.Read();
  }
  const Duration off = process.BehindBootTime() - microseconds{500};
  EXPECT_LE(std::chrono::abs(off), microseconds{1}) << "half of the millisecond is followed";
}

TEST(SlowCorrectionTest, NeverGoesBackwards) {
  Random random(7);
  Process process;
  Instant last = process.Read();
  for (int i = 0; i < 200'000; ++i) {
    const Duration span{static_cast<std::int64_t>(random.Below(1ULL << random.Below(40)))};
    process.Pass(span, static_cast<std::int64_t>(random.Between(0, 166'666)) - 83'333);
    if (random.Chance(1, 100)) process.shown.boottime += seconds{random.Below(100)};
    const Instant now = process.Read();
    ASSERT_GE(now, last) << i;
    last = now;
  }
}

// After an hour without a look, it stood still for a minute after the first clock, or the second.
TEST(SlowCorrectionTest, APauseBetweenTheClocksNeverMakesTimeLeapAhead) {
  for (const bool has_second : {false, true}) {
    Process process;
    process.Pass(hours{1}, 0);
    const KernelClocks before = process.shown;
    process.Pass(minutes{1}, 0);
    const KernelClocks after = process.shown;
    const Duration second = has_second ? before.monotonic : after.monotonic;
    const KernelClocks torn{before.raw, second, after.boottime};
    EXPECT_LE(TimeOf(process.correction.Follow(torn)), Instant{after.boottime});
    EXPECT_LE(process.Read(), Instant{after.boottime} + milliseconds{3'600});
  }
}

}  // namespace
}  // namespace paxos::slow_correction_test
