#include "net/turn_watch.h"

#include <gtest/gtest.h>

#include "net/runtime.h"
#include "tests/net/loopback.h"

namespace paxos::net::turn_watch_test {
namespace {

using std::chrono::milliseconds;

constexpr Instant At(int ms) { return Instant{milliseconds{ms}}; }

class TurnWatchTest : public ::testing::Test {
 protected:
  // A turn whose parts end at these times.
  std::optional<SlowTurn> Turn(Instant begin, Instant due, Instant callbacks, Instant handlers) {
    watch.Begin(begin, due);
    watch.EndPart(TurnPart::kCallbacks, callbacks);
    watch.EndPart(TurnPart::kHandlers, handlers);
    return watch.EndTurn();
  }
  TurnWatch watch{milliseconds{200}};
};

TEST_F(TurnWatchTest, AQuickTurnIsNoNews) {
  EXPECT_FALSE(Turn(At(1000), kNever, At(1100), At(1199)).has_value());
}

TEST_F(TurnWatchTest, NamesThePartThatTookLongest) {
  const auto slow = Turn(At(1000), kNever, At(1050), At(1300));
  ASSERT_TRUE(slow.has_value());
  EXPECT_EQ(slow->whole, milliseconds{300});
  EXPECT_EQ(slow->slowest, TurnPart::kHandlers);
  EXPECT_EQ(slow->slowest_took, milliseconds{250});
}

TEST_F(TurnWatchTest, SleepIsNoPartOfATurn) {
  Turn(At(1000), kNever, At(1001), At(1002));
  EXPECT_FALSE(Turn(At(9000), kNever, At(9001), At(9002)).has_value());
}

// Stopped, suspended, or without a processor.
TEST_F(TurnWatchTest, AProcessThatWakesTooLateIsNoticed) {
  Turn(At(1000), kNever, At(1001), At(1002));
  const auto slow = Turn(At(9000), At(1050), At(9001), At(9002));
  ASSERT_TRUE(slow.has_value());
  EXPECT_EQ(slow->slowest, TurnPart::kWaking);
  EXPECT_EQ(slow->slowest_took, milliseconds{7950});
}

TEST_F(TurnWatchTest, WhatOneTurnTookIsNotToldOfTheNext) {
  EXPECT_TRUE(Turn(At(1000), kNever, At(2000), At(2000)).has_value());
  EXPECT_FALSE(Turn(At(2001), At(1050), At(2002), At(2003)).has_value());
}

void TakeLong() {
  for (const Instant end = Now() + milliseconds{250}; Now() < end;) {
  }
}

TEST(SlowTurnTest, TheRuntimeTellsOfACallbackThatTakesLong) {
  Runtime runtime;
  std::optional<SlowTurn> told;
  runtime.WhenSlow([&](const SlowTurn& turn) {
    told = turn;
    runtime.Stop();
  });
  Timer timer(runtime);
  timer.SetAfter(milliseconds{1}, TakeLong);
  runtime.Run();
  ASSERT_TRUE(told.has_value());
  EXPECT_GE(told->whole, milliseconds{250});
}

TEST(SlowTurnTest, WhoeverIsToldMaySetATimer) {
  Runtime runtime;
  Timer slow(runtime);
  Timer set_then(runtime);
  bool has_fired = false;
  const Instant begin = Now();
  runtime.WhenSlow([&](const SlowTurn& /*turn*/) {
    set_then.SetAfter(milliseconds{1}, [&] { has_fired = true; });
  });
  slow.SetAfter(milliseconds{1}, TakeLong);
  EXPECT_TRUE(runtime.RunUntil([&] { return has_fired; }, kLong));
  EXPECT_LT(Now(), begin + kLong / 2) << "nothing woke the loop for it";
}

}  // namespace
}  // namespace paxos::net::turn_watch_test
