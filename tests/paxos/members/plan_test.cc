#include "paxos/members/plan.h"

#include <gtest/gtest.h>

#include <set>

#include "tests/paxos/members/listing.h"

namespace paxos::members_plan_test {
namespace {

using namespace values;

using Members = std::vector<MemberInfo>;

// What the leader n1 of three nodes goes by. alpha is 2.
class PlanTest : public testing::Test {
 protected:
  [[nodiscard]] Situation Now() const {
    return {.configurations = log_,
            .latest = Completed(proposed_.value_or(log_.newest()), known_),
            .is_ready = [this](NodeId node) { return !down_.contains(node); },
            .has_heard_all = has_heard_all_,
            .given = known_};
  }

  // What is planned counts as proposed.
  std::string Ask(const MemberChange& change) {
    const Plan plan = PlanChange(change, Now());
    if (plan.next) {
      EXPECT_FALSE(proposed_) << "two changes at once";
      EXPECT_EQ(plan.answer.state, ChangeState::kUnderWay);
      proposed_ = plan.next;
    }
    return Said(plan.answer);
  }
  bool Step() {
    proposed_ = PlanStep(Now(), n1, log_.FirstSlotToDropIn());
    return proposed_.has_value();
  }
  // One slot is chosen, with what was proposed. It is in force after one more.
  void Choose() { log_.Pass(++prefix_, std::exchange(proposed_, std::nullopt)); }
  void PutInForce() {
    Choose();
    Choose();
  }
  void Finish(const MemberChange& change) {
    Ask(change);
    do PutInForce();
    while (Step());
  }
  void NameThem() {
    known_ = {{.node = n2, .name = "b", .peer_address = "b:1", .client_address = "b:2"}};
  }

  Configurations log_{2, kMembers};
  Slot prefix_;
  std::optional<Configuration> proposed_;
  Members known_;
  std::set<NodeId> down_;
  bool has_heard_all_ = true;
};

// ---- adding

TEST_F(PlanTest, ANewMemberBeginsAsALearnerWhateverItAsksFor) {
  EXPECT_EQ(Ask(AddMember{{.node = n4, .role = MemberRole::kVoter, .has_moved = true}}),
            "under way: node 4 is being added as a learner");
  EXPECT_EQ(proposed_, Version(1, {Voter(n1), Voter(n2), Voter(n3), Learns(n4)}));
}

TEST_F(PlanTest, ANewMemberTakesItsPlaceByItsId) {
  Finish(Adding(n5));
  Finish(Adding(n4));
  EXPECT_EQ(log_.voters(), Membership({n1, n2, n3, n4, n5}));
}

TEST_F(PlanTest, AReplacementThatIsAskedForAgainSaysHowFarItIs) {
  const AddMember replace = Adding(n4, n3);
  down_ = {n4};
  Ask(replace);
  EXPECT_EQ(Ask(replace), "under way: node 4 has not caught up yet");
  PutInForce();
  down_ = {};
  EXPECT_EQ(Ask(replace), "under way: node 4 has caught up, and is about to vote");
  ASSERT_TRUE(Step());
  EXPECT_EQ(Ask(replace), "under way: node 3 is leaving");
  PutInForce();
  EXPECT_EQ(Ask(replace), "under way: node 3 is leaving");
  ASSERT_TRUE(Step());
  Choose();
  EXPECT_EQ(Ask(replace), "under way: version 3 is taking effect");
  Choose();
  EXPECT_EQ(Ask(replace), "done: node 4 votes");
  EXPECT_FALSE(proposed_);
}

TEST_F(PlanTest, M1_AnAdditionIsNotDoneBeforeTheNewVotersHaveStoredIt) {
  Finish(Adding(n4));
  Situation early = Now();
  early.is_settled = false;
  EXPECT_EQ(Said(PlanChange(Adding(n4), early).answer),
            "under way: the voters are storing that node 4 votes");
}

TEST_F(PlanTest, AnAdditionStaysDoneDuringTheNextChange) {
  Finish(Adding(n4));
  Ask(Adding(n5));
  EXPECT_EQ(Ask(Adding(n4)), "done: node 4 votes");
}

TEST_F(PlanTest, RefusesToAddWhatCannotBeAMember) {
  EXPECT_EQ(Ask(Adding(NodeId{})), "refused: a member needs a node id (not 0)");
  EXPECT_EQ(Ask(Adding(n4, kStranger)), "refused: node 9 is no member");
  EXPECT_EQ(Ask(Adding(n2, n3)),
            "refused: node 2 is a member already: a replacement needs a new disk");
  EXPECT_EQ(Ask(Adding(n3, n3)),
            "refused: node 3 is a member already: a replacement needs a new disk");
}

TEST_F(PlanTest, N1_RefusesToAddANodeThatLeavesOrHasLeft) {
  Ask(RemoveMember{n3});
  EXPECT_EQ(Ask(Adding(n3)), "refused: node 3 is being removed");
  Finish(RemoveMember{n3});
  EXPECT_EQ(Ask(Adding(n3)),
            "refused: node 3 was removed, and an id never comes back: make a new disk");
}

TEST_F(PlanTest, RefusesToAddALearnerAgainWithOtherAddresses) {
  Ask(AddMember{{.node = n4, .peer_address = "d:1"}});
  EXPECT_EQ(Ask(AddMember{{.node = n4, .peer_address = "e:1"}}),
            "refused: node 4 was added with other addresses: update that member instead");
}

TEST_F(PlanTest, RefusesMoreMembersThanAClusterCanHave) {
  log_ = Configurations(2, NodeOf(n1, kVotersMax).membership);
  EXPECT_EQ(Ask(Adding(NodeId{100})), "refused: a cluster has at most 63 members");
}

TEST_F(PlanTest, RefusesNamesAndAddressesThatAreTooLong) {
  const std::string address(kMemberAddressBytesMax + 1, 'x');
  EXPECT_EQ(Ask(AddMember{{.node = n4, .name = std::string(kMemberNameBytesMax + 1, 'x')}}),
            "refused: a name has at most 255 bytes");
  EXPECT_EQ(Ask(AddMember{{.node = n4, .peer_address = address}}),
            "refused: an address has at most 300 bytes");
  EXPECT_EQ(Ask(UpdateMember{.node = n2, .client_address = address}),
            "refused: an address has at most 300 bytes");
}

TEST_F(PlanTest, RefusesTheNameOrAnAddressOfAnotherMember) {
  NameThem();
  EXPECT_EQ(Ask(AddMember{{.node = n4, .name = "b"}}),
            "refused: b (node 2) has that name: choose another one, or replace that member");
  EXPECT_EQ(Ask(AddMember{{.node = n4, .peer_address = "b:2"}}),
            "refused: b (node 2) has the address b:2: choose another one, or replace that member");
  EXPECT_EQ(Ask(UpdateMember{.node = n3, .client_address = "b:1"}),
            "refused: b (node 2) has the address b:1: choose another one, or replace that member");
}

TEST_F(PlanTest, AReplacementMayHaveTheNameAndAddressesOfWhomItReplaces) {
  NameThem();
  EXPECT_EQ(Ask(AddMember{{.node = n4, .name = "b", .peer_address = "b:1", .replaces = n2}}),
            "under way: b (node 4) is being added as a learner");
}

TEST_F(PlanTest, TheFirstChangeWritesDownWhatIsKnownOfTheFounders) {
  NameThem();
  Finish(Adding(n4));
  EXPECT_EQ(*log_.current().Find(n2), known_.front());
}

// ---- one change at a time

TEST_F(PlanTest, M1_RefusesOtherChangesWhileALearnerWaits) {
  down_ = {n4};
  Finish(Adding(n4));
  const std::string busy =
      "refused: an earlier change is under way: node 4 has not caught up yet. Wait for it, or "
      "remove that learner";
  EXPECT_EQ(Ask(Adding(n5)), busy);
  EXPECT_EQ(Ask(RemoveMember{n3}), busy);
}

TEST_F(PlanTest, ARefusalThatCanPassHasAReason) {
  const auto reason_for = [this](NodeId node) {
    return ReasonOf(PlanChange(RemoveMember{node}, Now()).answer);
  };
  EXPECT_EQ(reason_for(n5), ErrorReason::kUnspecified);
  down_ = {n2};
  EXPECT_EQ(reason_for(n3), ErrorReason::kMembersNotReady);
  Ask(RemoveMember{n2});
  EXPECT_EQ(reason_for(n3), ErrorReason::kEarlierChange);
}

TEST_F(PlanTest, M1_RefusesOtherChangesWhileAMemberLeaves) {
  Ask(RemoveMember{n3});
  const std::string busy =
      "refused: an earlier change is under way: node 3 is leaving. Wait for it";
  EXPECT_EQ(Ask(UpdateMember{.node = n2, .priority = 1}), busy);
  PutInForce();
  EXPECT_EQ(Ask(Adding(n4)), busy);
  EXPECT_EQ(Ask(RemoveMember{n2}), busy);
}

// ---- removing

TEST_F(PlanTest, ARemovalThatIsAskedForAgainIsUnderWayUntilTheNodeIsGone) {
  const std::string leaving = "under way: node 3 is leaving";
  EXPECT_EQ(Ask(RemoveMember{n3}), leaving);
  EXPECT_EQ(proposed_, Version(1, {Voter(n1), Voter(n2), Leaves(n3)}));
  PutInForce();
  EXPECT_EQ(Ask(RemoveMember{n3}), leaving);
  ASSERT_TRUE(Step());
  Choose();
  EXPECT_EQ(Ask(RemoveMember{n3}), leaving);
  Choose();
  EXPECT_EQ(Ask(RemoveMember{n3}), "done: node 3 is removed");
}

TEST_F(PlanTest, RefusesToRemoveAStrangerOrTheLastVoter) {
  EXPECT_EQ(Ask(RemoveMember{kStranger}), "refused: node 9 is no member");
  log_ = Configurations(2, Membership({n1}));
  EXPECT_EQ(Ask(RemoveMember{n1}), "refused: node 1 is the last voter");
}

TEST_F(PlanTest, RefusesARemovalThatWouldLoseTheQuorum) {
  down_ = {n2};
  has_heard_all_ = false;
  EXPECT_EQ(Ask(RemoveMember{n3}), "under way: the leader waits to hear from the other voters");
  has_heard_all_ = true;
  EXPECT_EQ(Ask(RemoveMember{n3}),
            "refused: without node 3 the cluster would lose its quorum. Down or behind: node 2. "
            "Bring that back, or remove or replace it first");
  EXPECT_FALSE(proposed_);
  EXPECT_EQ(Ask(RemoveMember{n2}), "under way: node 2 is leaving");
}

TEST_F(PlanTest, RemovingALearnerTakesItsAdditionBack) {
  Ask(Adding(n4, n3));
  EXPECT_EQ(Ask(RemoveMember{n4}), "under way: the change that added node 4 ends first");
  PutInForce();
  EXPECT_EQ(Ask(RemoveMember{n4}), "under way: node 4 is leaving");
  EXPECT_EQ(proposed_, Version(2, {Voter(n1), Voter(n2), Voter(n3)}));
}

// ---- updating

TEST_F(PlanTest, AnUpdateChangesOnlyWhatItNamesAndOnlyOnce) {
  NameThem();
  const UpdateMember move{.node = n2, .client_address = "c:2"};
  EXPECT_EQ(Ask(move), "under way: b (node 2) is being updated");
  EXPECT_EQ(Ask(move), "under way: b (node 2) is being updated");
  PutInForce();
  EXPECT_EQ(Ask(move), "done: b (node 2) is updated");
  EXPECT_EQ(*log_.current().Find(n2), (MemberInfo{n2, "b", "b:1", "c:2", 0, {}, {}, true}));
}

TEST_F(PlanTest, RefusesToUpdateAStrangerOrToTakeAnAddressAway) {
  EXPECT_EQ(Ask(UpdateMember{.node = n2, .peer_address = ""}),
            "refused: an address cannot be empty");
  EXPECT_EQ(Ask(UpdateMember{.node = kStranger, .priority = 1}), "refused: node 9 is no member");
}

TEST_F(PlanTest, AGivenAddressCountsMoreThanTheLogsUntilTheMemberMoves) {
  NameThem();
  const Members given = {{.node = n2, .peer_address = "tunnel:1"}};
  Finish(UpdateMember{.node = n2, .priority = 1});
  EXPECT_EQ(AsGiven(log_.current(), given).Find(n2)->peer_address, "tunnel:1");
  Finish(UpdateMember{.node = n2, .peer_address = "c:1"});
  EXPECT_EQ(AsGiven(log_.current(), given).Find(n2)->peer_address, "c:1");
}

TEST_F(PlanTest, MembersThatHaveSwappedTheirAddressesCanSaySo) {
  known_ = {{.node = n2, .peer_address = "b:1"}, {.node = n3, .peer_address = "c:1"}};
  Finish(UpdateMember{.node = n1, .priority = 1});
  known_ = {{.node = n2, .peer_address = "c:1", .has_moved = true},
            {.node = n3, .peer_address = "b:1", .has_moved = true}};
  Finish(UpdateMember{.node = n2, .priority = 1});
  Finish(UpdateMember{.node = n2, .peer_address = "c:1"});
  Finish(UpdateMember{.node = n3, .peer_address = "b:1"});
  EXPECT_EQ(log_.current().Find(n2)->priority, 1U);
  EXPECT_EQ(log_.current().Find(n2)->peer_address, "c:1");
  EXPECT_EQ(log_.current().Find(n3)->peer_address, "b:1");
}

// ---- steps that nobody asks for

TEST_F(PlanTest, OneEntrySwapsALearnerWithTheVoterThatItReplaces) {
  Ask(Adding(n4, n3));
  Choose();
  EXPECT_FALSE(Step()) << "its addition is not in force";
  Choose();
  ASSERT_TRUE(Step());
  EXPECT_EQ(proposed_, Version(2, {Voter(n1), Voter(n2), Leaves(n3), Voter(n4)}));
}

TEST_F(PlanTest, ALearnerIsPromotedOnlyIfItAndAQuorumOfTheNewVotersAreReady) {
  Ask(Adding(n4));
  PutInForce();
  down_ = {n4};
  EXPECT_FALSE(Step());
  down_ = {n2, n3};
  EXPECT_FALSE(Step());
  down_ = {n3};
  EXPECT_TRUE(Step());
}

TEST_F(PlanTest, M1_ALeavingMemberIsNotDroppedEarlyNorByItself) {
  Ask(RemoveMember{n3});
  PutInForce();
  EXPECT_FALSE(PlanStep(Now(), n1, S(6)));
  EXPECT_FALSE(PlanStep(Now(), n3, S(7)));
  EXPECT_EQ(PlanStep(Now(), n1, S(7)), Version(2, {Voter(n1), Voter(n2)}));
}

}  // namespace
}  // namespace paxos::members_plan_test
