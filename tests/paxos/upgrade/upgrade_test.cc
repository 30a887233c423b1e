// Rule U1, as a replica and its node keep it.
#include "paxos/upgrade/upgrade.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "paxos/replica/replica.h"
#include "tests/paxos/lone_replica.h"
#include "tests/paxos/values.h"

namespace paxos::upgrade_test {
namespace {

using namespace values;

constexpr Levels kOld{1, 1};
constexpr Levels kNew{2, 1};

ReplicaOptions NewProgram() {
  ReplicaOptions options = NodeOf(n3);
  options.levels = kNew;
  return options;
}

TEST(UpgradeTest, TheLogIsRaisedOnceAllMembersUnderstand) {
  Upgrade upgrade(NewProgram(), {});
  upgrade.OnPeer(n1, kNew);
  EXPECT_FALSE(upgrade.Next(kMembers, kOld, B(1, 3)));  // n2 is not connected
  upgrade.OnPeer(n2, kOld);
  EXPECT_FALSE(upgrade.Next(kMembers, kOld, B(1, 3)));
  upgrade.OnPeer(n2, {3, 2});
  EXPECT_EQ(upgrade.Next(kMembers, kOld, B(1, 3)), kNew);
  EXPECT_FALSE(upgrade.Next(kMembers, kNew, B(1, 3)));  // it is in force
}

ReplicaOptions ProgramWithAFloor() {
  ReplicaOptions options = NodeOf(n3);
  options.levels = {kCoreLevel, 5};
  options.floor = {kCoreFloor, 4};
  return options;
}

TEST(UpgradeTest, U1_TalksToNoProgramBelowTheFloorWhateverTheLogHas) {
  Upgrade upgrade(ProgramWithAFloor(), {});
  upgrade.OnPeer(n1, {kCoreFloor, 3});
  upgrade.OnPeer(n2, {kCoreFloor, 4});
  EXPECT_FALSE(upgrade.MayTalkTo(n1));
  EXPECT_TRUE(upgrade.MayTalkTo(n2));
}

TEST(UpgradeTest, U1_AQuorumRaisesTheLogToTheFloorAndNoFurther) {
  Upgrade upgrade(ProgramWithAFloor(), {});
  upgrade.OnPeer(n1, {kCoreLevel, 5});
  EXPECT_EQ(upgrade.Next(kMembers, {kMembersLevel, 1}, B(1, 3)), (Levels{kCoreFloor, 4}));
  EXPECT_FALSE(upgrade.Next(kMembers, {kCoreFloor, 4}, B(1, 3)));
}

TEST(UpgradeTest, N1_UntilAllFoundersHaveRunAQuorumRaisesOnlyTheMachineLevel) {
  Upgrade upgrade(ProgramWithAFloor(), {});
  upgrade.OnPeer(n1, {kCoreLevel, 5});
  EXPECT_EQ(upgrade.Next(kMembers, {kSnapshotLevel, 1}, B(1, 3)), (Levels{kSnapshotLevel, 4}));
}

TEST(UpgradeTest, AFloorThatNoLogCouldReachIsRefused) {
  ReplicaOptions options = ProgramWithAFloor();
  EXPECT_TRUE(options.Validate().ok());
  for (const Levels& floor : {Levels{kCoreFloor, 6}, Levels{kReadLeaseLevel, 1}}) {
    options.floor = floor;
    EXPECT_EQ(options.Validate().code(), ErrorCode::kInvalidArgument);
  }
}

TEST(UpgradeTest, ALeaderRaisesTheLogOnce) {
  Upgrade upgrade(NewProgram(), {});
  upgrade.OnPeer(n1, kNew);
  upgrade.OnPeer(n2, kNew);
  upgrade.OnRaised(kNew, B(1, 3));
  EXPECT_FALSE(upgrade.Next(kMembers, kOld, B(1, 3)));
  EXPECT_EQ(upgrade.Next(kMembers, kOld, B(2, 3)), kNew);  // that entry may be lost
}

TEST(UpgradeTest, WhoHasARaiseTalksToNoOlderProgram) {
  Upgrade upgrade(NewProgram(), {});
  upgrade.OnPeer(n1, kOld);
  upgrade.OnPeer(n2, kNew);
  EXPECT_TRUE(upgrade.MayTalkTo(n1));
  upgrade.Note(*E(B(1, 3), {RaiseCommand(kNew)}));
  EXPECT_FALSE(upgrade.MayTalkTo(n1));
  EXPECT_TRUE(upgrade.MayTalkTo(n2));
  upgrade.OnPeerGone(n2);  // who knows what comes back?
  EXPECT_FALSE(upgrade.MayTalkTo(n2));
}

TEST(UpgradeTest, WhoHasAConfigurationButMissedTheRaiseTalksToNoOlderProgram) {
  Upgrade upgrade(NewProgram(), {});
  upgrade.OnPeer(n1, kNew);
  upgrade.Note(*E(B(1, 3), {ConfigurationCommand({.version = 1, .members = {{.node = n1}}})}));
  EXPECT_FALSE(upgrade.MayTalkTo(n1));
}

TEST(UpgradeTest, ADiskRemembersWhatItHasAccepted) {
  DurableState durable;
  durable.promised = B(1, 1);
  durable.accepted = {{S(1), B(1, 1), E(B(1, 1), {RaiseCommand(kNew)})}};
  EXPECT_EQ(Upgrade(NewProgram(), durable).required(), kNew);
}

TEST(UpgradeTest, U1_TakesInNoMessageWithWhatItDoesNotUnderstand) {
  const Upgrade upgrade(NewProgram(), {});
  for (const Levels& to : {kNew, Levels{3, 1}, Levels{2, 2}}) {
    const SharedEntry raise = E(B(1, 1), {RaiseCommand(to)});
    const Promise promise{
        B(2, 3), {}, {}, {{S(1), B(1, 1), NoOp(B(1, 1))}, {S(2), B(1, 1), raise}}};
    SnapshotOffer offer;
    offer.snapshot.position.levels = to;
    EXPECT_EQ(upgrade.MayTakeIn(Accept{B(1, 1), S(1), {}, raise}), to == kNew);
    EXPECT_EQ(upgrade.MayTakeIn(promise), to == kNew);
    EXPECT_EQ(upgrade.MayTakeIn(offer), to == kNew);
  }
}

TEST(UpgradeTest, U1_ARangeCountsUpToTheFirstEntryThatIsNotUnderstood) {
  const SharedEntry raise = E(B(1, 1), {RaiseCommand({3, 1})});
  const ChosenRange range{{{S(1), NoOp(B(1, 1))}, {S(2), raise}, {S(3), NoOp(B(1, 1))}}};
  EXPECT_EQ(Upgrade(NewProgram(), {}).UnderstoodPart(range).size(), 1U);
}

TEST(UpgradeTest, U1_OnlyAProgramWhoseMembersChangeCanBeDismissed) {
  ReplicaOptions options = NewProgram();
  EXPECT_FALSE(Upgrade(options, {}).MayTakeIn(Dismissed{}));
  options.levels.core = kMembersLevel;
  EXPECT_TRUE(Upgrade(options, {}).MayTakeIn(Dismissed{}));
}

class RaisingTest : public testing::Test {
 protected:
  // Of n3 in 1.3, after its first heartbeat but one.
  Output LeadForAWhile() {
    replica_.Campaign(now_);
    replica_.Receive(now_, {n1, n3, {}, Promise{B(1, 3), {}, {}, {}}});
    replica_.Receive(now_, {n2, n3, {}, Promise{B(1, 3), {}, {}, {}}});
    replica_.TakeOutput();
    now_ += 100ms;
    replica_.OnTime(now_);
    return replica_.TakeOutput();
  }

  // How many Accepts raise the log.
  static std::size_t Raises(const Output& output) {
    return static_cast<std::size_t>(
        std::count_if(output.send.begin(), output.send.end(), [](const Outgoing& outgoing) {
          const auto* accept = std::get_if<Accept>(&outgoing.message);
          return accept != nullptr && RaiseOf(*accept->entry) == kNew;
        }));
  }

  Instant now_ = At(1h);
  Replica replica_{NewProgram(), {}, now_};
};

TEST_F(RaisingTest, ALeaderWhosePeersAreNewRaisesTheLog) {
  replica_.OnPeerLevels(n1, kNew);
  replica_.OnPeerLevels(n2, kNew);
  EXPECT_EQ(Raises(LeadForAWhile()), 3U);
  EXPECT_EQ(replica_.learner().position().levels, kOld);
  replica_.Receive(now_, {n1, n3, {}, Accepted{B(1, 3), S(1)}});  // the no-op of its clock
  replica_.Receive(now_, {n2, n3, {}, Accepted{B(1, 3), S(1)}});
  replica_.Receive(now_, {n1, n3, {}, Accepted{B(1, 3), S(2)}});
  replica_.Receive(now_, {n2, n3, {}, Accepted{B(1, 3), S(2)}});
  EXPECT_EQ(replica_.learner().position().levels, kNew);
  EXPECT_EQ(replica_.learner().position().last_index, CommandIndex{});
}

TEST_F(RaisingTest, OnePeerThatSaysNothingOfLevelsIsEnoughToWait) {
  replica_.OnPeerLevels(n1, kNew);
  replica_.OnLinkUp(now_, n2);
  EXPECT_EQ(Raises(LeadForAWhile()), 0U);
}

// It may still vote for the others, which have no raise.
TEST_F(RaisingTest, N1_TheDiskOfAnOlderProgramIsStillRemembered) {
  replica_.OnPeerLevels(n1, kNew);
  replica_.OnPeerLevels(n2, kOld);
  replica_.Receive(now_, {n1, n3, {}, Accept{B(1, 1), S(1), {}, E(B(1, 1), {RaiseCommand(kNew)})}});
  replica_.Receive(now_, {n2, n3, PersistSeq{9}, Prepare{B(2, 2)}});
  EXPECT_EQ(replica_.RememberedDurable(n2), PersistSeq{9});
}

TEST_F(RaisingTest, AnOlderProgramGetsNoVoteAnyMore) {
  replica_.OnPeerLevels(n1, kNew);
  replica_.OnPeerLevels(n2, kOld);
  replica_.Receive(now_, {n1, n3, {}, Accept{B(1, 1), S(1), {}, E(B(1, 1), {RaiseCommand(kNew)})}});
  replica_.TakeOutput();
  replica_.Receive(now_, {n2, n3, {}, Prepare{B(2, 2)}});
  EXPECT_TRUE(replica_.TakeOutput().empty());
  replica_.Receive(now_, {n1, n3, {}, Prepare{B(2, 1)}});
  EXPECT_FALSE(replica_.TakeOutput().empty());
}

TEST_F(RaisingTest, NoCallerCanProposeIt) {
  LeadForAWhile();
  replica_.Propose(now_, P(1), RaiseCommand({9, 9}));
  const Output output = replica_.TakeOutput();
  ASSERT_EQ(output.done.size(), 1U);
  EXPECT_TRUE(std::holds_alternative<NeverProposed>(output.done.front()));
}

// The leader's one slot is taken at its heartbeat, another command waits, and the log is full.
class BusyRaisingTest : public LoneReplicaTest {
 protected:
  static constexpr Levels kLevels{kMembersLevel, 1};

  BusyRaisingTest() {
    ReplicaOptions options = NodeOf(n3);
    options.levels = kLevels;
    options.alpha = 1;
    options.log_bytes_max = 16384;
    replica_.emplace(options, DurableState{}, now_);
    replica_->OnPeerLevels(n1, kLevels);
    Campaign();
    Hear(n1, Promise{B(1, 3), {}, {}, {}});
    replica_->Propose(now_, P(1), std::string(options.log_bytes_max, 'x'), Urgency::kDuty);
    Turn();
    replica_->Propose(now_, P(2), "second", Urgency::kDuty);
  }

  Levels LevelsAfterTwoSlots() {
    Hear(n1, Accepted{B(1, 3), S(1)});
    Hear(n1, Accepted{B(1, 3), S(2)});
    EXPECT_EQ(replica_->learner().prefix(), S(2));
    return replica_->learner().position().levels;
  }
};

TEST_F(BusyRaisingTest, TheRaiseGoesAheadOfWaitingCommands) {
  replica_->OnPeerLevels(n2, kLevels);
  Wait(100ms);
  EXPECT_EQ(LevelsAfterTwoSlots(), kLevels);
}

TEST_F(BusyRaisingTest, TheRaiseForTheRemovalOfADeadMemberGoesAheadToo) {
  EXPECT_EQ(replica_->ChangeMembers(now_, RemoveMember{n2}).state, ChangeState::kUnderWay);
  Wait(100ms);
  EXPECT_EQ(LevelsAfterTwoSlots(), kLevels);
}

TEST_F(BusyRaisingTest, U1_AWaitingRaiseIsDroppedWhenAPeerComesBackOlder) {
  replica_->OnPeerLevels(n2, kLevels);
  Wait(100ms);
  replica_->OnPeerLevels(n2, kOld);
  EXPECT_EQ(LevelsAfterTwoSlots(), kOld);
}

}  // namespace
}  // namespace paxos::upgrade_test
