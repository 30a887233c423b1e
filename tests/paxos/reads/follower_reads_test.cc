#include "paxos/reads/follower_reads.h"

#include <gtest/gtest.h>

#include <vector>

#include "tests/paxos/values.h"

namespace paxos::follower_reads_test {
namespace {

using namespace values;

constexpr ReadId r1{1};
constexpr ReadId r2{2};
constexpr ReadId r3{3};
const Instant kStart = At(1h);
const Instant kGiveUp = kStart + 1s;
using Ready = std::vector<ReadReady>;
using Ids = std::vector<ReadId>;

class FollowerReadsTest : public testing::Test {
 protected:
  ReplicaOptions options_ = NodeOf(n1);
  FollowerReads reads_{options_};
};

TEST_F(FollowerReadsTest, AReadIsReadyOnceItsSlotIsDelivered) {
  reads_.Ask(r1, kGiveUp);
  EXPECT_EQ(reads_.TakeReady(S(9)), Ready{}) << "the leader has not named a slot";
  EXPECT_TRUE(reads_.OnAnswer(r1, S(5)));
  EXPECT_EQ(reads_.TakeReady(S(4)), Ready{});
  EXPECT_EQ(reads_.TakeReady(S(5)), (Ready{{r1, S(5)}}));
  EXPECT_EQ(reads_.TakeReady(S(5)), Ready{});
}

TEST_F(FollowerReadsTest, ReadsAreReadyInTheOrderOfTheirSlots) {
  for (const ReadId id : {r1, r2, r3}) reads_.Ask(id, kGiveUp);
  reads_.OnAnswer(r1, S(3));
  reads_.OnAnswer(r2, S(1));
  reads_.OnAnswer(r3, S(2));
  EXPECT_EQ(reads_.TakeReady(S(3)), (Ready{{r2, S(1)}, {r3, S(2)}, {r1, S(3)}}));
}

TEST_F(FollowerReadsTest, TheFirstAnswerStands) {
  EXPECT_FALSE(reads_.OnAnswer(r1, S(1))) << "nobody asked";
  reads_.Ask(r1, kGiveUp);
  EXPECT_TRUE(reads_.OnAnswer(r1, S(2)));
  EXPECT_FALSE(reads_.OnAnswer(r1, S(1)));
  EXPECT_EQ(reads_.TakeReady(S(1)), Ready{});
}

TEST_F(FollowerReadsTest, WhatIsForgottenIsNeverReady) {
  for (const ReadId id : {r1, r2}) reads_.Ask(id, kGiveUp);
  reads_.OnAnswer(r1, S(1));
  for (const ReadId id : {r1, r2}) EXPECT_TRUE(reads_.Forget(id));
  EXPECT_FALSE(reads_.Forget(r1));
  EXPECT_FALSE(reads_.OnAnswer(r2, S(1)));
  EXPECT_EQ(reads_.TakeReady(S(1)), Ready{});
}

TEST_F(FollowerReadsTest, EachIsGivenUpInItsTime) {
  EXPECT_EQ(reads_.next_give_up(), kNever);
  reads_.Ask(r2, kGiveUp);
  reads_.Ask(r1, kGiveUp + 1ms);
  reads_.OnAnswer(r2, S(1));
  EXPECT_EQ(reads_.next_give_up(), kGiveUp);
  EXPECT_EQ(reads_.GiveUp(kGiveUp - 1ns), Ids{});
  EXPECT_EQ(reads_.GiveUp(kGiveUp), Ids{r2});
  EXPECT_EQ(reads_.TakeReady(S(1)), Ready{}) << "its caller has been told";
  EXPECT_EQ(reads_.next_give_up(), kGiveUp + 1ms);
  EXPECT_EQ(reads_.GiveUp(kGiveUp + 1ms), Ids{r1});
  EXPECT_EQ(reads_.next_give_up(), kNever);
}

TEST_F(FollowerReadsTest, RefusesMoreThanItsBoundUntilOneIsDone) {
  options_.reads_max = 1;
  FollowerReads one(options_);
  EXPECT_EQ(one.Ask(r1, kGiveUp), std::nullopt);
  EXPECT_EQ(one.Ask(r2, kGiveUp), Refusal::kOverloaded);
  one.OnAnswer(r1, S(1));
  one.TakeReady(S(1));
  EXPECT_EQ(one.Ask(r2, kGiveUp), std::nullopt);
}

TEST_F(FollowerReadsTest, AnIdThatIsUsedAgainIsOneReadAndWaitsForANewAnswer) {
  reads_.Ask(r1, kGiveUp);
  reads_.OnAnswer(r1, S(1));
  reads_.Ask(r1, kGiveUp);
  EXPECT_EQ(reads_.TakeReady(S(1)), Ready{});
  reads_.OnAnswer(r1, S(2));
  EXPECT_EQ(reads_.TakeReady(S(2)), (Ready{{r1, S(2)}}));
}

}  // namespace
}  // namespace paxos::follower_reads_test
