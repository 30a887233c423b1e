// One replica with read leases on [L1]. The test plays the other nodes.
#include <gtest/gtest.h>

#include <algorithm>

#include "paxos/replica/replica.h"
#include "tests/paxos/lone_replica.h"
#include "tests/paxos/members/listing.h"

namespace paxos::replica_read_lease_test {
namespace {

using namespace values;

constexpr Duration kLease = 400ms;
const Levels kWithout{kMembersLevel, 1};
const Levels kWith{kReadLeaseLevel, 1};

// n1 of three, which has waited out its start.
class ReplicaReadLeaseTest : public LoneReplicaTest {
 protected:
  ReplicaReadLeaseTest() {
    Start(kLease);
    now_ += kLease;
  }

  void Start(Duration option) {
    ReplicaOptions options = NodeOf(n1);
    options.alpha = 2;
    options.levels = kWithout;
    options.read_lease = option;
    DurableState durable{.promised = B(1, 3), .read_lease = kLease};
    durable.snapshot.position.levels = kWithout;
    replica_.emplace(options, durable, now_);
    for (const NodeId peer : {n2, n3, n4}) replica_->OnPeerLevels(peer, kWith);
  }

  void Follow() { Hear(n3, Heartbeat{B(1, 3), 1, {}, {}}); }
  // In 2.1. Its first heartbeat has left, and it has its own grant.
  void Lead(std::vector<AcceptedEntry> recovered = {}) {
    Campaign();
    Hear(n3, Promise{B(2, 1), {}, {}, std::move(recovered)});
  }
  void HearGrant(NodeId from, std::uint64_t round = 1, Duration lease = kLease) {
    Hear(from, ReadLeaseAck{{B(2, 1), round, {}}, lease});
  }
  bool ReadsAtOnce() {
    done_.clear();
    const ReadId id = ++last_read_;
    replica_->Read(now_, id);
    Turn();
    return std::ranges::count(done_, Done{ReadReady{id, replica_->learner().prefix()}}) == 1;
  }

  ReadId last_read_{};
};

// ---- the leader

TEST_F(ReplicaReadLeaseTest, L1_AnswersItsOwnAndItsFollowersReadsWithoutARound) {
  Lead();
  HearGrant(n2);
  EXPECT_TRUE(ReadsAtOnce());
  EXPECT_TRUE(sent_.empty());
  Hear(n3, AskReadIndex{{7, ReadId{1}}});
  EXPECT_EQ(sent_, (std::vector<Outgoing>{{n3, {}, ReadIndex{{7, ReadId{1}}, S(0)}}}));
  EXPECT_EQ(replica_->reads_by_lease(), 2U);
}

TEST_F(ReplicaReadLeaseTest, R1_WithoutGrantsOfAQuorumAReadTakesARound) {
  Lead();
  Hear(n2, HeartbeatAck{B(2, 1), 1, {}});
  Hear(n2, ReadLeaseAck{{B(1, 1), 1, {}}, kLease});
  HearGrant(kStranger);
  EXPECT_FALSE(ReadsAtOnce());
  Hear(n2, HeartbeatAck{B(2, 1), 2, {}});
  EXPECT_EQ(done_, (std::vector<Done>{ReadReady{last_read_, S(0)}}));
  EXPECT_EQ(replica_->reads_by_lease(), 0U);
}

TEST_F(ReplicaReadLeaseTest, L1_CountsTheVotersDurationFromWhenTheHeartbeatLeft) {
  Lead();
  const Instant end = now_ + ReadLease::TrustedPartOf(200ms);
  Wait(100ms);  // a second heartbeat leaves
  HearGrant(n2, 1, 200ms);
  now_ = end - 1ns;
  EXPECT_TRUE(ReadsAtOnce());
  now_ = end;
  EXPECT_FALSE(ReadsAtOnce());
}

TEST_F(ReplicaReadLeaseTest, R1_AGrantConfirmsItsRoundEvenIfItHasRunOut) {
  Lead();
  now_ += kLease;
  EXPECT_FALSE(ReadsAtOnce());
  HearGrant(n2, 2);
  EXPECT_EQ(done_, (std::vector<Done>{ReadReady{last_read_, S(0)}}));
  EXPECT_FALSE(replica_->HoldsReadLease(now_));
}

TEST_F(ReplicaReadLeaseTest, L1_AReadThatBringsAnOldTimeIsJudgedByTheNewestOfItsTurn) {
  Lead();
  HearGrant(n2);
  replica_->Read(now_, ReadId{1});
  now_ += kLease;
  replica_->OnDurable(now_, {});  // as Node::Drain begins
  Turn();
  EXPECT_TRUE(done_.empty());
}

TEST_F(ReplicaReadLeaseTest, R1_AnswersNothingBeforeWhatItRecoveredIsChosen) {
  Lead({{S(1), B(1, 3), E(B(1, 3), {"v"})}});
  HearGrant(n2);
  EXPECT_FALSE(ReadsAtOnce());
  Hear(n2, Accepted{B(2, 1), S(1)});
  EXPECT_EQ(done_, (std::vector<Done>{ReadReady{last_read_, S(1)}}));
}

TEST_F(ReplicaReadLeaseTest, M1_NeedsPromisesAndGrantsOfThoseWhoVoteOnTheNextSlot) {
  const Configuration swap = Version(1, {Voter(n1), Voter(n2), Leaves(n3), Voter(n4)});
  for (const NodeId granter : {n3, n4}) {
    Start(kLease);
    now_ += kLease;
    Lead({{S(1), B(1, 3), E(B(1, 3), {ConfigurationCommand(swap)})}});
    Hear(n3, Accepted{B(2, 1), S(1)});
    HearGrant(granter);
    EXPECT_EQ(replica_->HoldsReadLease(now_), granter == n3);
    Hear(n3, Accepted{B(2, 1), S(2)});
    EXPECT_FALSE(replica_->HoldsReadLease(now_));
    Hear(n4, Promise{B(2, 1), S(2), {}, {}});
    EXPECT_EQ(replica_->HoldsReadLease(now_), granter == n4);
  }
}

TEST_F(ReplicaReadLeaseTest, L1_GivesUpItsLeaseBeforeItPromisesAndTellsThoseWhoCanGrant) {
  replica_->OnPeerLevels(n3, kWithout);
  Lead();
  HearGrant(n2);
  Hear(n2, Prepare{B(3, 2)});
  EXPECT_FALSE(replica_->HoldsReadLease(now_));
  EXPECT_TRUE(Sent<Promise>(n2));
  EXPECT_TRUE(Sent<ReadLeaseEnd>(n2));
  EXPECT_FALSE(Sent<ReadLeaseEnd>(n3));
}

TEST_F(ReplicaReadLeaseTest, L1_GrantsDoNotOutliveTheirBallot) {
  Lead();
  HearGrant(n2);
  Campaign();
  Hear(n3, Promise{B(3, 1), {}, {}, {}});
  ASSERT_TRUE(replica_->IsLeading());
  EXPECT_FALSE(ReadsAtOnce());
}

TEST_F(ReplicaReadLeaseTest, L1_ASuspendEndsTheLease) {
  Lead();
  HearGrant(n2);
  replica_->OnResume(now_);
  EXPECT_FALSE(ReadsAtOnce());
}

TEST_F(ReplicaReadLeaseTest, U1_TheLogIsNotRaisedForLeases) {
  Lead();
  EXPECT_EQ(replica_->upgrade().Next(kMembers, kWithout, B(2, 1)), std::nullopt);
}

// ---- the voter

TEST_F(ReplicaReadLeaseTest, U1_GrantsOnlyToALeaderThatHasLeasesOn) {
  replica_->OnPeerLevels(n3, kWithout);
  Follow();
  EXPECT_EQ(sent_, (std::vector<Outgoing>{{n3, {}, HeartbeatAck{B(1, 3), 1, {}}}}));
  Hear(n2, Prepare{B(2, 2)});
  EXPECT_TRUE(Sent<Promise>(n2));
}

TEST_F(ReplicaReadLeaseTest, L1_APrepareIsAnsweredWhenTheGrantHasRunOut) {
  Follow();
  EXPECT_EQ(sent_, (std::vector<Outgoing>{{n3, {}, ReadLeaseAck{{B(1, 3), 1, {}}, kLease}}}));
  Hear(n2, Prepare{B(2, 2)});
  EXPECT_EQ(replica_->next_wakeup(), now_ + kLease);
  Wait(kLease - 1ns);
  EXPECT_TRUE(sent_.empty());
  EXPECT_EQ(replica_->acceptor().promised(), B(1, 3));
  Follow();
  EXPECT_TRUE(Sent<HeartbeatAck>(n3));
  Wait(1ns);
  EXPECT_TRUE(Sent<Promise>(n2));
}

TEST_F(ReplicaReadLeaseTest, N2_NoElectionOvertakesARecoveryThatIsHeldBack) {
  const Ballot elected = B(detail::kRoundsPerRecovery + 1, 3);
  Follow();
  Hear(n2, Prepare{B(detail::kRoundsPerRecovery, 2)});
  Hear(n3, Prepare{elected});
  Hear(n3, Accept{elected, S(1), {}, E(elected, {"v"})});
  Hear(n3, Heartbeat{elected, 1, {}, {}});
  Wait(kLease);
  EXPECT_TRUE(Sent<Promise>(n2));
}

TEST_F(ReplicaReadLeaseTest, APrepareIsAnsweredWhenTheLeaderHasSteppedDown) {
  Follow();
  Hear(n2, Prepare{B(2, 2)});
  Hear(n3, ReadLeaseEnd{B(1, 3)});
  EXPECT_TRUE(Sent<Promise>(n2));
}

// Its sender may lead among earlier voters, and needs the promise to go on among the present ones.
TEST_F(ReplicaReadLeaseTest, L1_AnAcceptDoesNotLetThePrepareOfItsBallotIn) {
  Follow();
  Hear(n2, Accept{B(2, 2), S(1), {}, E(B(2, 2), {"v"})});
  EXPECT_TRUE(Sent<Accepted>(n2));
  Hear(n2, Heartbeat{B(2, 2), 1, {}, {}});
  Hear(n2, Prepare{B(2, 2)});
  EXPECT_TRUE(sent_.empty());
}

TEST_F(ReplicaReadLeaseTest, L1_ItsOwnCampaignWaitsTooAndDoesNotTimeOutOverIt) {
  Follow();
  Campaign();
  Hear(n2, Promise{B(2, 1), {}, {}, {}});
  EXPECT_FALSE(replica_->IsLeading());
  Wait(10 * kLease);
  EXPECT_TRUE(replica_->IsLeading());
  EXPECT_EQ(replica_->proposer().ballot(), B(2, 1));
}

TEST_F(ReplicaReadLeaseTest, ItsOwnCampaignGetsNoPromiseOnceItIsGivenUp) {
  Follow();
  Campaign();
  replica_->Resign(now_);
  Wait(kLease);
  EXPECT_EQ(replica_->acceptor().promised(), B(1, 3));
}

TEST_F(ReplicaReadLeaseTest, WhileACandidateWaitsNoOtherIsEncouraged) {
  Follow();
  replica_->OnLinkDown(now_, n3);
  Hear(n2, Prepare{B(2, 2)});
  const auto answer_to = [&](const Ballot& ballot) {
    Hear(ballot.node, PreVote{ballot});
    return std::get<PreVoteReply>(sent_.at(0).message).answer;
  };
  EXPECT_EQ(answer_to(B(3, 4)), PreVoteAnswer::kRefused);
  EXPECT_EQ(answer_to(B(3, 2)), PreVoteAnswer::kGranted);
  EXPECT_NE(replica_->health(now_).no_progress.find("read lease"), std::string::npos);
}

TEST_F(ReplicaReadLeaseTest, L1_AfterARestartWithLeasesOffItWaitsAllTheSame) {
  Start(0ms);
  Hear(n2, Prepare{B(2, 2)});
  Wait(kLease - 1ns);
  EXPECT_TRUE(sent_.empty());
  Wait(1ns);
  EXPECT_TRUE(Sent<Promise>(n2));
}

TEST_F(ReplicaReadLeaseTest, L1_AfterASuspendItIsStillBound) {
  Follow();
  now_ += 900ms;
  replica_->OnResume(now_);
  Hear(n2, Prepare{B(2, 2)});
  EXPECT_TRUE(sent_.empty());
}

}  // namespace
}  // namespace paxos::replica_read_lease_test
