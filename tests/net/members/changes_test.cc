// [M1] A NodeLoop makes changes of members, and its transport follows them.
#include "tests/net/members/cluster.h"

namespace paxos::net::members_test {
namespace {

class MemberChangesTest : public Cluster {};

TEST_P(MemberChangesTest, AJoinerThatKnowsNoAddressIsDialedAndVotes) {
  Member& joiner = Start(4);
  ASSERT_TRUE(Achieve(Adding(joiner)));
  EXPECT_TRUE(Run([&] { return joiner.transport.stats().links_up == 3; }));
  EXPECT_EQ(progress_.front(), "n4 (node 4) is being added as a learner");
  const Member& leader = Leader();
  EXPECT_TRUE(leader.HasLogged("members, version 1: node 1, node 2, node 3, n4 (node 4) at " +
                               joiner.address() + " as learner"));
  EXPECT_TRUE(leader.HasLogged("link to n4 (node 4) is up"));
}

TEST_P(MemberChangesTest, AReplacementListensWhereTheLostMemberDid) {
  const std::uint64_t lost = AFollower();
  const Address address = members_[lost]->transport.address();
  members_.erase(lost);
  Member& successor = Start(4, {.listen = address});
  ASSERT_TRUE(Achieve(Adding(successor, lost)));
  EXPECT_TRUE(Run([&] { return successor.configurations().WasRemoved(NodeId(lost)); }));
  EXPECT_EQ(successor.transport.stats().links_up, 2U);
}

TEST_P(MemberChangesTest, ALeaderFollowsItsOwnReplacementToTheEnd) {
  Member& leader = Leader();
  const ChangeAnswer answer = Change(leader, Adding(Start(4), leader.self.value()));
  EXPECT_EQ(answer.state, ChangeState::kDone) << answer.text;
  EXPECT_EQ(leader.removals, 1);
}

TEST_P(MemberChangesTest, AFormerLeaderFollowsAChangeInItsLog) {
  Member& first = Leader();
  Member& joiner = Start(4);
  const AddMember add = Adding(joiner);
  const Address address = joiner.transport.address();
  members_.erase(4);
  std::optional<ChangeAnswer> answer;
  first.loop.ChangeMembers(add, [&](const ChangeAnswer& last) { answer = last; });
  ASSERT_TRUE(Run([&] { return first.configurations().current().version == 1; }));
  first.loop.HandOver(NodeId{}, {});
  ASSERT_TRUE(Run([&] { return FindLeader() != nullptr && FindLeader() != &first; }));
  EXPECT_FALSE(answer.has_value());
  Start(4, {.listen = address});
  ASSERT_TRUE(Run([&] { return answer.has_value(); }));
  EXPECT_EQ(*answer, (ChangeAnswer{ChangeState::kDone, "n4 (node 4) votes"}));
}

TEST_P(MemberChangesTest, ARefusalAndAFollowersAnswerAreFinal) {
  EXPECT_EQ(Change(Leader(), RemoveMember{NodeId(9)}).state, ChangeState::kRefused);
  EXPECT_EQ(Change(*members_[AFollower()], RemoveMember{NodeId(1)}).state, ChangeState::kNotLeader);
  EXPECT_TRUE(progress_.empty());
}

TEST_P(MemberChangesTest, TheLeadIsHandedOver) {
  Member& successor = *members_[AFollower()];
  std::optional<ChangeAnswer> answer;
  Leader().loop.HandOver(successor.self, [&](const ChangeAnswer& last) { answer = last; });
  ASSERT_TRUE(Run([&] { return answer.has_value(); }));
  EXPECT_EQ(answer->state, ChangeState::kDone) << answer->text;
  EXPECT_TRUE(successor.node.replica().IsLeading());
}

TEST_P(MemberChangesTest, WithoutAFunctionTheLoopOfARemovedNodeStops) {
  Member& removed = *members_[AFollower()];
  removed.loop.WhenRemoved({});
  Leader().loop.ChangeMembers(RemoveMember{removed.self}, {});
  Timer too_late(runtime_);
  too_late.SetAfter(kLong, [&] { runtime_.Stop(); });
  runtime_.Run();
  EXPECT_TRUE(too_late.is_set());
  EXPECT_TRUE(removed.HasLogged("the cluster has removed this node"));
}

TEST_P(MemberChangesTest, ARemovedNodeThatNobodyListensToSaysSoOnStderr) {
  Member& removed = *members_[AFollower()];
  removed.loop.WhenRemoved({});
  removed.loop.WhenLogging({});
  Leader().loop.ChangeMembers(RemoveMember{removed.self}, {});
  Timer too_late(runtime_);
  too_late.SetAfter(kLong, [&] { runtime_.Stop(); });
  testing::internal::CaptureStderr();
  runtime_.Run();
  EXPECT_PRED_FORMAT2(testing::IsSubstring,
                      "stops its loop: the cluster has removed it. Do not start it again",
                      testing::internal::GetCapturedStderr());
}

// Nobody dials it any more, and its id is higher than that of the one member that it can reach.
TEST_P(MemberChangesTest, ANodeThatWasRemovedWhileAwayIsToldSo) {
  members_.erase(3);
  ASSERT_TRUE(Achieve(RemoveMember{NodeId(3)}));
  const Member& removed = Start(3, {.peers = {{NodeId(1), members_[1]->transport.address()}}});
  EXPECT_TRUE(Run([&] { return removed.removals == 1; }));
}

// Its address in the log is wrong, so its only link is to a follower, and it never says a word.
TEST_P(MemberChangesTest, ALearnerThatWasRemovedBeforeItSpokeIsToldSo) {
  Member& follower = *members_[AFollower()];
  const Member& learner = Start(4, {.peers = {{follower.self, follower.transport.address()}}});
  ASSERT_TRUE(Run([&] { return follower.transport.stats().guests == 1; }));
  Member& leader = Leader();
  leader.loop.ChangeMembers(AddMember{{.node = NodeId(4), .peer_address = "no\nport"}}, {});
  ASSERT_TRUE(Run([&] { return leader.configurations().current().version == 1; }));
  EXPECT_TRUE(leader.HasLogged("node 4 cannot be dialed until its peer address is changed"));
  EXPECT_TRUE(leader.HasLogged("node 4 at no?port as learner"));
  ASSERT_EQ(Change(leader, RemoveMember{NodeId(4)}).state, ChangeState::kDone);
  EXPECT_TRUE(Run([&] { return learner.removals == 1; }));
}

TEST_P(MemberChangesTest, AnAddressThatWasChangedCountsMoreThanTheOneAtTheStart) {
  const std::uint64_t id = AFollower();
  members_.erase(id);
  const Member& moved = Start(id);
  const auto unlisted = members_.extract(id);  // Achieve must not wait for it: nobody reaches it
  ASSERT_TRUE(Achieve(UpdateMember{.node = moved.self, .peer_address = moved.address()}));
  EXPECT_TRUE(Run([&] { return moved.transport.stats().links_up == 2; }));
}

TEST_P(MemberChangesTest, ARestartedNodeDialsTheMembersOfItsLog) {
  const Member& joiner = Start(4);
  ASSERT_TRUE(Achieve(Adding(joiner)));
  ASSERT_TRUE(Run([&] { return members_[1]->configurations().current().version == 2; }));
  members_.erase(1);
  const Member& restarted = Start(1);  // at an address that nobody knows
  EXPECT_TRUE(Run([&] { return restarted.HasLogged("link to n4 (node 4) is up"); }));
}

TEST_P(MemberChangesTest, ANodeThatWasAwayWhileAllOthersWereReplacedCatchesUp) {
  ASSERT_TRUE(Achieve(UpdateMember{.node = NodeId(1), .peer_address = members_[1]->address()}));
  const Address address = members_[1]->transport.address();
  members_.erase(1);
  for (const std::uint64_t old : {2U, 3U}) {
    ASSERT_TRUE(Achieve(Adding(Start(old + 2), old)));
    ASSERT_TRUE(Run([&] { return members_[old]->removals == 1; }));
    members_.erase(old);
  }
  const Member& away = Start(1, {.listen = address});
  EXPECT_TRUE(Run([&] {
    return away.configurations().WasRemoved(NodeId(3)) && away.transport.stats().links_up == 2;
  }));
}

INSTANTIATE_TEST_SUITE_P(Links, MemberChangesTest, testing::Values("plain", "tls"),
                         [](const auto& test) { return test.param; });

}  // namespace
}  // namespace paxos::net::members_test
