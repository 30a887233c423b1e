// One replica and a change of members. The test plays the other nodes.
#include "paxos/replica/replica.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "tests/paxos/lone_replica.h"
#include "tests/paxos/members/listing.h"

namespace paxos::members_replica_test {
namespace {

using namespace values;

const Levels kNewest{kMembersLevel, 1};

// alpha is 2, so a swap in slot 1 decides from slot 3 on.
const SharedEntry kSwap =
    E(B(1, 3), {ConfigurationCommand(Version(1, {Voter(n1), Voter(n2), Leaves(n3), Voter(n4)}))});
const SharedEntry kDrop =
    E(B(1, 3), {ConfigurationCommand(Version(2, {Voter(n1), Voter(n2), Voter(n4)}))});

class ReplicaMembersTest : public LoneReplicaTest {
 protected:
  ReplicaMembersTest() { Start(n1); }

  // With `log` chosen, and on its disk.
  void Start(NodeId self, const std::vector<SharedEntry>& log = {}, Duration introductions = {}) {
    ReplicaOptions options = NodeOf(self);
    options.alpha = 2;
    options.levels = kNewest;
    options.has_joined = self > n3;
    options.introductions_max = introductions;
    DurableState durable{.promised = B(1, 3), .chosen_prefix = S(log.size())};
    durable.snapshot.position.levels = kNewest;
    replica_.emplace(options, durable, now_);
    for (std::size_t i = 0; i < log.size(); ++i) replica_->Replay({S(i + 1), log[i]});
    for (const NodeId peer : {n1, n2, n3, n4, kStranger}) replica_->OnPeerLevels(peer, kNewest);
  }

  // n1 leads in 2.1 by n3's promise, and has recovered and chosen the swap and slot 2.
  void LeadUpToTheSwap() {
    Campaign();
    Hear(n3, Promise{B(2, 1), {}, {}, {{S(1), B(1, 3), kSwap}}});
    Hear(n3, Accepted{B(2, 1), S(1)});
    Hear(n3, Accepted{B(2, 1), S(2)});
    ASSERT_EQ(replica_->learner().prefix(), S(2));
  }
  [[nodiscard]] bool IsPrepared() const { return replica_->proposer().IsPreparedFor(S(3)); }
  [[nodiscard]] bool CampaignsAgain() const {
    return !replica_->IsLeading() && replica_->proposer().ballot() == B(3, 1);
  }
};

// ---- late promises

TEST_F(ReplicaMembersTest, M1_ProposesNothingToNewVotersBeforeTheyHavePromised) {
  LeadUpToTheSwap();
  EXPECT_EQ(replica_->proposer().leading()->next_slot, S(3));
  Hear(n4, Promise{B(2, 1), S(2), {}, {}});
  EXPECT_TRUE(Sent<Accept>(n4));
}

TEST_F(ReplicaMembersTest, M1_AnswersNoReadBeforeTheNewVotersHavePromised) {
  LeadUpToTheSwap();
  replica_->Read(now_, ReadId{1});
  Turn();
  Hear(n4, HeartbeatAck{B(2, 1), 2, S(2)});
  EXPECT_TRUE(done_.empty());
  Hear(n4, Promise{B(2, 1), S(2), {}, {}});
  EXPECT_EQ(done_, (std::vector<Done>{ReadReady{ReadId{1}, S(2)}}));
}

TEST_F(ReplicaMembersTest, M1_OnlyPromisesOfNewVotersInTheOwnBallotCount) {
  LeadUpToTheSwap();
  Hear(n3, Promise{B(2, 1), {}, {}, {}});
  Hear(kStranger, Promise{B(2, 1), {}, {}, {}});
  Hear(n4, Promise{B(1, 1), {}, {}, {}});
  EXPECT_TRUE(replica_->IsLeading());
  EXPECT_FALSE(IsPrepared());
}

TEST_F(ReplicaMembersTest, P1_ALatePromiseWithAnEntryForTheNewVotersEndsTheBallot) {
  LeadUpToTheSwap();
  Hear(n4, Promise{B(2, 1), S(2), {}, {{S(3), B(1, 3), E(B(1, 3), {"X"})}}});
  EXPECT_TRUE(CampaignsAgain());
}

TEST_F(ReplicaMembersTest, P3_ALatePromiseOfALongerLogEndsTheBallot) {
  LeadUpToTheSwap();
  Hear(n4, Promise{B(2, 1), S(3), {}, {}});
  EXPECT_TRUE(CampaignsAgain());
}

TEST_F(ReplicaMembersTest, ALatePromiseWithEntriesForTheOldVotersDoesNoHarm) {
  LeadUpToTheSwap();
  Hear(n4, Promise{B(2, 1), S(1), {}, {{S(2), B(1, 3), E(B(1, 3), {"X"})}}});
  EXPECT_TRUE(IsPrepared());
}

TEST_F(ReplicaMembersTest, AMissingPromiseIsAskedForAgain) {
  LeadUpToTheSwap();
  sent_.clear();
  replica_->OnTime(now_ += 100ms);
  Turn();
  EXPECT_TRUE(Sent<Prepare>(n2) && Sent<Prepare>(n4));
  EXPECT_FALSE(Sent<Prepare>(n1) || Sent<Prepare>(n3));
}

TEST_F(ReplicaMembersTest, M1_TheVoteOfALeavingMemberDoesNotCount) {
  LeadUpToTheSwap();
  Hear(n4, Promise{B(2, 1), S(2), {}, {}});
  Hear(n3, Accepted{B(2, 1), S(3)});
  EXPECT_EQ(replica_->learner().prefix(), S(2));
  Hear(n4, Accepted{B(2, 1), S(3)});
  EXPECT_EQ(replica_->learner().prefix(), S(3));
}

// ---- campaigns

TEST_F(ReplicaMembersTest, M1_BetweenTwoConfigurationsACandidateNeedsAQuorumOfEach) {
  for (const auto& [first, second] : {std::pair(n3, n4), std::pair(n4, n3)}) {
    Start(n1, {kSwap});
    Campaign();
    Hear(first, Promise{B(2, 1), S(1), {}, {}});
    EXPECT_FALSE(replica_->IsLeading());
    Hear(second, Promise{B(2, 1), S(1), {}, {}});
    EXPECT_TRUE(replica_->IsLeading());
  }
}

TEST_F(ReplicaMembersTest, V1_NobodyLeadsInABallotBelowOneInTheLog) {
  Start(n1, {kSwap, NoOp(B(5, 3))});
  Campaign();
  Hear(n4, Promise{B(2, 1), S(2), {}, {}});
  EXPECT_EQ(replica_->proposer().ballot(), B(6, 1));
}

TEST_F(ReplicaMembersTest, ANodeThatJoinsCampaignsOnlyOnceItVotes) {
  Start(n4);
  Campaign();
  EXPECT_TRUE(replica_->proposer().IsIdle());
  Start(n4, {kSwap, NoOp(B(1, 3))});
  Campaign();
  EXPECT_TRUE(Sent<Prepare>(n1));
}

TEST_F(ReplicaMembersTest, ATakeOverOfADeposedLeaderIsIgnored) {
  Hear(n2, TakeOver{B(1, 2), {}});
  EXPECT_TRUE(replica_->proposer().IsIdle());
  Hear(n3, TakeOver{B(1, 3), {}});
  EXPECT_TRUE(Sent<Prepare>(n2));
}

// ---- who is listened to

TEST_F(ReplicaMembersTest, PromisesToANodeThatItsLogDoesNotKnowYet) {
  Hear(n4, Prepare{B(2, 4)});
  EXPECT_TRUE(Sent<Promise>(n4));
}

TEST_F(ReplicaMembersTest, N1_ARemovedNodeIsOnlyToldSo) {
  Start(n1, {kSwap, NoOp(B(1, 3)), kDrop});
  Hear(n3, Prepare{B(2, 3)});
  EXPECT_EQ(sent_, (std::vector<Outgoing>{{n3, {}, Dismissed{}}}));
  EXPECT_EQ(replica_->acceptor().promised(), B(1, 3));
}

TEST_F(ReplicaMembersTest, ADismissedNodeTakesNoPart) {
  Hear(n2, Dismissed{});
  Hear(n2, Prepare{B(2, 2)});
  EXPECT_TRUE(sent_.empty());
  replica_->OnTime(now_ += 10s);
  Campaign();
  EXPECT_TRUE(replica_->is_removed());
  EXPECT_TRUE(sent_.empty());
}

TEST_F(ReplicaMembersTest, ANodeWhoseOwnLogShowsItRemovedKnowsAtItsStart) {
  Start(n3, {kSwap, NoOp(B(1, 3)), kDrop});
  EXPECT_TRUE(replica_->is_removed());
}

// ---- introductions

TEST_F(ReplicaMembersTest, N1_WaitsToMeetTheMembersThatItsLogNames) {
  Start(n1, {kSwap, NoOp(B(1, 3)), kDrop}, 1s);
  replica_->OnPeerVersion(2);
  replica_->OnLinkUp(now_, n2);
  Hear(n2, Prepare{B(2, 2)});
  EXPECT_FALSE(Sent<Promise>(n2));
  replica_->OnLinkUp(now_, n4);
  Hear(n2, Prepare{B(2, 2)});
  EXPECT_TRUE(Sent<Promise>(n2));
}

TEST_F(ReplicaMembersTest, N1_WaitsTheWholeTimeForNewerMembersThatNobodyLists) {
  Start(n1, {}, 1s);
  replica_->OnPeerVersion(1);
  for (const NodeId peer : {n2, n3}) replica_->OnLinkUp(now_, peer);
  Hear(n2, Prepare{B(2, 2)});
  EXPECT_FALSE(Sent<Promise>(n2));
  now_ += 1s;
  Hear(n2, Prepare{B(2, 2)});
  EXPECT_TRUE(Sent<Promise>(n2));
}

TEST_F(ReplicaMembersTest, N1_WaitsToMeetTheNewestMembersThatAPeerLists) {
  Start(n1, {}, 1s);
  replica_->OnPeerVersion(2);
  replica_->OnLinkUp(now_, n2);
  Hear(n2, MemberList{2, {n1, n2, n4}});
  Hear(n2, MemberList{1, {n1, n2}});
  Hear(n2, Prepare{B(2, 2)});
  EXPECT_FALSE(Sent<Promise>(n2));
  replica_->OnLinkUp(now_, n4);
  Hear(n2, Prepare{B(2, 2)});
  EXPECT_TRUE(Sent<Promise>(n2));
}

TEST_F(ReplicaMembersTest, N1_DoesNotWaitToMeetALearner) {
  const MemberInfo learner{.node = n4, .role = MemberRole::kLearner};
  const Configuration added = Version(1, {Voter(n1), Voter(n2), Voter(n3), learner});
  Start(n1, {E(B(1, 3), {ConfigurationCommand(added)})}, 1s);
  for (const NodeId peer : {n2, n3}) replica_->OnLinkUp(now_, peer);
  Hear(n2, Prepare{B(2, 2)});
  EXPECT_TRUE(Sent<Promise>(n2));
}

TEST_F(ReplicaMembersTest, N1_AListDoesNotEndTheWaitForAStillNewerOne) {
  Start(n1, {}, 1s);
  replica_->OnPeerVersion(2);
  for (const NodeId peer : {n2, n3}) replica_->OnLinkUp(now_, peer);
  Hear(n3, MemberList{1, {n1, n2, n3}});
  Hear(n2, Prepare{B(2, 2)});
  EXPECT_FALSE(Sent<Promise>(n2));
}

TEST_F(ReplicaMembersTest, ListsTheMembersOnANewLinkOnceTheyHaveChanged) {
  replica_->OnLinkUp(now_, n2);
  Turn();
  EXPECT_FALSE(Sent<MemberList>(n2));
  Start(n1, {kSwap, NoOp(B(1, 3)), kDrop});
  replica_->OnLinkUp(now_, n2);
  Turn();
  EXPECT_EQ(sent_, (std::vector<Outgoing>{{n2, {}, MemberList{2, {n1, n2, n4}}}}));
}

TEST_F(ReplicaMembersTest, NewerMembersDoNotSilenceANodeThatHasMetAll) {
  Start(n1, {}, 1s);
  for (const NodeId peer : {n2, n3}) replica_->OnLinkUp(now_, peer);
  replica_->OnPeerVersion(1);
  Hear(n2, Prepare{B(2, 2)});
  EXPECT_TRUE(Sent<Promise>(n2));
}

TEST_F(ReplicaMembersTest, IsDismissedBeforeItHasMetAll) {
  Start(n1, {}, 1s);
  Hear(n2, Dismissed{});
  EXPECT_TRUE(replica_->is_removed());
}

}  // namespace
}  // namespace paxos::members_replica_test
