#include "paxos/options.h"

#include <gtest/gtest.h>

#include <string>

#include "tests/paxos/values.h"

namespace paxos::options_test {
namespace {

using namespace values;

// The complaint about good options in which `spoil` changed one thing; "" if there is none.
template <class Spoil>
std::string Complaint(const Spoil& spoil) {
  ReplicaOptions options = NodeOf(n1);
  spoil(options);
  const Status status = options.Validate();
  EXPECT_EQ(status.code(), status.ok() ? ErrorCode::kOk : ErrorCode::kInvalidArgument);
  return status.message();
}

bool Names(const std::string& complaint, const std::string& option) {
  return complaint.rfind(option + " ", 0) == 0;
}

TEST(OptionsTest, TheDefaultsServe) {
  EXPECT_EQ(Complaint([](ReplicaOptions&) {}), "");
}

TEST(OptionsTest, AReadLeaseLastsFromTwoHeartbeatsToTheLongestElectionTimeOut) {
  const auto complaint = [](Duration lease, std::uint32_t level = kCoreLevel) {
    return Complaint([=](ReplicaOptions& o) {
      o.read_lease = lease;
      o.levels.core = level;
    });
  };
  EXPECT_EQ(complaint(100ms), "");
  EXPECT_EQ(complaint(500ms), "");
  EXPECT_TRUE(complaint(99ms).starts_with("read_lease must be 0 or at least 100 ms"));
  EXPECT_TRUE(complaint(-1ms).starts_with("read_lease must be 0 or at least 100 ms"));
  EXPECT_TRUE(complaint(501ms).starts_with("read_lease must be at most 500 ms"));
  EXPECT_TRUE(complaint(250ms, kSnapshotLevel).starts_with("read_lease needs levels.core"));
}

TEST(OptionsTest, ANodeNeedsAName) {
  EXPECT_TRUE(Names(Complaint([](ReplicaOptions& o) { o.self = NodeId{}; }), "self"));
}

TEST(OptionsTest, ALifeMustBeDrawn) {
  EXPECT_TRUE(Names(Complaint([](ReplicaOptions& o) { o.life = 0; }), "life"));
}

TEST(OptionsTest, AClusterNeedsAVoter) {
  EXPECT_TRUE(
      Names(Complaint([](ReplicaOptions& o) { o.membership = Membership(); }), "membership"));
}

TEST(OptionsTest, ANodeIsAmongItsMembers) {
  EXPECT_EQ(Complaint([](ReplicaOptions& o) { o.self = kStranger; }),
            "membership must list the node itself: it has 1, 2, 3, not 9. List all founders, this "
            "one too. A node that joins later needs has_joined");
}

TEST(OptionsTest, TimesAreAboveZero) {
  EXPECT_TRUE(Names(Complaint([](ReplicaOptions& o) { o.heartbeat_interval = 0ms; }),
                    "heartbeat_interval"));
  EXPECT_TRUE(Names(Complaint([](ReplicaOptions& o) { o.retransmit_interval = 0ms; }),
                    "retransmit_interval"));
  EXPECT_TRUE(Names(Complaint([](ReplicaOptions& o) { o.own_disk_stall_max = 0ms; }),
                    "own_disk_stall_max"));
  EXPECT_TRUE(
      Names(Complaint([](ReplicaOptions& o) { o.election_handicap = -1ms; }), "election_handicap"));
}

TEST(OptionsTest, AFollowerWaitsForMoreThanOneHeartbeat) {
  EXPECT_TRUE(Names(Complaint([](ReplicaOptions& o) { o.election_timeout_min = 99ms; }),
                    "election_timeout_min"));
  EXPECT_EQ(Complaint([](ReplicaOptions& o) { o.election_timeout_min = 100ms; }), "");
}

TEST(OptionsTest, ElectionTimeoutsNeedRoomForChance) {
  EXPECT_TRUE(
      Names(Complaint([](ReplicaOptions& o) { o.election_timeout_max = o.election_timeout_min; }),
            "election_timeout_max"));
}

TEST(OptionsTest, TheWindowIsBounded) {
  EXPECT_TRUE(Names(Complaint([](ReplicaOptions& o) { o.alpha = 0; }), "alpha"));
  EXPECT_TRUE(Names(Complaint([](ReplicaOptions& o) { o.alpha = 4097; }), "alpha"));
  EXPECT_EQ(Complaint([](ReplicaOptions& o) { o.alpha = 4096; }), "");
}

TEST(OptionsTest, ABatchFitsTheWindowAndTheQueue) {
  EXPECT_TRUE(
      Names(Complaint([](ReplicaOptions& o) { o.window_bytes_max = o.batch_bytes_max - 1; }),
            "window_bytes_max"));
  EXPECT_TRUE(
      Names(Complaint([](ReplicaOptions& o) { o.pending_bytes_max = o.batch_bytes_max - 1; }),
            "pending_bytes_max"));
}

TEST(OptionsTest, EveryBoundLetsSomethingThrough) {
  EXPECT_TRUE(
      Names(Complaint([](ReplicaOptions& o) { o.disk_batches_max = 0; }), "disk_batches_max"));
  EXPECT_TRUE(Names(Complaint([](ReplicaOptions& o) { o.disk_bytes_max = 0; }), "disk_bytes_max"));
  EXPECT_TRUE(
      Names(Complaint([](ReplicaOptions& o) { o.batch_commands_max = 0; }), "batch_commands_max"));
  EXPECT_TRUE(
      Names(Complaint([](ReplicaOptions& o) { o.batch_bytes_max = 127; }), "batch_bytes_max"));
  EXPECT_TRUE(Names(Complaint([](ReplicaOptions& o) { o.pending_commands_max = 0; }),
                    "pending_commands_max"));
  EXPECT_TRUE(Names(Complaint([](ReplicaOptions& o) { o.reads_max = 0; }), "reads_max"));
  EXPECT_TRUE(
      Names(Complaint([](ReplicaOptions& o) { o.fetch_bytes_max = 0; }), "fetch_bytes_max"));
}

}  // namespace
}  // namespace paxos::options_test
