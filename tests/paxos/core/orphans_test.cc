#include "paxos/core/orphans.h"

#include <gtest/gtest.h>

#include <optional>
#include <vector>

#include "tests/paxos/values.h"

namespace paxos::orphans_test {
namespace {

using namespace values;

const Instant kStart = At(1h);
const Instant kGiveUp = kStart + 1s;
const Orphans::Proposed kFirst{B(1, 1), {P(1), P(2)}};
const Orphans::Proposed kSecond{B(3, 1), {P(3)}};
using Ids = std::vector<ProposalId>;

TEST(OrphansTest, ADeliveredSlotIsTakenOnce) {
  Orphans orphans;
  orphans.Add(S(4), kFirst, kGiveUp);
  orphans.Add(S(5), kSecond, kGiveUp);
  EXPECT_EQ(orphans.Take(S(3)), std::nullopt);
  EXPECT_EQ(orphans.Take(S(4)), kFirst);
  EXPECT_EQ(orphans.Take(S(4)), std::nullopt);
  EXPECT_EQ(orphans.Take(S(5)), kSecond);
}

TEST(OrphansTest, ALaterLeadershipTakesTheSlotOver) {
  Orphans orphans;
  EXPECT_EQ(orphans.Add(S(4), kFirst, kGiveUp), Ids{});
  EXPECT_EQ(orphans.Add(S(4), kSecond, kGiveUp + 1s), kFirst.callers);
  EXPECT_EQ(orphans.GiveUp(kGiveUp), Ids{});
  EXPECT_EQ(orphans.Take(S(4)), kSecond);
}

TEST(OrphansTest, EachIsGivenUpInItsTime) {
  Orphans orphans;
  EXPECT_EQ(orphans.next_give_up(), kNever);
  orphans.Add(S(4), kSecond, kGiveUp + 1ms);
  orphans.Add(S(5), kFirst, kGiveUp);
  EXPECT_EQ(orphans.next_give_up(), kGiveUp);
  EXPECT_EQ(orphans.GiveUp(kGiveUp - 1ns), Ids{});
  EXPECT_EQ(orphans.GiveUp(kGiveUp), kFirst.callers);
  EXPECT_EQ(orphans.Take(S(5)), std::nullopt) << "its callers have been told";
  EXPECT_EQ(orphans.next_give_up(), kGiveUp + 1ms);
  EXPECT_EQ(orphans.GiveUp(kGiveUp + 1ms), kSecond.callers);
  EXPECT_EQ(orphans, Orphans{});
}

}  // namespace
}  // namespace paxos::orphans_test
