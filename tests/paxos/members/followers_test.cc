#include "paxos/members/followers.h"

#include <gtest/gtest.h>

#include "tests/paxos/values.h"

namespace paxos::members_followers_test {
namespace {

using namespace values;

// The longest election time-out is 500 ms.
class FollowersTest : public testing::Test {
 protected:
  void AckUntil(Duration end) {
    for (; now_ < At(end); followers_.OnAck(now_, n2, S(7), true)) now_ += 100ms;
  }

  Followers followers_{NodeOf(n1)};
  Instant now_ = At(0s);
};

TEST_F(FollowersTest, NothingIsKnownOfWhoeverHasNotAnswered) {
  EXPECT_FALSE(followers_.IsReady(now_, n2));
  EXPECT_FALSE(followers_.IsSteady(now_, n2));
  EXPECT_FALSE(followers_.HealthOf(now_, n2));
}

TEST_F(FollowersTest, AnAnswerCountsForAnElectionTimeOut) {
  AckUntil(1s);
  EXPECT_EQ(followers_.HealthOf(now_ + 500ms, n2), (MemberHealth{S(7), 500ms, true}));
  EXPECT_EQ(followers_.HealthOf(now_ + 501ms, n2), (MemberHealth{S(7), 501ms, false}));
}

TEST_F(FollowersTest, WhoeverLagsOrHasLostItsConnectionIsNotReady) {
  AckUntil(1s);
  followers_.OnGone(n2);
  followers_.OnAck(now_, n3, S(1), false);
  EXPECT_FALSE(followers_.IsReady(now_, n2));
  EXPECT_FALSE(followers_.IsReady(now_, n3));
}

TEST_F(FollowersTest, IsSteadyAfterFourElectionTimeOuts) {
  AckUntil(2s);
  EXPECT_FALSE(followers_.IsSteady(now_, n2));
  AckUntil(2100ms);
  EXPECT_TRUE(followers_.IsSteady(now_, n2));
}

TEST_F(FollowersTest, ASilenceMakesItBeginAnew) {
  AckUntil(3s);
  now_ += 1s;
  AckUntil(5s);
  EXPECT_TRUE(followers_.IsReady(now_, n2));
  EXPECT_FALSE(followers_.IsSteady(now_, n2));
}

}  // namespace
}  // namespace paxos::members_followers_test
