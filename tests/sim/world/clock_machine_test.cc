#include "sim/world/clock_machine.h"

#include <gtest/gtest.h>

#include "paxos/base/random.h"

namespace paxos::sim::world_clock_machine_test {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;

constexpr ClockOptions kTrue{Instant{seconds{7}}, 0, Duration{1}};
constexpr Clock::PartsPerMillion kFast = 83'333;

Clock::PartsPerMillion RandomRate(Random& random) {
  return static_cast<std::int64_t>(random.Between(0, 2 * kFast)) - kFast;
}

TEST(MachineClockTest, ProcessesFollowADaemonByNoMoreThanAThousandth) {
  MachineClock clock(kTrue);
  clock.Steer(Time{}, kFast);
  const Time later{seconds{1200}};
  const KernelClocks shown = clock.Show(later);
  EXPECT_EQ(shown.raw, seconds{1207});
  EXPECT_GT(shown.monotonic, seconds{1299});
  EXPECT_EQ(shown.boottime, shown.monotonic);
  EXPECT_EQ(clock.Read(later), Instant{seconds{1207} + milliseconds{1200}});
}

// As the product does that reads its clocks all the time, however seldom the simulator looks.
TEST(MachineClockTest, ShowsWhatAProcessWouldThatAlwaysLooks) {
  Random random(9);
  for (int run = 0; run < 20; ++run) {
    MachineClock clock(kTrue);
    SlowCorrection process = SlowCorrection::Begin(clock.Show(Time{}));
    for (int ms = 0; ms < 60'000; ++ms) {
      const Time now{milliseconds{ms}};
      if (ms % 10'000 == 0) clock.Steer(now, random.Chance(1, 3) ? 0 : RandomRate(random));
      const Duration off = clock.Read(now) - TimeOf(process.Follow(clock.Show(now)));
      ASSERT_LE(std::chrono::abs(off), microseconds{10}) << run << " at " << ms;
    }
  }
}

TEST(MachineClockTest, ANewProcessBeginsAtBootTime) {
  MachineClock clock(kTrue);
  clock.Steer(Time{}, kFast);
  const Time later{seconds{60}};
  EXPECT_LT(clock.Read(later), Instant{clock.Show(later).boottime} - seconds{4});
  clock.StartProcess(later);
  EXPECT_EQ(clock.Read(later), Instant{clock.Show(later).boottime});
  clock.Steer(later, 0);
  EXPECT_EQ(clock.Read(Time{seconds{99}}), Instant{clock.Show(Time{seconds{99}}).boottime});
}

TEST(MachineClockTest, OnlyBootTimeCountsASuspendAndTheKernelMayBeASecondOff) {
  MachineClock clock(kTrue);
  clock.Suspend(Time{seconds{10}});
  clock.Resume(Time{seconds{70}}, seconds{-1});
  const KernelClocks shown = clock.Show(Time{seconds{70}});
  EXPECT_EQ(shown.raw, seconds{17});
  EXPECT_EQ(shown.monotonic, seconds{17});
  EXPECT_EQ(shown.boottime, seconds{17 + 59});
  EXPECT_EQ(clock.Read(Time{seconds{80}}), Instant{seconds{86}});
}

TEST(MachineClockTest, KnowsWhenItWillShowATime) {
  Random random(5);
  for (int i = 0; i < 2000; ++i) {
    const auto rate = static_cast<std::int64_t>(random.Between(0, 20'000)) - 10'000;
    const Duration granule{static_cast<std::int64_t>(random.Between(1, 1'000'000))};
    MachineClock clock({Instant{seconds{1}}, rate, granule});
    clock.Steer(Time{seconds{5}}, kFast);
    clock.Steer(Time{seconds{5} + milliseconds{500}}, RandomRate(random));
    clock.Suspend(Time{seconds{6}});
    clock.Resume(Time{seconds{9}}, milliseconds{300});
    const Instant wanted = clock.Read(Time{seconds{9}}) +
                           Duration{static_cast<std::int64_t>(random.Between(1, 10'000'000'000))};
    const Time when = clock.WhenShows(wanted);
    EXPECT_GE(clock.Read(when), wanted);
    EXPECT_LT(clock.Read(when - Duration{1}), wanted);
  }
}

// Once in a microsecond, time stands still for a nanosecond, or leaves one out.
TEST(MachineClockTest, KnowsTheFirstMomentOfATimeThatIsBeingCorrected) {
  for (const Clock::PartsPerMillion rate : {kFast, -kFast}) {
    MachineClock clock(kTrue);
    clock.Steer(Time{}, rate);
    const Instant from = clock.Read(Time{seconds{1}});
    for (int i = 1; i < 3000; ++i) {
      const Instant wanted = from + Duration{i};
      const Time when = clock.WhenShows(wanted);
      EXPECT_GE(clock.Read(when), wanted);
      EXPECT_LT(clock.Read(when - Duration{1}), wanted);
    }
  }
}

TEST(MachineClockTest, TimersFollowTheSteeredClockAndAreNotLate) {
  for (const Clock::PartsPerMillion rate : {kFast, -kFast}) {
    MachineClock clock(kTrue);
    clock.Steer(Time{}, rate);
    Time now{};
    const Instant wanted{seconds{67}};
    const Time due = clock.WhenShows(wanted);
    int looks = 0;
    for (; clock.Read(now) < wanted; ++looks) now = clock.WhenTimerFires(now, wanted);
    EXPECT_LE(now, due + milliseconds{25});
    EXPECT_GT(looks, 2);
    EXPECT_LT(looks, 20);
  }
}

TEST(MachineClockTest, ItsRateIsThatOfTheHardwareEvenInSuspend) {
  MachineClock clock({Instant{}, 50, Duration{1}});
  clock.Steer(Time{}, kFast);
  clock.Suspend(Time{seconds{1}});
  EXPECT_EQ(clock.rate(), 50);
}

TEST(MachineClockTest, ATimerThatIsSetInSuspendIsSetAgainAtTheResume) {
  MachineClock clock(kTrue);
  clock.Suspend(Time{seconds{1}});
  EXPECT_EQ(clock.WhenTimerFires(Time{seconds{2}}, Instant{minutes{1}}), kEndOfTime);
}

}  // namespace
}  // namespace paxos::sim::world_clock_machine_test
