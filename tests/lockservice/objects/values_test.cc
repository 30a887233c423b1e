// Values, transactions, and the events that watches read.
#include "tests/lockservice/objects/objects_fixture.h"

namespace lockservice::objects_values_test {
namespace {

class ValuesTest : public ObjectsFixture {
 protected:
  ValuesTest() : ObjectsFixture({.values_max = 3, .events_max = 4}) {}
};

TEST_F(ValuesTest, S27_AVersionNeverComesBack) {
  EXPECT_EQ(Write(a, PutValue{"v", "A"}, {VersionIs{"v"}}), "committed");
  const Version read = ValueOf("v").version;
  Write(b, DeleteValue{"v"});
  Write(b, PutValue{"v", "A"});
  EXPECT_EQ(Write(a, PutValue{"v", "late"}, {VersionIs{"v", read}}), "version differs");
  EXPECT_EQ(std::get<Denied>(reply).version, ValueOf("v").version);
}

TEST_F(ValuesTest, S27_AValueEndsWithTheSessionOfItsLastPut) {
  for (const char* name : {"v", "w"}) Write(a, PutValue{name, "1", true});
  Write(b, AddToValue{"v"});
  Write(b, PutValue{"w", "2"});
  log.Close(a);
  EXPECT_EQ(ValueOf("v").version, Version{});
  EXPECT_EQ(ValueOf("w").bytes, "2");
}

TEST_F(ValuesTest, S29_AnAddCountsAndRefusesToOverflow) {
  Write(a, AddToValue{"n", -2});
  Write(a, AddToValue{"n", 5});
  EXPECT_EQ(std::get<Committed>(reply).sums.at(0), 3);
  EXPECT_EQ(Write(a, AddToValue{"n", INT64_MAX}), "not a number");
}

TEST_F(ValuesTest, S29_IfOnePartFailsNothingChanges) {
  Wait(a, {X("x")});
  Wait(b, {X("y")});
  const Transact transact{
      kOwner, {}, {PutValue{"v", "1"}}, Take{{X("y")}, kOwner}, {Give{{X("x")}, kOwner, Token(1)}}};
  EXPECT_EQ(Do(a, transact), "busy");
  EXPECT_EQ(std::get<Denied>(reply).name, "y");
  EXPECT_EQ(ValueOf("v").version, Version{});
  EXPECT_EQ(log.HolderOf("x"), a);
  EXPECT_EQ(Do(a, Transact{.writes = {PutValue{"v"}, DeleteValue{"v"}}}), "bad operation");
}

TEST_F(ValuesTest, S29_AnExclusiveLockProtectsTheValueOfItsName) {
  Wait(a, {X("v")});
  EXPECT_EQ(Write(b, PutValue{"v", "b"}), "locked against writes");
  EXPECT_EQ(Write(a, PutValue{"v", "a"}), "committed");
  EXPECT_EQ(Write(b, PutValue{"v", "b"}, {HeldWith{"v", Token(1)}}), "committed");
  log.Close(a);
  EXPECT_EQ(Write(b, PutValue{"v", "b"}, {HeldWith{"v", Token(1)}}), "not the holder");
}

TEST_F(ValuesTest, S29_AFullStoreTakesWhatMakesRoomForItself) {
  for (const char* name : {"u", "v", "w"}) Write(a, PutValue{name});
  EXPECT_EQ(Write(a, PutValue{"x"}), "too many values");
  EXPECT_EQ(Do(a, Transact{.writes = {PutValue{"x"}, DeleteValue{"v"}}}), "committed");
}

TEST_F(ValuesTest, S30_ACommitWritesAndReleasesBeforeTheQueueIsServed) {
  Wait(a, {X("v")});
  Wait(b, {S("v")});
  Do(a, Transact{kOwner, {}, {PutValue{"v", "1"}}, {}, {Give{{X("v")}, kOwner, Token(1)}}});
  EXPECT_EQ(Late(), "b: token 2");
  EXPECT_EQ(History("v"), "granted put released granted ");
}

TEST_F(ValuesTest, S13_PagesGoOnWithinACommand) {
  Do(a, Transact{.writes = {PutValue{"p/1"}, PutValue{"q"}, PutValue{"p/2"}}});
  const auto first = log.Ask<EventPage>(ReadEvents{.name = "p/", .is_prefix = true, .limit = 1});
  const auto second = log.Ask<EventPage>(ReadEvents{"p/", true, first.through});
  EXPECT_TRUE(first.more && !second.more && second.events.size() == 1);
  EXPECT_EQ(first.events.at(0).name + second.events.at(0).name, "p/1p/2");
}

TEST_F(ValuesTest, S13_WhoMissedAnEventIsToldSo) {
  Write(a, PutValue{"v"});
  const ReadEvents read{"v", false, EndOf(ValueOf("v").version)};
  for (int i = 0; i < 4; ++i) Write(a, PutValue{"v"});
  EXPECT_FALSE(log.Ask<EventPage>(read).compacted);
  Write(a, PutValue{"v"});
  EXPECT_TRUE(log.Ask<EventPage>(read).compacted);
}

}  // namespace
}  // namespace lockservice::objects_values_test
