// Changes of members from their request to their end.
#include "tests/paxos/members/cluster.h"

namespace paxos::members_change_test {
namespace {

using namespace values;

using Versions = std::vector<std::uint64_t>;

class ChangeTest : public ClusterTest {
 protected:
  // The log is at level 2, because n3 has never run a newer program.
  void FoundWithAnOldProgram() {
    Start(OptionsOf(n3, kSnapshotLevel));
    Found();
    ASSERT_EQ(Level(), kSnapshotLevel);
  }
  std::uint32_t Level() { return NodeAt(n1).members(now_).levels.core; }
};

TEST_F(ChangeTest, OnlyTheLeaderChangesMembers) {
  Found();
  EXPECT_EQ(Said(NodeAt(n2).ChangeMembers(now_, RemoveMember{n3})),
            "not leader: this node does not lead");
}

TEST_F(ChangeTest, ANodeWhoseDiskFailedChangesNothing) {
  Found();
  NodeAt(n1).OnWriteFailed(Status(ErrorCode::kIo, "no space left"));
  EXPECT_EQ(Said(NodeAt(n1).ChangeMembers(now_, RemoveMember{n3})),
            "not leader: this node is not running");
  EXPECT_EQ(Said(NodeAt(n1).HandOver(now_)), "not leader: this node is not running");
}

TEST_F(ChangeTest, AllFoundersAreReplacedOneAfterTheOther) {
  Found();
  Submit(n1);
  for (const NodeId old : {n1, n2, n3}) {
    const NodeId young{old.value() + 3};
    Start(OptionsOf(young));
    ASSERT_EQ(Change(Adding(young, old)), "done: node " + ToText(young) + " votes");
    EXPECT_EQ(LifeOf(old).removals, 1);
    Stop(old);
  }
  Submit(Leader());
  Pass(100ms);
  EXPECT_EQ(LifeOf(NodeId{6}).server.sessions().size(), 2U);
}

TEST_F(ChangeTest, AChangeEndsThoughNobodyAsksAgainAndItsLeaderDies) {
  Found();
  NodeAt(n1).ChangeMembers(now_, Adding(n4, n1));
  Settle();
  Stop(n1);
  Start(OptionsOf(n4));
  EXPECT_TRUE(PassUntil([&] { return NodeAt(n4).replica().configurations().WasRemoved(n1); }));
}

TEST_F(ChangeTest, AClusterShrinksToOneNodeWhichIsThenReplaced) {
  Found();
  EXPECT_EQ(Change(RemoveMember{n1}), "done: node 1 is removed");
  EXPECT_EQ(Change(RemoveMember{n2}), "done: node 2 is removed");
  Start(OptionsOf(n4));
  EXPECT_EQ(Change(Adding(n4, n3)), "done: node 4 votes");
  EXPECT_EQ(Leader(), n4);
}

TEST_F(ChangeTest, M3_ARemovalThatCountsOnAHungDiskIsRefused) {
  Found();
  Pass(1s);
  hanging_disk_ = n2;
  EXPECT_EQ(Change(RemoveMember{n3}),
            "refused: with this change the cluster would lose its quorum. These have not finished "
            "a write to their disks: node 2. Check those disks, or remove or replace those members "
            "first");
  EXPECT_EQ(Change(RemoveMember{n2}), "done: node 2 is removed");
}

TEST_F(ChangeTest, M3_ALostAcceptOnlyDelaysARemoval) {
  Found();
  is_lost_ = [this, until = now_ + 100ms](const Envelope& envelope) {
    return now_ < until && envelope.to == n2 && std::holds_alternative<Accept>(envelope.message);
  };
  EXPECT_EQ(Change(RemoveMember{n3}), "done: node 3 is removed");
}

TEST_F(ChangeTest, M3_AJoinerWhoseDiskHangsGetsNoVoteAndCanBeRemoved) {
  Found();
  Start(OptionsOf(n4));
  hanging_disk_ = n4;
  NodeAt(n1).ChangeMembers(now_, Adding(n4, n3));
  Pass(1s);
  EXPECT_FALSE(NodeAt(n1).replica().configurations().newest().IsVoter(n4));
  EXPECT_EQ(Change(RemoveMember{n4}), "done: node 4 is removed");
}

TEST_F(ChangeTest, ARemovalThatWouldLoseTheQuorumIsRefused) {
  Found();
  Stop(n2);
  EXPECT_TRUE(Change(RemoveMember{n3}).starts_with("refused: without node 3"));
  EXPECT_EQ(Change(RemoveMember{n2}), "done: node 2 is removed");
}

TEST_F(ChangeTest, AVoterWhoseDiskStandsStillDoesNotCountForTheQuorumThatRemains) {
  Found();
  hanging_disk_ = n2;
  Submit(n1);
  Pass(3s);
  EXPECT_TRUE(Change(RemoveMember{n3}).starts_with("refused: without node 3"));
}

TEST_F(ChangeTest, AnAdditionThatIsDoneOutlastsARestartWithoutTheOldQuorum) {
  Found();
  Change(RemoveMember{n3});
  Start(OptionsOf(n4));
  ASSERT_EQ(Change(Adding(n4)), "done: node 4 votes");
  for (const NodeId node : {n1, n2, n4}) Stop(node);
  for (const NodeId node : {n2, n4}) Start(OptionsOf(node));
  EXPECT_TRUE(PassUntil([&] { return Leader() != NodeId{}; }));
}

TEST_F(ChangeTest, APeerThatWasTooFarBehindToVoteDecidesTheSlotThatWaitsForIt) {
  Found();
  is_lost_ = [](const Envelope& sent) { return sent.to == n3; };
  for (int i = 0; i < 10; ++i, Settle()) Submit(n1);
  is_lost_ = [](const Envelope& sent) { return sent.to != n1; };
  Submit(n1);
  Settle();
  const Slot in_flight = NodeAt(n1).status().chosen.next();
  is_lost_ = [](const Envelope& sent) { return sent.to == n2; };
  Pass(250ms);
  EXPECT_EQ(NodeAt(n1).status().chosen, in_flight);
}

TEST_F(ChangeTest, AddingALearnerAgainWithOtherAddressesIsRefused) {
  Found();
  NodeAt(n1).ChangeMembers(now_, AddMember{{.node = n4, .peer_address = "typo:1"}});
  EXPECT_EQ(Change(AddMember{{.node = n4, .peer_address = "d:1"}}),
            "refused: node 4 was added with other addresses: update that member instead");
  EXPECT_EQ(Change(UpdateMember{.node = n4, .peer_address = ""}),
            "refused: an address cannot be empty");
}

TEST_F(ChangeTest, TheAddressThatAnUpdateLeavesAloneIsTheOneInUse) {
  SessionServerOptions options = OptionsOf(n1);
  options.replica.known_members = {{.node = n2, .peer_address = "old:1"}};
  Start(options);
  Found();
  Change(UpdateMember{.node = n1, .priority = 1});
  Stop(n1);
  options.replica.known_members.front().peer_address = "new:1";
  Start(options);
  ASSERT_TRUE(PassUntil([&] { return Leader() == n1; }));
  Change(UpdateMember{.node = n2, .client_address = "b:3"});
  EXPECT_EQ(NodeAt(n3).members(now_).members.at(1).member.peer_address, "new:1");
}

TEST_F(ChangeTest, AnAddressThatIsGivenAsMovedCountsMoreThanTheLog) {
  Found();
  Change(UpdateMember{.node = n2, .peer_address = "moved:1"});
  Stop(n3);
  SessionServerOptions options = OptionsOf(n3);
  options.replica.known_members = {{.node = n2, .peer_address = "again:1", .has_moved = true}};
  Start(options);
  EXPECT_EQ(NodeAt(n3).members(now_).members.at(1).member.peer_address, "again:1");
}

TEST_F(ChangeTest, ALearnerThatAnswersButGetsNoLogIsNotPromoted) {
  Found();
  for (int i = 0; i < 10; ++i, Settle()) Submit(n1);
  is_lost_ = [](const Envelope& sent) { return std::holds_alternative<ChosenRange>(sent.message); };
  Start(OptionsOf(n4));
  NodeAt(n1).ChangeMembers(now_, Adding(n4));
  Pass(1s);
  EXPECT_EQ(Said(NodeAt(n1).ChangeMembers(now_, Adding(n4))),
            "under way: node 4 has not caught up yet");
  is_lost_ = nullptr;
  EXPECT_EQ(Change(Adding(n4)), "done: node 4 votes");
}

TEST_F(ChangeTest, OnlyTheLeaderListsHowItsMembersAre) {
  Found();
  Stop(n3);
  const MembersStatus status = NodeAt(n1).members(now_);
  EXPECT_TRUE(status.members.at(1).health->is_ready);
  EXPECT_FALSE(status.members.at(2).health->is_ready);
  EXPECT_FALSE(status.members.at(2).levels);
  EXPECT_FALSE(NodeAt(n2).members(now_).members.at(0).health);
  EXPECT_EQ(NodeAt(n2).members(now_).leader, n1);
}

// ---- what the owner is told

TEST_F(ChangeTest, TheOwnerIsToldOfEachConfigurationButNotAgainAfterAStart) {
  Found();
  Start(OptionsOf(n4));
  Change(Adding(n4, n3));
  Submit(n1);
  Pass(100ms);
  EXPECT_EQ(LifeOf(n2).versions, (Versions{1, 2, 3}));
  EXPECT_EQ(LifeOf(n2).removals, 0);
  Stop(n2);
  Start(OptionsOf(n2));
  Pass(100ms);
  EXPECT_EQ(LifeOf(n2).versions, Versions{});
}

TEST_F(ChangeTest, ANodeThatWasRemovedWhileItWasDownIsToldOnceWhenItIsBack) {
  Found();
  Stop(n3);
  Change(RemoveMember{n3});
  Start(OptionsOf(n3));
  Settle();
  EXPECT_EQ(LifeOf(n3).removals, 1);
  Pass(2s);
  EXPECT_EQ(LifeOf(n3).removals, 1);
  EXPECT_EQ(Leader(), n1);
}

// ---- the level of the log

TEST_F(ChangeTest, U1_AProgramBelowTheLevelSaysWhatItLacks) {
  Start(OptionsOf(n1, kSnapshotLevel));
  Found();
  EXPECT_EQ(Change(RemoveMember{n3}),
            "refused: members are fixed in this program: set levels.core to kCoreLevel, and use a "
            "storage that keeps snapshots");
}

TEST_F(ChangeTest, U1_NothingChangesWhileAMemberThatStaysRunsAnOldProgram) {
  FoundWithAnOldProgram();
  const std::string refusal =
      "refused: node 3 is down or runs an older version: members can change once all that stay "
      "have run this version together";
  EXPECT_EQ(Change(Adding(n4)), refusal);
  EXPECT_EQ(Change(Adding(n4, n2)), refusal);
  EXPECT_EQ(Said(NodeAt(n1).HandOver(now_)),
            "refused: a leader can hand over once all members have run this version together");
  EXPECT_EQ(Level(), kSnapshotLevel);
}

TEST_F(ChangeTest, U1_TheLogIsRaisedWithoutADeadMemberThatIsReplaced) {
  FoundWithAnOldProgram();
  Stop(n3);
  Start(OptionsOf(n4));
  EXPECT_EQ(Said(NodeAt(n1).ChangeMembers(now_, Adding(n4, n3))),
            "under way: the log is being raised to the level at which members change");
  EXPECT_EQ(Change(Adding(n4, n3)), "done: node 4 votes");
  EXPECT_EQ(Level(), kMembersLevel);
}

TEST_F(ChangeTest, U1_TwoOfFiveThatDiedBeforeTheRaiseAreRemoved) {
  const NodeId fifth{5};
  for (const NodeId node : {n1, n2, n3}) {
    SessionServerOptions options = OptionsOf(node);
    options.replica.membership = Membership({n1, n2, n3, n4, fifth});
    Start(options);
  }
  Found();
  EXPECT_EQ(Change(RemoveMember{n4}), "done: node 4 is removed");
  EXPECT_EQ(Change(RemoveMember{fifth}), "done: node 5 is removed");
}

TEST_F(ChangeTest, U1_ARequestThatIsRefusedRaisesNothing) {
  FoundWithAnOldProgram();
  EXPECT_EQ(Change(Adding(NodeId{}, n3)), "refused: a member needs a node id (not 0)");
  Pass(100ms);
  EXPECT_EQ(Level(), kSnapshotLevel);
}

// ---- where clients are sent

TEST_F(ChangeTest, AClientIsSentToTheAddressWithWhichALeaderJoined) {
  Found();
  Start(OptionsOf(n4));
  Change(AddMember{{.node = n4, .client_address = "d:2", .priority = 1}});
  ASSERT_TRUE(PassUntil([&] { return Leader() == n4; }));
  Submit(n2);
  Settle();
  EXPECT_EQ(LifeOf(n2).sent_elsewhere, (std::vector<NotLeader>{{n4, "d:2"}}));
}

TEST_F(ChangeTest, AClientIsSentToWhereALeaderHasMoved) {
  Found();
  Submit(n2);
  Change(UpdateMember{.node = n1, .client_address = "moved:2"});
  Pass(100ms);
  Submit(n2);
  Settle();
  EXPECT_EQ(LifeOf(n2).sent_elsewhere, (std::vector<NotLeader>{{n1, "a:2"}, {n1, "moved:2"}}));
}

}  // namespace
}  // namespace paxos::members_change_test
