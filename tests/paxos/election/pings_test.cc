#include "paxos/election/pings.h"

#include <gtest/gtest.h>

#include "tests/paxos/lone_replica.h"

namespace paxos::pings_test {

using namespace values;
using detail::Pings;

// Node 1 is on trunks to both peers. Node 3 never answers.
class RestTest : public LoneReplicaTest {
 protected:
  void Start(Duration read_lease = {}) {
    ReplicaOptions options = NodeOf(n1);
    options.levels.core = kCoreLevel;
    options.read_lease = read_lease;
    replica_.emplace(options, DurableState{}, now_);
    for (const NodeId peer : {n2, n3}) {
      Connect(peer);
      replica_->OnPings(now_, peer, Pings::kHeard);
    }
  }
  void Connect(NodeId peer) {
    replica_->OnPeerLevels(peer, replica_->options().announced_levels());
    replica_->OnLinkUp(now_, peer);
  }
  void Lead(Duration read_lease = {}) {
    Start(read_lease);
    Campaign();
    Hear(n2, Promise{B(1, 1)});
    BeatsWithin(300ms);
  }
  void Follow() {
    Start();
    Hear(n2, Heartbeat{B(1, 2), 1});
  }
  // Node 2 answers at once.
  int BeatsWithin(Duration time) {
    int beats = 0;
    for (const Instant end = now_ + time; now_ < end;) {
      Wait(10ms);
      for (const Outgoing& each : sent_) {
        if (each.to != n2) continue;
        if (const auto* accept = std::get_if<Accept>(&each.message))
          replica_->Receive(now_, {n2, n1, {}, Accepted{accept->ballot, accept->slot}});
        if (const auto* beat = std::get_if<Heartbeat>(&each.message)) {
          replica_->Receive(
              now_, {n2, n1, {}, HeartbeatAck{beat->ballot, beat->round, beat->chosen_prefix}});
          ++beats;
        }
      }
    }
    return beats;
  }
  bool GrantsPreVoteTo(NodeId peer) {
    Hear(peer, PreVote{B(9, peer.value())});
    return std::ranges::any_of(sent_, [](const Outgoing& each) {
      const auto* reply = std::get_if<PreVoteReply>(&each.message);
      return reply != nullptr && reply->answer == PreVoteAnswer::kGranted;
    });
  }
  void ExpectUsualTimeout() {
    EXPECT_GE(replica_->next_wakeup(), now_ + 250ms);
    EXPECT_LE(replica_->next_wakeup(), now_ + 500ms);
  }
};

TEST_F(RestTest, AnIdleLeaderBeatsOnceASecondAndCountsForItsOwnQuorum) {
  Lead();
  EXPECT_EQ(BeatsWithin(5s), 5);
  EXPECT_TRUE(replica_->IsLeading());
}

TEST_F(RestTest, ARestingLeaderRefusesAPreVoteAndBeatsAtOnce) {
  Lead();
  ASSERT_EQ(BeatsWithin(300ms), 0);
  EXPECT_FALSE(GrantsPreVoteTo(n3));
  EXPECT_EQ(BeatsWithin(10ms), 1);
}

TEST_F(RestTest, ALeaderBeatsSoonAfterACommit) {
  Lead();
  replica_->Propose(now_, P(1), "a", Urgency::kUser);
  EXPECT_EQ(BeatsWithin(60ms), 1);
  EXPECT_EQ(BeatsWithin(900ms), 0);
}

TEST_F(RestTest, ALeaderBeatsFastWithoutThePingsOfAQuorum) {
  Lead();
  replica_->OnPings(now_, n3, Pings::kMissed);
  EXPECT_EQ(BeatsWithin(1s), 1);
  replica_->OnPings(now_, n2, Pings::kMissed);
  EXPECT_EQ(BeatsWithin(1s), 20);
}

TEST_F(RestTest, ALeaderBeatsFastWithADirectLink) {
  Lead();
  replica_->OnLinkDown(now_, n3);
  Connect(n3);
  EXPECT_EQ(BeatsWithin(1s), 20);
}

TEST_F(RestTest, ALeaderBeatsFastWithReadLeases) {
  Lead(250ms);
  EXPECT_EQ(BeatsWithin(1s), 20);
}

TEST_F(RestTest, R1_PingsConfirmNoRead) {
  Lead();
  replica_->Read(now_, ReadId{1});
  Wait(100ms);
  EXPECT_TRUE(done_.empty());
}

TEST_F(RestTest, AFollowersTimeoutBeginsAfterAWholeRest) {
  Follow();
  Wait(1s);
  ExpectUsualTimeout();
}

TEST_F(RestTest, OnACrowdedTrunkAFollowersTimeoutBeginsAfterSixRests) {
  Follow();
  replica_->OnPings(now_, n2, Pings::kCrowded);
  Wait(6s);
  ExpectUsualTimeout();
}

TEST_F(RestTest, OnACrowdedTrunkAFetchIsSeldomRepeatedAndGoesToNoOtherPeer) {
  Follow();
  replica_->OnPings(now_, n2, Pings::kCrowded);
  std::vector<NodeId> asked;
  for (std::uint64_t second = 0; second < 15; ++second, now_ += 1s) {
    Hear(second == 0 ? n2 : n3, Heartbeat{second == 0 ? B(1, 2) : B(2, 3), 2 + second, Slot{5}});
    for (const Outgoing& each : sent_)
      if (std::holds_alternative<FetchChosen>(each.message)) asked.push_back(each.to);
  }
  EXPECT_EQ(asked, std::vector<NodeId>(3, n2));
}

TEST_F(RestTest, ALeaderProposesOnlyWithRoomToAQuorumAndRefusesWhatHasWaitedForLong) {
  Lead();
  const auto room_to = [](NodeId peer) {
    return [peer](NodeId to, std::size_t /*bytes*/) { return to == peer; };
  };
  const auto proposed = [this] { return replica_->proposer().leading()->window.size(); };
  replica_->Propose(now_, P(1), "user's", Urgency::kUser);
  replica_->Propose(now_, P(2), "duty", Urgency::kDuty);
  EXPECT_TRUE(replica_->TakeOutput(room_to(NodeId{})).done.empty());
  replica_->OnDurable(now_ + replica_->options().backlog_wait_max, PersistSeq{});
  EXPECT_EQ(replica_->TakeOutput(room_to(NodeId{})).done.size(), 1U);
  EXPECT_EQ(proposed(), 0U);
  static_cast<void>(replica_->TakeOutput(room_to(n3)));
  ASSERT_EQ(proposed(), 1U);
  EXPECT_EQ(replica_->proposer().leading()->window.begin()->second.callers, std::vector{P(2)});
}

TEST_F(RestTest, AFollowersTimeoutBeginsWhenThePingsStop) {
  Follow();
  Wait(600ms);
  replica_->OnPings(now_, n2, Pings::kMissed);
  ExpectUsualTimeout();
}

TEST_F(RestTest, ACandidateDoesNotGetTheGraceOfTheHungLeader) {
  Follow();
  Wait(1200ms);
  Hear(n3, Prepare{B(2, 3)});
  ExpectUsualTimeout();
}

TEST_F(RestTest, APreVoteOfTheLeaderEndsItsGrace) {
  Follow();
  Wait(600ms);
  EXPECT_FALSE(GrantsPreVoteTo(n3));
  EXPECT_TRUE(GrantsPreVoteTo(n2));
}

TEST_F(RestTest, AFollowerIsNotOverdueAtOnceWhenARestingLeaderDies) {
  Follow();
  Wait(900ms);
  replica_->OnLinkDown(now_, n2);
  EXPECT_FALSE(replica_->election().IsOverdue(now_ + 400ms));
  EXPECT_TRUE(replica_->election().IsOverdue(now_ + 600ms));
}

TEST_F(RestTest, ALeaderStepsDownOneTimeoutAfterThePingsStop) {
  Lead();
  for (const NodeId peer : {n2, n3}) replica_->OnPings(now_, peer, Pings::kMissed);
  Wait(450ms);
  EXPECT_TRUE(replica_->IsLeading());
  Wait(100ms);
  EXPECT_FALSE(replica_->IsLeading());
}

TEST_F(RestTest, ALeaderBeatsSoonAfterSlotsThatAreChosenOutOfOrder) {
  Lead();
  const Slot before = replica_->learner().prefix();
  for (std::uint64_t i = 1; i <= 3; ++i)
    replica_->Propose(now_, P(i), std::string(replica_->options().batch_bytes_max * 2 / 3, 'x'));
  Wait(1ms);
  const Slot last = replica_->proposer().leading()->window.rbegin()->first;
  ASSERT_GT(last, before.next());
  for (std::uint64_t slot = last.value(); slot > before.value(); --slot)
    Hear(n2, Accepted{B(1, 1), Slot{slot}});
  ASSERT_TRUE(replica_->proposer().leading()->window.empty());
  EXPECT_EQ(BeatsWithin(60ms), 1);
}

}  // namespace paxos::pings_test
