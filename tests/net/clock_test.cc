// The machine's real clocks, after suspends that a time namespace shows (time_namespace.h).
#include "net/loop/clock.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <functional>
#include <utility>

#include "net/runtime.h"
#include "tests/net/loopback.h"
#include "tests/net/time_namespace.h"

namespace paxos::net::clock_test {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr hours kWeeks{24 * 40};

class Resumes : public TurnHandler {
 public:
  explicit Resumes(Runtime& runtime) : runtime_(runtime) { runtime_.AddTurnHandler(*this); }
  ~Resumes() override { runtime_.RemoveTurnHandler(*this); }
  Instant OnTurn(Instant /*now*/) override {
    if (const auto act = std::exchange(at_turn, nullptr)) act();
    return kNever;
  }
  void OnResume(Instant now) override {
    ++seen;
    at = now;
  }

  int seen = 0;
  Instant at{};
  std::function<void()> at_turn{};  // once

 private:
  Runtime& runtime_;
};

// The clocks before and after a minute in which a daemon runs two of them 8 % fast.
constexpr KernelClocks kBefore{hours{5}, hours{6}, hours{9}};
constexpr KernelClocks kAfter{kBefore.raw + seconds{60}, kBefore.monotonic + seconds{65},
                              kBefore.boottime + seconds{65}};

// The process stood still for that minute after the first clock, or after the second.
TEST(ReadingTest, AProcessThatStandsStillBetweenTwoClocksReadsThemAgain) {
  for (const Duration second : {kBefore.monotonic, kAfter.monotonic}) {
    const std::array<KernelClocks, 2> shown{{{kBefore.raw, second, kAfter.boottime}, kAfter}};
    std::size_t reads = 0;
    const KernelClocks clocks = ReadWithCare([&] { return shown.at(reads++); }, kBefore);
    EXPECT_EQ(clocks.raw, kAfter.raw);
    EXPECT_EQ(clocks.monotonic, kAfter.monotonic);
  }
}

TEST(ReadingTest, AProcessThatStandsStillInItsSecondReadingKeepsTheFirst) {
  const std::array<KernelClocks, 2> shown{
      {kAfter, {kAfter.raw, kAfter.monotonic + hours{1}, kAfter.boottime + hours{1}}}};
  std::size_t reads = 0;
  const KernelClocks clocks = ReadWithCare([&] { return shown.at(reads++); }, kBefore);
  EXPECT_EQ(clocks.monotonic, kAfter.monotonic);
}

TEST(ReadingTest, ASuspendIsBelievedAndNothingIsReadTwiceWithoutOne) {
  KernelClocks resumed = kAfter;
  resumed.boottime += hours{2};
  int reads = 0;
  const auto read = [&] { return ++reads, resumed; };
  EXPECT_EQ(TimeOf(ReadWithCare(read, kAfter)), TimeOf(kAfter) + hours{2});
  EXPECT_EQ(reads, 2);
  EXPECT_EQ(TimeOf(ReadWithCare(read, resumed)), TimeOf(resumed));
  EXPECT_EQ(reads, 3);
}

Instant BootTime() {
  timespec time{};
  clock_gettime(CLOCK_BOOTTIME, &time);
  return Instant{seconds{time.tv_sec} + std::chrono::nanoseconds{time.tv_nsec}};
}

// Programs written for the library compare Instants with that clock.
// A thread that is preempted in both readings of ReadWithCare is off by at most the time that they
// took. Otherwise a reading takes microseconds.
TEST(ClockTest, TimeIsThatOfBootTimeToAMillisecond) {
  Instant before = BootTime();
  Duration longest_reading{};
  for (int i = 0; i < 1000; ++i) {
    const Instant now = Now();
    const Instant after = BootTime();
    longest_reading = std::max<Duration>(longest_reading, after - before);
    EXPECT_GE(now, before - milliseconds{1} - longest_reading);
    EXPECT_LE(now, after + milliseconds{1} + longest_reading);
    before = after;
  }
}

TEST(ClockTest, WhatAThreadReadsNeverFalls) {
  Instant last = Now();
  for (int i = 0; i < 200'000; ++i) {
    const Instant now = Now();
    ASSERT_GE(now, last);
    last = now;
  }
}

TEST(ClockTest, TimeCountsASuspend) {
  RunInOwnProcess([] {
    const Instant before = Now();
    if (!EnterAfterSuspend(kWeeks)) return false;
    EXPECT_GE(Now(), before + kWeeks);
    EXPECT_LT(Now(), before + kWeeks + kLong);
    return true;
  });
}

TEST(ClockTest, TimersWorkAfterWeeksInSuspend) {
  RunInOwnProcess([] {
    if (!EnterAfterSuspend(kWeeks)) return false;
    Runtime runtime;
    for (const milliseconds wait : {milliseconds{5}, milliseconds{400}}) {
      Timer timer(runtime);
      const Instant when = Now() + wait;
      Instant fired{};
      timer.Set(when, [&] { fired = Now(); });
      EXPECT_TRUE(runtime.RunUntil([&] { return fired != Instant{}; }, kLong));
      EXPECT_GE(fired, when);
    }
    return true;
  });
}

TEST(ClockTest, TheLoopTellsOnceOfASuspend) {
  RunInOwnProcess([] {
    Runtime runtime;
    Resumes resumes(runtime);
    runtime.RunUntil([] { return true; }, kLong);
    EXPECT_EQ(resumes.seen, 0);
    const Instant before = Now();
    if (!EnterAfterSuspend(kWeeks)) return false;
    for (int turn = 0; turn < 3; ++turn) runtime.RunUntil([] { return true; }, kLong);
    EXPECT_EQ(resumes.seen, 1);
    EXPECT_GE(resumes.at, before + kWeeks);
    return true;
  });
}

// What is believed must not be renewed, or told to a user, by a clock that is not trusted any more.
TEST(ClockTest, ASuspendIsToldBeforeWhatArrivedMeanwhile) {
  RunInOwnProcess([] {
    Runtime runtime;
    Resumes resumes(runtime);
    const std::pair<int, int> sockets = ConnectedTcpSockets();
    Connection connection(runtime, sockets.first, {});
    Recorder recorder;
    connection.SetHandler(recorder);
    connection.Admit(FrameLimits());
    int at_frame = -1;
    int at_post = -1;
    recorder.when_frame = [&](Connection&, const Frame&) { at_frame = resumes.seen; };
    bool is_possible = false;
    resumes.at_turn = [&] {
      is_possible = EnterAfterSuspend(kWeeks);
      std::string frame;
      AppendFrame(FrameType::kClientRequest, 0, Bytes("hello"), &frame);
      SendBytes(sockets.second, frame);
      runtime.Post([&] { at_post = resumes.seen; });
    };
    runtime.RunUntil([&] { return at_frame >= 0 && at_post >= 0; }, kLong);
    if (!is_possible) return false;
    EXPECT_EQ(at_frame, 1);
    EXPECT_EQ(at_post, 1);
    EXPECT_EQ(resumes.seen, 1);
    return true;
  });
}

}  // namespace
}  // namespace paxos::net::clock_test
