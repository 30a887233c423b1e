#include "paxos/reads/read_rounds.h"

#include <gtest/gtest.h>

#include <vector>

#include "tests/paxos/values.h"

namespace paxos::read_rounds_test {
namespace {

using namespace values;

const ReadAsked r1{n1, ReadTag{7, ReadId{1}}};
const ReadAsked r2{n2, ReadTag{8, ReadId{1}}};
using Asked = std::vector<ReadAsked>;

constexpr bool kMayServe = true;

class ReadRoundsTest : public testing::Test {
 protected:
  ReplicaOptions options_ = NodeOf(n1);
  detail::ReadRounds reads_{options_};
};

TEST_F(ReadRoundsTest, AQuorumConfirmsTheReadsOfItsRound) {
  reads_.Ask(r1);
  const auto round = reads_.BeginRound();
  reads_.OnAck(n1, round);
  EXPECT_EQ(reads_.TakeConfirmed(kMembers, kMayServe), Asked{});
  reads_.OnAck(n3, round);
  EXPECT_EQ(reads_.TakeConfirmed(kMembers, kMayServe), Asked{r1});
  EXPECT_EQ(reads_.TakeConfirmed(kMembers, kMayServe), Asked{});
}

TEST_F(ReadRoundsTest, ARoundThatBeganBeforeTheReadConfirmsNothing) {
  const auto earlier = reads_.BeginRound();
  reads_.Ask(r1);
  reads_.BeginRound();
  for (const NodeId voter : {n1, n2, n3}) reads_.OnAck(voter, earlier);
  EXPECT_EQ(reads_.TakeConfirmed(kMembers, kMayServe), Asked{});
}

TEST_F(ReadRoundsTest, ALaterRoundConfirmsAsWell) {
  reads_.Ask(r1);
  reads_.BeginRound();
  const auto later = reads_.BeginRound();
  reads_.OnAck(n1, later);
  reads_.OnAck(n2, later);
  EXPECT_EQ(reads_.TakeConfirmed(kMembers, kMayServe), Asked{r1});
}

TEST_F(ReadRoundsTest, OneRoundServesEveryReadThatWaitedForIt) {
  reads_.Ask(r1);
  reads_.Ask(r2);
  const auto round = reads_.BeginRound();
  reads_.OnAck(n1, round);
  reads_.OnAck(n2, round);
  EXPECT_EQ(reads_.TakeConfirmed(kMembers, kMayServe), (Asked{r1, r2}));
}

TEST_F(ReadRoundsTest, ServesNothingBeforeThePrefixCoversWhatWasRecovered) {
  reads_.Ask(r1);
  const auto round = reads_.BeginRound();
  reads_.OnAck(n1, round);
  reads_.OnAck(n2, round);
  EXPECT_EQ(reads_.TakeConfirmed(kMembers, !kMayServe), Asked{});
  EXPECT_EQ(reads_.TakeConfirmed(kMembers, kMayServe), Asked{r1});
}

TEST_F(ReadRoundsTest, CountsNoAckOfAStrangerTwiceOrAhead) {
  reads_.Ask(r1);
  const auto round = reads_.BeginRound();
  reads_.OnAck(n2, round);
  reads_.OnAck(n2, round);
  reads_.OnAck(kStranger, round);
  reads_.OnAck(n3, round + 1);
  EXPECT_EQ(reads_.TakeConfirmed(kMembers, kMayServe), Asked{});
}

TEST_F(ReadRoundsTest, CountsAcksByTheMembersThatItIsGiven) {
  const Membership others({n2, n3, n4});
  reads_.Ask(r1);
  const auto round = reads_.BeginRound();
  for (const NodeId node : {n1, n2}) reads_.OnAck(node, round);
  EXPECT_EQ(reads_.TakeConfirmed(others, kMayServe), Asked{});
  reads_.OnAck(n4, round);
  EXPECT_EQ(reads_.TakeConfirmed(others, kMayServe), Asked{r1});
}

TEST_F(ReadRoundsTest, AnOldAckTakesNothingBack) {
  const auto first = reads_.BeginRound();
  reads_.Ask(r1);
  const auto second = reads_.BeginRound();
  reads_.OnAck(n1, second);
  reads_.OnAck(n2, second);
  reads_.OnAck(n2, first);
  EXPECT_EQ(reads_.TakeConfirmed(kMembers, kMayServe), Asked{r1});
}

TEST_F(ReadRoundsTest, WantsOneRoundAtATime) {
  EXPECT_FALSE(reads_.WantsRound(kMembers));
  reads_.Ask(r1);
  EXPECT_TRUE(reads_.WantsRound(kMembers));
  const auto round = reads_.BeginRound();
  reads_.Ask(r2);
  EXPECT_FALSE(reads_.WantsRound(kMembers));
  reads_.OnAck(n1, round);
  reads_.OnAck(n2, round);
  EXPECT_TRUE(reads_.WantsRound(kMembers));
}

TEST_F(ReadRoundsTest, RefusesMoreThanItsBound) {
  options_.reads_max = 1;
  detail::ReadRounds one(options_);
  EXPECT_EQ(one.Ask(r1), std::nullopt);
  EXPECT_EQ(one.Ask(r2), Refusal::kOverloaded);
}

TEST_F(ReadRoundsTest, GivesUpAllThatWaitWhenLeadershipEnds) {
  reads_.Ask(r1);
  const auto round = reads_.BeginRound();
  reads_.Ask(r2);
  EXPECT_EQ(reads_.TakeAll(), (Asked{r1, r2}));
  EXPECT_FALSE(reads_.WantsRound(kMembers));
  reads_.OnAck(n1, round);
  reads_.OnAck(n2, round);
  EXPECT_EQ(reads_.TakeConfirmed(kMembers, kMayServe), Asked{});
}

TEST_F(ReadRoundsTest, AsksAgainWithinItsBoundAfterGivingUp) {
  options_.reads_max = 1;
  detail::ReadRounds one(options_);
  one.Ask(r1);
  one.TakeAll();
  EXPECT_EQ(one.Ask(r2), std::nullopt);
}

TEST_F(ReadRoundsTest, AnsweredReadsMakeRoom) {
  options_.reads_max = 1;
  detail::ReadRounds one(options_);
  one.Ask(r1);
  const auto round = one.BeginRound();
  one.OnAck(n1, round);
  one.OnAck(n2, round);
  EXPECT_EQ(one.TakeConfirmed(kMembers, kMayServe), Asked{r1});
  EXPECT_EQ(one.Ask(r2), std::nullopt);
}

TEST_F(ReadRoundsTest, WantsNoRoundWhileOneIsOutThoughAnEarlierOneIsConfirmed) {
  reads_.Ask(r1);
  const auto first = reads_.BeginRound();
  reads_.OnAck(n1, first);
  reads_.OnAck(n2, first);
  reads_.TakeConfirmed(kMembers, !kMayServe);
  reads_.Ask(r2);
  EXPECT_TRUE(reads_.WantsRound(kMembers));
  reads_.BeginRound();
  reads_.Ask(r1);
  EXPECT_FALSE(reads_.WantsRound(kMembers));
}

}  // namespace
}  // namespace paxos::read_rounds_test
