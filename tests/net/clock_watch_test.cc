#include "net/loop/clock_watch.h"

#include <gtest/gtest.h>

namespace paxos::net::clock_watch_test {
namespace {

using std::chrono::hours;
using std::chrono::minutes;
using std::chrono::seconds;

KernelClocks Shown(Duration raw, Duration corrected) { return {raw, corrected, corrected}; }

TEST(ClockWatchTest, IsContentWithClocksThatGoAlike) {
  ClockWatch watch(Shown({}, {}));
  EXPECT_FALSE(watch.Look(Shown(hours{1}, hours{1} + seconds{17})));
  EXPECT_FALSE(watch.Look(Shown(hours{2}, hours{2})));
}

TEST(ClockWatchTest, WarnsOfHalfAPercentInAnHourEitherWay) {
  ClockWatch fast(Shown({}, {}));
  const auto warning = fast.Look(Shown(hours{1} + seconds{18}, hours{1}));
  ASSERT_TRUE(warning);
  EXPECT_NE(warning->find("0.50 % fast"), std::string::npos) << *warning;
  ClockWatch slow(Shown({}, {}));
  const auto other = slow.Look(Shown(hours{1}, hours{1} + seconds{36}));
  ASSERT_TRUE(other);
  EXPECT_NE(other->find("0.99 % slow"), std::string::npos) << *other;
}

TEST(ClockWatchTest, ComparesOnceAnHourAndOnlyWhatCameSince) {
  ClockWatch watch(Shown({}, {}));
  EXPECT_FALSE(watch.Look(Shown(minutes{30}, minutes{40}))) << "too soon to tell";
  EXPECT_TRUE(watch.Look(Shown(hours{1}, hours{1} + minutes{10})));
  EXPECT_FALSE(watch.Look(Shown(hours{2}, hours{2} + minutes{10})));
}

TEST(ClockWatchTest, ASuspendIsNoDifference) {
  ClockWatch watch(Shown({}, {}));
  EXPECT_FALSE(watch.Look({hours{1}, hours{1}, hours{9}}));
}

}  // namespace
}  // namespace paxos::net::clock_watch_test
