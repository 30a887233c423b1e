// The two sides of a read lease, each by itself [L1].
#include "paxos/reads/read_lease.h"

#include <gtest/gtest.h>

#include "tests/paxos/values.h"

namespace paxos::read_lease_test {
namespace {

using namespace values;

// Of a node that started at 0.
ReadLeaseGrants GrantsOf(Duration option, Duration stored) {
  return {ReplicaOptions{.read_lease = option}, DurableState{.read_lease = stored}, At(0ms)};
}

class ReadLeaseGrantsTest : public testing::Test {
 protected:
  ReadLeaseGrantsTest() { EXPECT_EQ(grants_.Grant(At(1s), B(2, 1)), 200ms); }
  ReadLeaseGrants grants_ = GrantsOf(200ms, 200ms);
};

TEST_F(ReadLeaseGrantsTest, L1_ForbidHigherBallotsForExactlyTheirDuration) {
  EXPECT_TRUE(grants_.Forbid(At(1200ms - 1ns), B(2, 2)));
  EXPECT_FALSE(grants_.Forbid(At(1200ms), B(2, 2)));
  EXPECT_FALSE(grants_.Forbid(At(1s), B(2, 1)));  // the leader may need a late promise [M1]
}

TEST_F(ReadLeaseGrantsTest, L1_EachGrantCountsAnew) {
  EXPECT_EQ(grants_.Grant(At(1100ms), B(2, 1)), 200ms);
  EXPECT_TRUE(grants_.Forbid(At(1300ms - 1ns), B(3, 2)));
}

// Otherwise a heartbeat would let its ballot's Prepare in.
TEST_F(ReadLeaseGrantsTest, L1_AnotherBallotGetsNoneWhileOneIsInForce) {
  EXPECT_EQ(grants_.Grant(At(1100ms), B(3, 2)), std::nullopt);
  EXPECT_TRUE(grants_.Forbid(At(1100ms), B(3, 2)));
  EXPECT_EQ(grants_.Grant(At(1200ms), B(3, 2)), 200ms);
}

TEST_F(ReadLeaseGrantsTest, L1_OnlyTheEndOfTheirOwnBallotEndsThem) {
  grants_.OnEnded(B(1, 1));
  grants_.OnEnded(B(3, 1));
  EXPECT_TRUE(grants_.Forbid(At(1s), B(4, 2)));
  grants_.OnEnded(B(2, 1));
  EXPECT_FALSE(grants_.Forbid(At(1s), B(4, 2)));
}

TEST_F(ReadLeaseGrantsTest, TheHighestPrepareWaitsAndNoGrantProlongsThat) {
  EXPECT_EQ(grants_.next_due(), kNever);
  grants_.HoldBack(B(4, 2));
  grants_.HoldBack(B(3, 3));
  EXPECT_EQ(grants_.Grant(At(1100ms), B(2, 1)), std::nullopt);
  EXPECT_EQ(grants_.next_due(), At(1200ms));
  EXPECT_EQ(grants_.TakeDue(At(1200ms - 1ns)), std::nullopt);
  EXPECT_EQ(grants_.TakeDue(At(1200ms)), B(4, 2));
  EXPECT_EQ(grants_.TakeDue(At(1200ms)), std::nullopt);
}

TEST_F(ReadLeaseGrantsTest, L1_ASuspendThatMayHaveBeenShorterDoesNotEndThem) {
  grants_.OnResume(At(2s));
  EXPECT_TRUE(grants_.Forbid(At(2200ms - 1ns), B(3, 2)));
  EXPECT_FALSE(grants_.Forbid(At(2200ms), B(3, 2)));
  grants_.OnResume(At(1h));
  EXPECT_FALSE(grants_.Forbid(At(1h), B(3, 2)));
}

TEST(ReadLeaseRestartTest, L1_TheStoredDurationIsWaitedOutWhateverTheOptionSays) {
  for (const Duration option : {0ms, 100ms, 400ms}) {
    ReadLeaseGrants grants = GrantsOf(option, 400ms);
    grants.OnEnded(B(1, 1));
    EXPECT_EQ(grants.Grant(At(1ms), B(1, 1)), std::nullopt);
    EXPECT_TRUE(grants.Forbid(At(400ms - 1ns), B(1, 1)));
    EXPECT_FALSE(grants.Forbid(At(400ms), B(1, 1)));
    EXPECT_EQ(grants.waited_out_at(), At(400ms));
  }
}

TEST(ReadLeaseRestartTest, D1_NoMoreIsGrantedThanIsStoredOrWanted) {
  EXPECT_EQ(GrantsOf(400ms, 100ms).Grant(At(1s), B(1, 1)), 100ms);
  EXPECT_EQ(GrantsOf(100ms, 400ms).Grant(At(1s), B(1, 1)), 100ms);
  EXPECT_EQ(GrantsOf(400ms, 0ms).Grant(At(1s), B(1, 1)), std::nullopt);
  EXPECT_EQ(GrantsOf(0ms, 400ms).Grant(At(1s), B(1, 1)), std::nullopt);
}

TEST(ReadLeaseTest, L1_EndsOnASlowClockBeforeTheGrantEndsOnAFastOne) {
  for (const Duration lease : {100ms, 250ms, 500ms, 60'000ms}) {
    const Duration grant_lasts = (lease - 1ms) * 100 / 101;
    const Duration trust_lasts = (ReadLease::TrustedPartOf(lease) + 1ms) * 100 / 99;
    EXPECT_LE(trust_lasts, grant_lasts);
    EXPECT_GT(trust_lasts, lease * 96 / 100);
  }
}

TEST(ReadLeaseTest, L1_LastsWhileTheGrantsOfAQuorumOfTheGivenVotersDo) {
  ReadLease lease;
  lease.OnGrant(n1, At(1s), 400ms);
  lease.OnGrant(n4, At(1s), 400ms);
  EXPECT_FALSE(lease.IsHeld(kMembers, At(1s)));
  lease.OnGrant(n2, At(1s), 200ms);
  lease.OnGrant(n2, At(900ms), 200ms);  // overtaken
  const Instant end = At(1s) + ReadLease::TrustedPartOf(200ms);
  EXPECT_TRUE(lease.IsHeld(kMembers, end - 1ns));
  EXPECT_FALSE(lease.IsHeld(kMembers, end));
}

TEST(ReadLeaseTest, AGrantForAForgottenHeartbeatCountsForNothing) {
  ReadLease lease;
  lease.OnGrant(n1, Instant::min(), 1ns);
  EXPECT_FALSE(lease.IsHeld(Membership({n1}), At(0ms)));
}

}  // namespace
}  // namespace paxos::read_lease_test
