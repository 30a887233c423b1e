// How old a node says that its state is, and when it asks a read of its own.
#include "paxos/session/state_age.h"

#include <gtest/gtest.h>

namespace paxos::session_state_age_test {
namespace {

using namespace std::chrono_literals;

constexpr Instant kStart{1000s};
constexpr ReadId kCheck{7};

class StateAgeTest : public testing::Test {
 protected:
  StateAge age{1s, ClockDrift{}};
};

TEST_F(StateAgeTest, R2_IsUnknownUntilAReadHasCompleted) {
  age.OnCheckAsked(kStart, kCheck);
  age.OnOutcome(ReadReady{kCheck.next(), Slot(1)});
  EXPECT_EQ(age.At(kStart + 1s), std::nullopt);
  age.OnOutcome(ReadRefused{kCheck, Refusal::kNotLeader, {}});
  EXPECT_EQ(age.At(kStart + 1s), std::nullopt);
}

TEST_F(StateAgeTest, R2_CountsFromTheQuestionAndAllowsForASlowClock) {
  age.OnCheckAsked(kStart, kCheck);
  age.OnOutcome(ReadReady{kCheck, Slot(1)});
  EXPECT_EQ(age.At(kStart + 99s), 100s + 1ms);
}

TEST_F(StateAgeTest, AnOlderQuestionThatCompletesLaterChangesNothing) {
  age.OnConfirmed(kStart + 5s);
  age.OnConfirmed(kStart);
  EXPECT_EQ(age.At(kStart + 5s + 99ms), 101ms);
}

TEST_F(StateAgeTest, TheReadsOfClientsSaveTheCheck) {
  EXPECT_TRUE(age.IsCheckDue(kStart));
  age.OnConfirmed(kStart);
  EXPECT_FALSE(age.IsCheckDue(kStart + 999ms));
  EXPECT_TRUE(age.IsCheckDue(kStart + 1s));
}

TEST_F(StateAgeTest, OneCheckIsUnderWayAtATimeAndARefusedOneIsNotRepeatedAtOnce) {
  age.OnCheckAsked(kStart, kCheck);
  EXPECT_FALSE(age.IsCheckDue(kStart + 1h));
  age.OnOutcome(ReadRefused{kCheck, Refusal::kNotLeader, {}});
  EXPECT_FALSE(age.IsCheckDue(kStart + 249ms));
  EXPECT_TRUE(age.IsCheckDue(kStart + 250ms));
}

TEST_F(StateAgeTest, TheReadOfAClientSavesTheRepetitionOfARefusedCheck) {
  age.OnCheckAsked(kStart, kCheck);
  age.OnConfirmed(kStart + 10ms);
  age.OnOutcome(ReadRefused{kCheck, Refusal::kNotLeader, {}});
  EXPECT_FALSE(age.IsCheckDue(kStart + 1009ms));
  EXPECT_TRUE(age.IsCheckDue(kStart + 1010ms));
}

TEST_F(StateAgeTest, WithoutAnIntervalNoCheckIsDue) {
  EXPECT_FALSE(StateAge(std::nullopt, ClockDrift{}).IsCheckDue(kStart + 1h));
}

}  // namespace
}  // namespace paxos::session_state_age_test
