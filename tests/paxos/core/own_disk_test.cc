#include "paxos/core/own_disk.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/paxos/values.h"

namespace paxos::own_disk_test {
namespace {

using namespace values;

using Batch = std::vector<Record>;

const Instant kStart = At(1h);
const Batch kSmall{PromisedRecord{B(1, 1)}};
const Batch kLarge{LearnedRecord{S(1), E(B(1, 1), {std::string(1000, 'x')})}};

class OwnDiskTest : public testing::Test {
 protected:
  ReplicaOptions options_ = NodeOf(n1);
  OwnDisk disk_{options_, DurableState{}};
};

TEST_F(OwnDiskTest, NumbersBatchesFromTheLastOneThatIsStored) {
  OwnDisk disk(options_, DurableState{.persisted = Seq(7)});
  EXPECT_EQ(disk.Write(kStart, kSmall), Seq(8));
  EXPECT_EQ(disk.Write(kStart, kSmall), Seq(9));
}

TEST_F(OwnDiskTest, ATurnThatWritesNothingWaitsForTheNewestBatch) {
  disk_.Write(kStart, kSmall);
  EXPECT_EQ(disk_.Write(kStart, {}), Seq(1));
  EXPECT_EQ(disk_.stuck_from(), kStart + options_.own_disk_stall_max + 1ns);
}

TEST_F(OwnDiskTest, TellsOnceThatTheNewestVoteIsDurable) {
  disk_.OnVote();
  disk_.Write(kStart, kSmall);
  disk_.OnVote();
  disk_.Write(kStart, kSmall);
  disk_.Write(kStart, kSmall);
  EXPECT_FALSE(disk_.OnDurable(kStart, Seq(1)));
  EXPECT_TRUE(disk_.IsVoteOnItsWay());
  EXPECT_TRUE(disk_.OnDurable(kStart, Seq(2)));
  EXPECT_FALSE(disk_.IsVoteOnItsWay());
  EXPECT_FALSE(disk_.OnDurable(kStart, Seq(3)));
}

// The disk reports the batches of earlier turns while this turn goes on.
TEST_F(OwnDiskTest, AVoteIsOnItsWayBeforeItsTurnEnds) {
  disk_.Write(kStart, kSmall);
  disk_.OnVote();
  EXPECT_TRUE(disk_.IsVoteOnItsWay());
  EXPECT_FALSE(disk_.OnDurable(kStart, Seq(1)));
  EXPECT_TRUE(disk_.IsVoteOnItsWay());
}

TEST_F(OwnDiskTest, ARepeatedVoteIsDurableWithTheFirst) {
  disk_.OnVote();
  disk_.Write(kStart, kSmall);
  disk_.OnDurable(kStart, Seq(1));
  disk_.OnVote();
  disk_.Write(kStart, {});
  EXPECT_FALSE(disk_.IsVoteOnItsWay());
}

TEST_F(OwnDiskTest, IsStuckWhenItFinishesNothingForTooLong) {
  const Duration most = options_.own_disk_stall_max;
  disk_.Write(kStart, kSmall);
  disk_.Write(kStart + most, kSmall);
  EXPECT_FALSE(disk_.IsStuck(kStart + most));
  EXPECT_TRUE(disk_.IsStuck(kStart + most + 1ns)) << "more work is no progress";
  disk_.OnDurable(kStart + most + 1ns, Seq(1));
  EXPECT_FALSE(disk_.IsStuck(kStart + 2 * most + 1ns));
  EXPECT_TRUE(disk_.IsStuck(kStart + 2 * most + 2ns));
}

TEST_F(OwnDiskTest, IsNeverStuckWithoutWork) {
  EXPECT_FALSE(disk_.IsStuck(kStart + 1h));
  disk_.Write(kStart, kSmall);
  disk_.OnDurable(kStart, Seq(1));
  EXPECT_FALSE(disk_.IsStuck(kStart + 1h));
  EXPECT_EQ(disk_.stuck_from(), kNever);
}

TEST_F(OwnDiskTest, IsNeverStuckWithTheLongestTimeToFinish) {
  options_.own_disk_stall_max = Duration::max();
  OwnDisk disk(options_, DurableState{});
  disk.Write(kStart, kSmall);
  EXPECT_FALSE(disk.IsStuck(kStart + 1000h));
  EXPECT_EQ(disk.stuck_from(), kNever);
}

TEST_F(OwnDiskTest, IsFarBehindByTheNumberOfItsBatches) {
  options_.disk_batches_max = 2;
  OwnDisk disk(options_, DurableState{});
  disk.Write(kStart, kSmall);
  EXPECT_FALSE(disk.IsFarBehind());
  disk.Write(kStart, kSmall);
  EXPECT_TRUE(disk.IsFarBehind());
  disk.OnDurable(kStart, Seq(1));
  EXPECT_FALSE(disk.IsFarBehind());
}

TEST_F(OwnDiskTest, IsFarBehindByTheirBytes) {
  options_.disk_bytes_max = 1000;
  OwnDisk disk(options_, DurableState{});
  disk.Write(kStart, kSmall);
  EXPECT_FALSE(disk.IsFarBehind());
  disk.Write(kStart, kLarge);
  EXPECT_TRUE(disk.IsFarBehind());
  disk.OnDurable(kStart, Seq(2));
  EXPECT_FALSE(disk.IsFarBehind());
}

TEST_F(OwnDiskTest, AnOldReportTakesNothingBack) {
  disk_.Write(kStart, kSmall);
  disk_.Write(kStart, kSmall);
  disk_.OnDurable(kStart, Seq(2));
  const OwnDisk before = disk_;
  EXPECT_FALSE(disk_.OnDurable(kStart + 1s, Seq(1)));
  EXPECT_EQ(disk_, before);
}

using OwnDiskDeathTest = OwnDiskTest;

TEST_F(OwnDiskDeathTest, NothingIsDurableThatWasNeverWritten) {
  disk_.Write(kStart, kSmall);
  EXPECT_DEATH(disk_.OnDurable(kStart, Seq(2)), "check \\[D1\\]");
}

}  // namespace
}  // namespace paxos::own_disk_test
