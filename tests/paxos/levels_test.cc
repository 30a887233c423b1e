#include "paxos/levels.h"

#include <gtest/gtest.h>

#include "tests/paxos/values.h"

namespace paxos::levels_test {
namespace {

using namespace values;

TEST(LevelsTest, AreComparedOneByOne) {
  EXPECT_TRUE((Levels{2, 1}.Cover({1, 1})));
  EXPECT_FALSE((Levels{2, 1}.Cover({1, 2})));
  EXPECT_EQ(Lower({2, 1}, {1, 3}), (Levels{1, 1}));
  EXPECT_EQ(Higher({2, 1}, {1, 3}), (Levels{2, 3}));
  EXPECT_EQ(ShortText(Levels{2, 3}), "2.3");
}

TEST(LevelsTest, ARaiseIsAnEntryOfItsOwn) {
  const Command raise = RaiseCommand({2, 3});
  EXPECT_EQ(RaiseOf(*E(B(1, 1), {raise})), (Levels{2, 3}));
  EXPECT_FALSE(RaiseOf(*E(B(1, 1), {raise, "x"})));
  EXPECT_FALSE(RaiseOf(*E(B(1, 1), {raise + "x"})));
  EXPECT_FALSE(RaiseOf(*E(B(1, 1), {"x"})));
  EXPECT_FALSE(RaiseOf(*NoOp(B(1, 1))));
}

}  // namespace
}  // namespace paxos::levels_test
