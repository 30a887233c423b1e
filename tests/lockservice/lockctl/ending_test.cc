#include "lockservice/lockctl/ending.h"

#include <gtest/gtest.h>

namespace lockservice::lockctl_ending_test {
namespace {

using paxos::Instant;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Instant kValidUntil{seconds{100}};

TEST(EndingTest, TheCommandHasItsGraceAndIsKilledBeforeTheLockIsLost) {
  Ending ending(seconds{5});
  const Instant begin = ending.TermAt(kValidUntil);
  ending.Begin(begin, kValidUntil);
  EXPECT_EQ(ending.kill_at(), begin + seconds{5});
  EXPECT_EQ(ending.kill_at(), kValidUntil - milliseconds{250});
}

TEST(EndingTest, WhoeverBeginsLateGivesLessGrace) {
  Ending ending(seconds{5});
  ending.Begin(kValidUntil - seconds{1}, kValidUntil);
  EXPECT_EQ(ending.kill_at(), kValidUntil - milliseconds{250});
}

// The kernel may have counted a second too little.
TEST(EndingTest, AfterASuspendTheCommandIsKilledASecondEarlier) {
  Ending ending(seconds{5});
  ending.Begin(ending.TermAt(kValidUntil), kValidUntil);
  ending.OnResume();
  EXPECT_EQ(ending.lost_at(), kValidUntil - seconds{1});
  EXPECT_EQ(ending.kill_at(), kValidUntil - seconds{1} - milliseconds{250});
}

TEST(EndingTest, ASuspendTakesNoGraceIfThereIsTimeEnough) {
  Ending ending(seconds{5});
  ending.Begin(Instant{seconds{10}}, kValidUntil);
  ending.OnResume();
  EXPECT_EQ(ending.kill_at(), Instant{seconds{15}});
}

TEST(EndingTest, ASuspendBeginsNoEnding) {
  Ending ending(seconds{5});
  ending.OnResume();
  EXPECT_FALSE(ending.HasBegun());
}

}  // namespace
}  // namespace lockservice::lockctl_ending_test
