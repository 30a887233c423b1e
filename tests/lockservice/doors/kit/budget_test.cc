#include "lockservice/doors/kit/budget.h"

#include <gtest/gtest.h>

namespace lockservice::doors::budget_test {

class BudgetTest : public testing::Test {
 protected:
  std::vector<std::string> lines_;
  const Budget::Warn warn_ = [this](const std::string& line) { lines_.push_back(line); };
  Budget budget_{"room", warn_, 80};
};

TEST_F(BudgetTest, AUserWhoTakesAllLeavesOthersTheReserve) {
  const Budget::Share greedy(budget_, "ann", 80);
  EXPECT_FALSE(Budget::Share(budget_, "ann").HasRoomFor(1));
  const Budget::Share modest(budget_, "bob", 9);
  EXPECT_TRUE(modest.HasRoomFor(1));
  EXPECT_FALSE(modest.HasRoomFor(2));
  const Budget::Share third(budget_, "cy", 10);
  EXPECT_FALSE(Budget::Share(budget_, "di").HasRoomFor(2));
}

TEST_F(BudgetTest, AShareGivesBackWhatItHeld) {
  Budget::Share share(budget_, "ann", 50);
  const Budget::Share other(budget_, "ann", 5);
  share.Resize(30);
  EXPECT_EQ(other.of_payer(), 35U);
  share = {budget_, "bob", 1};
  EXPECT_EQ(other.of_payer(), 5U);
  EXPECT_EQ(budget_.used(), 6U);
}

TEST_F(BudgetTest, RefusalsAreCountedAndTheLogNamesBothUsers) {
  const Budget::Share greedy(budget_, "zoe", 80);
  const Budget::Share refused(budget_, PayerOf({.remote = "10.0.0.9:40312"}), 1);
  for (int i = 0; i < 3; ++i) refused.CountRefusal();
  EXPECT_EQ(budget_.refusals(), 3U);
  EXPECT_EQ(lines_, std::vector<std::string>{
                        "the budget room has no room for 10.0.0.9; zoe holds the most"});
}

}  // namespace lockservice::doors::budget_test
