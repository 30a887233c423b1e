#include "paxos/base/kernel_clocks.h"

#include <gtest/gtest.h>

namespace paxos::kernel_clocks_test {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;

constexpr KernelClocks kThen{hours{5}, hours{6}, hours{9}};

KernelClocks After(Duration raw, Duration steered, Duration suspended = {}) {
  return {kThen.raw + raw, kThen.monotonic + steered, kThen.boottime + steered + suspended};
}

TEST(KernelClocksTest, TimeIsWhatTheHardwareCountsHoweverADaemonSteersTheOthers) {
  for (const seconds steered : {seconds{550}, seconds{600}, seconds{650}})
    EXPECT_EQ(TimeOf(After(minutes{10}, steered)) - TimeOf(kThen), minutes{10});
}

TEST(KernelClocksTest, TimeCountsASuspend) {
  const KernelClocks resumed = After(minutes{10}, minutes{10}, hours{2});
  EXPECT_EQ(TimeOf(resumed) - TimeOf(kThen), hours{2} + minutes{10});
  EXPECT_TRUE(HasBeenSuspended(resumed, TimeSuspended(kThen)));
  EXPECT_FALSE(HasBeenSuspended(After(minutes{10}, minutes{11}), TimeSuspended(kThen)));
}

// The process stood still for a minute before the first clock, between two, or after the last.
TEST(KernelClocksTest, APauseBetweenTheReadingsNeverMakesTimeNewerThanTheLastOfThem) {
  const Instant end = TimeOf(After(minutes{1}, minutes{1}));
  const KernelClocks now = After(minutes{1}, minutes{1});
  EXPECT_LE(TimeOf({kThen.raw, now.monotonic, now.boottime}), end);
  EXPECT_LE(TimeOf({kThen.raw, kThen.monotonic, now.boottime}), end);
  EXPECT_GE(TimeOf({kThen.raw, kThen.monotonic, now.boottime}), TimeOf(kThen));
}

// A daemon makes the clock that a timer goes by up to 8.3 % slow or fast.
TEST(KernelClocksTest, ATimerOnASteeredClockIsNeverLateByMoreThanS15Allows) {
  for (Duration remaining = milliseconds{1}; remaining < hours{24}; remaining *= 2) {
    const Duration latest = TimerSpan(remaining) * 1000 / 917;
    EXPECT_LE(latest, remaining + milliseconds{25}) << remaining.count();
  }
}

// Or it would fire just before its time, again and again, on a clock that is nearly right.
TEST(KernelClocksTest, AShortTimerOnAClockThatIsALittleFastNeedsNoSecondLook) {
  for (const milliseconds remaining : {milliseconds{1}, milliseconds{50}, milliseconds{250}})
    EXPECT_GE(TimerSpan(remaining) * 1000 / 1004, remaining);
}

TEST(KernelClocksTest, WhatIsPromisedOnBootTimeEndsInTimeHoweverItIsSteered) {
  const Instant until = TimeOf(kThen) + seconds{80};
  const Duration promised = OnBootTime(kThen, until);
  EXPECT_EQ(promised, kThen.boottime + seconds{70});
  EXPECT_GE(After(seconds{80}, seconds{74}).boottime, promised) << "slow by 7.5 %";
}

TEST(KernelClocksTest, WhatIsOverIsOverOnBootTimeToo) {
  EXPECT_EQ(OnBootTime(kThen, TimeOf(kThen) - seconds{3}), kThen.boottime - seconds{3});
}

}  // namespace
}  // namespace paxos::kernel_clocks_test
