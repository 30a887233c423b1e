// What keeps the table within its bounds, with a table of eight holds.
#include "tests/lockservice/objects/objects_fixture.h"

namespace lockservice::objects_bounds_test {
namespace {

using namespace std::chrono_literals;

class BoundsTest : public ObjectsFixture {
 protected:
  BoundsTest() : ObjectsFixture({.locks_max = 8}) {}

  [[nodiscard]] bool WasFull() const { return reply == OperationReply(LockError::kTooManyLocks); }
  void LeaveMinHolds(int count) {
    for (int id = 0; id < count; ++id) Wait(a, {X(std::to_string(id))}, {.min_hold = 1h});
    log.Close(a);
  }
};

TEST_F(BoundsTest, WhatOutlivesItsSessionLeavesRoomForOtherLocks) {
  LeaveMinHolds(6);
  Wait(b, {X("x")}, {.min_hold = 1h});
  EXPECT_TRUE(WasFull());
  EXPECT_EQ(Wait(b, {X("x")}), "token 7");
}

TEST_F(BoundsTest, LocksThatAMinHoldKeepsCanBeListed) {
  LeaveMinHolds(2);
  EXPECT_TRUE(log.Ask<LockModes>(ListModes{}).locks.empty());
  EXPECT_EQ(log.Ask<LockModes>(ListModes{.all = true}).locks.size(), 2U);
  EXPECT_GT(log.locks().SearchCostOf(ListLocks{}), 0U);
}

TEST_F(BoundsTest, WaitersCountWithTheHoldsThatTheyWillAdd) {
  Wait(a, {X("1")});
  EXPECT_EQ(Wait(b, {S("1"), S("2"), S("3"), S("4")}), "waits");
  Wait(c, {S("1"), S("2"), S("3"), S("4")});
  EXPECT_TRUE(WasFull());
}

TEST_F(BoundsTest, AFullTableAllowsAReentryButNoWeakerHold) {
  for (int id = 1; id <= 8; ++id) Wait(a, {X(std::to_string(id))});
  EXPECT_EQ(Wait(a, {X("1")}), "token 1");
  Wait(a, {S("1")});
  EXPECT_TRUE(WasFull());
}

}  // namespace
}  // namespace lockservice::objects_bounds_test
