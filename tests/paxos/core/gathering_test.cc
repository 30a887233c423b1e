// When a leader lets commands wait for more.
#include "paxos/core/gathering.h"

#include <string>

#include "tests/paxos/lone_replica.h"

namespace paxos::gathering_test {
namespace {

using namespace values;

using Sizes = std::vector<std::size_t>;

// n1 leads three nodes in ballot 1.1.
class GatheringTest : public LoneReplicaTest {
 protected:
  GatheringTest() {
    options_.gather_max = 1ms;
    Lead();
  }

  void Lead() {
    replica_.emplace(options_, DurableState{}, now_);
    Campaign();
    Hear(n2, Promise{B(1, 1), {}, {}, {}});
  }
  Sizes Propose(std::size_t count, const std::string& command = "c") {
    for (std::size_t i = 0; i < count; ++i) replica_->Propose(now_, ++last_id_, command);
    Turn();
    return Slots();
  }
  Sizes After(Duration time) {
    Wait(time);
    return Slots();
  }
  // How many commands each slot has that the last turn has proposed.
  [[nodiscard]] Sizes Slots() const {
    Sizes sizes;
    for (const Outgoing& outgoing : sent_) {
      const auto* accept = std::get_if<Accept>(&outgoing.message);
      if (accept != nullptr && outgoing.to == n2) sizes.push_back(accept->entry->commands.size());
    }
    return sizes;
  }

  ReplicaOptions options_ = NodeOf(n1);
  ProposalId last_id_{};
};

TEST_F(GatheringTest, NothingWaitsAfterASmallSlot) {
  EXPECT_EQ(Propose(7), Sizes{7});
  EXPECT_EQ(Propose(1), Sizes{1});
}

TEST_F(GatheringTest, NothingWaitsWithoutATimeToGather) {
  options_.gather_max = {};
  Lead();
  EXPECT_EQ(Propose(100), Sizes{100});
  EXPECT_EQ(Propose(1), Sizes{1});
}

TEST_F(GatheringTest, AfterALargeSlotCommandsWaitUntilTheyAreThreeQuartersAsMany) {
  EXPECT_EQ(Propose(8), Sizes{8});
  EXPECT_EQ(Propose(5), Sizes{});
  EXPECT_EQ(Propose(1), Sizes{6});
}

TEST_F(GatheringTest, TheWaitCountsFromTheFirstCommandAndTheLeaderWakesAtItsEnd) {
  Propose(100);
  Wait(10ms);
  const Instant begin = now_;
  EXPECT_EQ(Propose(1), Sizes{});
  EXPECT_EQ(After(1ms - 1ns), Sizes{});
  EXPECT_EQ(Propose(1), Sizes{});
  EXPECT_EQ(replica_->next_wakeup(), begin + 1ms);
  EXPECT_EQ(After(1ns), Sizes{2});
  EXPECT_EQ(Propose(1), Sizes{1}) << "the crowd has gone";
}

TEST_F(GatheringTest, EachSlotHasAWaitOfItsOwn) {
  Propose(100);
  Propose(50);
  EXPECT_EQ(After(1ms), Sizes{50});
  EXPECT_EQ(Propose(1), Sizes{});
  EXPECT_EQ(replica_->next_wakeup(), now_ + 1ms);
}

TEST_F(GatheringTest, CommandsThatFillASlotDoNotWait) {
  Propose(100, std::string(200, 'c'));
  Hear(n2, Accepted{B(1, 1), S(1)});  // which opens a new leader's window
  Propose(100);
  After(1ms);
  EXPECT_EQ(Propose(3, std::string(100'000, 'c')), (Sizes{2, 1}));
}

// The commands may get no slot then, during a handover for example.
TEST_F(GatheringTest, AWaitThatIsOverAsksForNoFurtherTurn) {
  Propose(100);
  ASSERT_EQ(Propose(1), Sizes{});
  now_ += 1ms;
  replica_->OnTime(now_);
  EXPECT_GT(replica_->next_wakeup(), now_);
}

TEST_F(GatheringTest, ALeaderThatStepsDownRefusesWhatWaitsAndForgetsTheCrowd) {
  Propose(100);
  Propose(1);
  replica_->Resign(now_);
  Turn();
  EXPECT_EQ(std::ranges::count(done_, Done{NeverProposed{last_id_, Refusal::kNotLeader, {}}}), 1);
  EXPECT_EQ(replica_->proposer().gathering_end(), kNever);
}

TEST_F(GatheringTest, TheWaitIsAtMostAHeartbeatInterval) {
  options_.gather_max = options_.heartbeat_interval;
  EXPECT_TRUE(options_.Validate().ok());
  for (const Duration wrong : {options_.heartbeat_interval + 1ns, Duration{-1}}) {
    options_.gather_max = wrong;
    EXPECT_EQ(options_.Validate().message(), "gather_max must be from 0 to heartbeat_interval");
  }
}

}  // namespace
}  // namespace paxos::gathering_test
