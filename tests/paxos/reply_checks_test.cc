#include "paxos/compare/reply_checks.h"

#include <gtest/gtest.h>

#include "paxos/compare/reply_checks.h"
#include "tests/paxos/values.h"

namespace paxos::reply_checks_test {
namespace {

using namespace values;

const Membership kThree({n1, n2, n3});

ReplyChecks ChecksOf(NodeId self) {
  ReplicaOptions options;
  options.self = self;
  options.commands_per_reply_check = 10;
  return ReplyChecks(options);
}

CommandIndex I(std::uint64_t index) { return CommandIndex{index}; }

TEST(ReplyChecks, ComparesNowAndThen) {
  EXPECT_TRUE(ChecksOf(n1).IsCompared(I(20)));
  EXPECT_FALSE(ChecksOf(n1).IsCompared(I(21)));
}

TEST(ReplyChecks, AMajorityThatAgreesIsRight) {
  ReplyChecks checks = ChecksOf(n1);
  checks.OnCheck(n1, {I(10), 7}, {});
  checks.OnCheck(n2, {I(10), 8}, {});
  EXPECT_EQ(checks.WhereAstray(kThree), std::nullopt);
  checks.OnCheck(n3, {I(10), 8}, {});
  EXPECT_EQ(checks.WhereAstray(kThree), I(10));
}

TEST(ReplyChecks, AnotherNodesErrorIsNotOurs) {
  ReplyChecks checks = ChecksOf(n1);
  checks.OnCheck(n1, {I(10), 7}, {});
  checks.OnCheck(n2, {I(10), 8}, {});
  checks.OnCheck(n3, {I(10), 7}, {});
  EXPECT_EQ(checks.WhereAstray(kThree), std::nullopt);
}

TEST(ReplyChecks, ANodeThatLagsIsComparedLater) {
  ReplyChecks checks = ChecksOf(n1);
  for (const NodeId peer : {n2, n3})
    for (std::uint64_t index = 10; index <= 50; index += 10)
      checks.OnCheck(peer, {I(index), 7}, {});
  EXPECT_EQ(checks.WhereAstray(kThree), std::nullopt);
  checks.OnCheck(n1, {I(10), 7}, {});
  checks.OnCheck(n1, {I(20), 9}, {});
  EXPECT_EQ(checks.WhereAstray(kThree), I(20));
}

using enum ReplyChecks::Finding;
constexpr ReplyChecks::Origin kOtherProgram{.has_own_program = false};

TEST(ReplyChecks, C5_WithoutAMajorityTheLeadersRepliesCount) {
  ReplyChecks checks = ChecksOf(n1);
  checks.OnCheck(n1, {I(10), 7}, {});
  checks.OnCheck(n2, {I(10), 8}, {.leader = n2});
  EXPECT_EQ(checks.Judge(kThree), kDisputed);
  checks.OnCheck(n3, {I(10), 9}, {});
  EXPECT_EQ(checks.Judge(kThree), kWrong);
  EXPECT_EQ(checks.WhereAstray(kThree), std::nullopt);
}

TEST(ReplyChecks, C5_AMajorityOfTheLeadersProgramEndsADispute) {
  ReplyChecks checks = ChecksOf(n1);
  checks.OnCheck(n1, {I(10), 7}, {});
  checks.OnCheck(n2, {I(10), 8}, {.leader = n2});
  checks.OnCheck(n3, {I(10), 7}, {});
  EXPECT_EQ(checks.Judge(kThree), kRight);
}

TEST(ReplyChecks, C5_FollowersOfAnotherProgramGiveWayAndDoNotOutvoteTheLeader) {
  ReplyChecks leader = ChecksOf(n1);
  leader.OnCheck(n1, {I(10), 7}, {.leader = n1});
  for (const NodeId peer : {n2, n3}) leader.OnCheck(peer, {I(10), 8}, kOtherProgram);
  EXPECT_EQ(leader.WhereAstray(kThree), std::nullopt);
  EXPECT_EQ(leader.Judge(kThree), kRight);

  ReplyChecks follower = ChecksOf(n2);
  for (const NodeId node : {n2, n3}) follower.OnCheck(node, {I(10), 8}, {});
  follower.OnCheck(n1, {I(10), 7}, {false, n1});
  EXPECT_EQ(follower.Judge(kThree), kWrong);
}

TEST(ReplyChecks, C5_ANodeThatHasDifferedFromALeaderHasNoSayWhenItLeads) {
  ReplyChecks checks = ChecksOf(n1);
  checks.OnCheck(n1, {I(5), 7}, {.leader = n1});
  checks.OnCheck(n2, {I(5), 8}, kOtherProgram);
  checks.OnCheck(n1, {I(10), 17}, {.leader = n2});
  checks.OnCheck(n2, {I(10), 18}, kOtherProgram);
  EXPECT_EQ(checks.Judge(kThree), kRight);
}

TEST(ReplyDigest, TellsToWhomALateReplyWent) {
  const auto digest_of = [](SessionId session, std::uint64_t seq) {
    ReplyDigest digest;
    digest.Add(Applied{"released", {{session, seq, "granted"}}});
    return digest.value();
  };
  EXPECT_NE(digest_of(SessionId{1}, 1), digest_of(SessionId{2}, 1));
  EXPECT_NE(digest_of(SessionId{1}, 1), digest_of(SessionId{1}, 2));
}

}  // namespace
}  // namespace paxos::reply_checks_test
