// A replica whose peers are 280 ms away, there and back.
#include "tests/paxos/lone_replica.h"

namespace paxos::values::far_network_test {

class FarNetworkTest : public LoneReplicaTest {
 protected:
  FarNetworkTest() {
    const ReplicaOptions options{.self = n1, .membership = Membership({n1, n2, n3}), .life = 1};
    replica_.emplace(options, DurableState{}, now_);
    for (const NodeId peer : {n2, n3}) replica_->OnLinkUp(now_, peer);
  }

  // Whether it was ready, after an answer of the leader n2 that has taken two round trips.
  bool Reads(ReadId id) {
    const Heartbeat beat{B(1, 2), 1, {}, {}};
    Hear(n2, beat);
    replica_->Read(now_, id);
    for (int i = 0; i < 8; ++i) {
      Wait(70ms);
      Hear(n2, beat);
    }
    Hear(n2, ReadIndex{{1, id}, Slot{}});
    return std::holds_alternative<ReadReady>(done_.back());
  }
};

TEST_F(FarNetworkTest, AFollowersReadWaitsAsLongAsTheLastAnswerHasTaken) {
  EXPECT_FALSE(Reads(ReadId{1}));
  EXPECT_TRUE(Reads(ReadId{2}));
}

TEST_F(FarNetworkTest, AFollowerWhoseMachineLagsCampaignsAfterTheOthers) {
  replica_->OnBacklog({.since = now_ - 1s});
  Hear(n2, Heartbeat{B(1, 2), 1, {}, {}});
  Wait(500ms);
  EXPECT_FALSE(Sent<PreVote>(n3));
  Wait(500ms);
  EXPECT_TRUE(Sent<PreVote>(n3));
}

TEST_F(FarNetworkTest, AnAcceptIsRepeatedOnlyWhenItsVoteIsOverdue) {
  Campaign();
  const Ballot ballot = *replica_->proposer().ballot();
  Hear(n2, Promise{ballot, {}, {}, {}});
  std::map<Instant, std::uint64_t> acks;
  const auto pass = [&](Duration time) {
    int accepts = 0;
    for (const Instant end = now_ + time; now_ < end;) {
      Wait(10ms);
      for (const Outgoing& each : sent_) {
        if (const auto* beat = std::get_if<Heartbeat>(&each.message))
          acks[now_ + 280ms] = beat->round;
        const auto* accept = std::get_if<Accept>(&each.message);
        if (accept != nullptr && each.to == n2 && !accept->entry->commands.empty()) ++accepts;
      }
      if (acks.contains(now_)) Hear(n2, HeartbeatAck{ballot, acks[now_], {}});
    }
    return accepts;
  };
  pass(400ms);
  Hear(n2, Accepted{ballot, S(1)});
  replica_->Propose(now_, ProposalId{1}, "a");
  Turn();
  ASSERT_TRUE(Sent<Accept>(n2));
  EXPECT_EQ(pass(400ms), 0);
  EXPECT_EQ(pass(200ms), 1);
}

}  // namespace paxos::values::far_network_test
