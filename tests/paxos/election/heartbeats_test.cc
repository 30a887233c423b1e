#include "paxos/election/heartbeats.h"

#include <gtest/gtest.h>

#include "tests/paxos/values.h"

namespace paxos::heartbeats_test {
namespace {

using namespace values;

const Instant kStart = At(1h);

class HeartbeatsTest : public testing::Test {
 protected:
  ReplicaOptions options_ = NodeOf(n1);
  Heartbeats heartbeats_{options_};
};

TEST_F(HeartbeatsTest, NoneIsDueUntilTheFirstHasLeft) {
  EXPECT_EQ(heartbeats_.next(), kNever);
  heartbeats_.OnSent(kStart, 1);
  EXPECT_EQ(heartbeats_.next(), kStart + options_.heartbeat_interval);
}

TEST_F(HeartbeatsTest, AlignedOnesAreNeverLaterThanOthers) {
  options_.aligns_heartbeats = true;
  Heartbeats aligned(options_);
  aligned.OnSent(kStart + 7ms, 1);
  EXPECT_EQ(aligned.next(), kStart + options_.heartbeat_interval);
  EXPECT_EQ(aligned.WhenSent(1), kStart + 7ms);
  aligned.OnSent(aligned.next(), 2);
  EXPECT_EQ(aligned.next(), kStart + 2 * options_.heartbeat_interval);
}

TEST_F(HeartbeatsTest, KnowsWhenEachRoundLeft) {
  heartbeats_.OnSent(kStart, 1);
  heartbeats_.OnSent(kStart + 50ms, 2);
  EXPECT_EQ(heartbeats_.WhenSent(1), kStart);
  EXPECT_EQ(heartbeats_.WhenSent(2), kStart + 50ms);
}

TEST_F(HeartbeatsTest, ARoundForReadsCountsAsTheHeartbeatBeforeIt) {
  heartbeats_.OnSent(kStart, 1);
  heartbeats_.OnSent(kStart + 50ms, 4);
  EXPECT_EQ(heartbeats_.WhenSent(3), kStart);
  EXPECT_EQ(heartbeats_.WhenSent(5), kStart + 50ms);
}

TEST_F(HeartbeatsTest, ForgetsRoundsWhoseAcksWouldComeTooLate) {
  const Duration memory = 2 * options_.election_timeout_max;
  heartbeats_.OnSent(kStart, 1);
  heartbeats_.OnSent(kStart + memory, 2);
  EXPECT_EQ(heartbeats_.WhenSent(1), kStart);
  heartbeats_.OnSent(kStart + memory + 1ns, 3);
  EXPECT_EQ(heartbeats_.WhenSent(1), Instant::min());
  EXPECT_EQ(heartbeats_.WhenSent(2), kStart + memory);
}

}  // namespace
}  // namespace paxos::heartbeats_test
