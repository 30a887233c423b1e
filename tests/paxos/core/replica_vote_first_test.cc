// A follower that sends its vote before it applies what the Accept says is chosen.
#include <vector>

#include "tests/paxos/lone_replica.h"

namespace paxos::replica_vote_first_test {
namespace {

using namespace values;

const SharedEntry kLong = E(B(1, 3), {"a", "b"});
const SharedEntry kShort = E(B(1, 3), {"c"});

// n1 follows n3.
class ReplicaVoteFirstTest : public LoneReplicaTest {
 protected:
  ReplicaVoteFirstTest() { Start(2); }

  void Start(std::size_t commands_min) {
    ReplicaOptions options = NodeOf(n1);
    options.vote_first_commands_min = commands_min;
    replica_.emplace(options, DurableState{}, now_);
  }
  // The leader says that all slots before it are chosen.
  static Accept AcceptOf(std::uint64_t slot, const SharedEntry& entry) {
    return {B(1, 3), S(slot), S(slot - 1), entry};
  }
  [[nodiscard]] Slot prefix() const { return replica_->learner().prefix(); }
};

TEST_F(ReplicaVoteFirstTest, ALongSlotIsAppliedInATurnOfItsOwnOnceTheVoteIsDurable) {
  Hear(n3, AcceptOf(1, kLong));
  replica_->Receive(now_, {n3, n1, {}, AcceptOf(2, kShort)});
  EXPECT_GT(replica_->next_wakeup(), now_);
  replica_->OnTime(now_);
  const Output output = replica_->TakeOutput();
  EXPECT_TRUE(output.apply.empty());
  EXPECT_EQ(output.send,
            (std::vector<Outgoing>{{n3, output.persist_seq, Accepted{B(1, 3), S(2)}}}));
  EXPECT_GT(replica_->next_wakeup(), now_);

  replica_->OnDurable(now_, output.persist_seq);
  EXPECT_TRUE(replica_->TakeOutput().empty());
  EXPECT_EQ(replica_->next_wakeup(), now_);
  Wait(0s);
  EXPECT_EQ(prefix(), S(1));
  EXPECT_GT(replica_->next_wakeup(), now_);
}

TEST_F(ReplicaVoteFirstTest, AShortSlotIsAppliedAtOnceAndSoIsEachByDefault) {
  Hear(n3, AcceptOf(1, kShort));
  Hear(n3, AcceptOf(2, kLong));
  EXPECT_EQ(prefix(), S(1));
  Start(ReplicaOptions{}.vote_first_commands_min);
  Hear(n3, AcceptOf(1, kLong));
  Hear(n3, AcceptOf(2, kLong));
  EXPECT_EQ(prefix(), S(1));
}

TEST_F(ReplicaVoteFirstTest, AFollowerWhoseDiskIsNeverIdleLagsByOneAccept) {
  for (std::uint64_t slot = 1; slot <= 200; ++slot) {
    replica_->Receive(now_, {n3, n1, {}, AcceptOf(slot, kLong)});
    ASSERT_FALSE(replica_->TakeOutput().persist.empty()) << slot;
  }
  EXPECT_EQ(prefix(), S(198));
}

TEST_F(ReplicaVoteFirstTest, AReadThatNeedsThePostponedSlotFetchesNothing) {
  Hear(n3, AcceptOf(1, kLong));
  replica_->Read(now_, ReadId{1});
  Hear(n3, AcceptOf(2, kLong));
  Hear(n3, ReadIndex{{replica_->options().life, ReadId{1}}, S(1)});
  EXPECT_EQ(done_, (std::vector<Done>{ReadReady{ReadId{1}, S(1)}}));
  EXPECT_FALSE(Sent<FetchChosen>(n3));
}

TEST_F(ReplicaVoteFirstTest, C1_AMarkIsDroppedIfAHigherBallotComesInBetween) {
  for (const bool is_own : {false, true}) {
    Start(2);
    Hear(n3, AcceptOf(1, kLong));
    Hear(n3, AcceptOf(2, kLong));
    if (is_own) {
      replica_->Campaign(now_);  // its Prepare has not reached its own acceptor
      replica_->OnDurable(now_, replica_->TakeOutput().persist_seq);
    } else {
      Hear(n2, Prepare{B(2, 2)});
    }
    Wait(0s);
    EXPECT_EQ(prefix(), S(0)) << is_own;
    EXPECT_GT(replica_->next_wakeup(), now_);
  }
}

}  // namespace
}  // namespace paxos::replica_vote_first_test
