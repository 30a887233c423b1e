// Modes, permits, several names, hierarchy and deadlocks.
#include "tests/lockservice/objects/objects_fixture.h"

namespace lockservice::objects_grant_rule_test {
namespace {

using GrantRuleTest = ObjectsFixture;
using Places = std::vector<std::uint32_t>;

TEST_F(GrantRuleTest, S11_ModesGoTogetherAsInGraysTable) {
  std::string table;
  for (std::size_t pair = 0; pair < 25; ++pair) {
    const std::string name = std::to_string(pair);
    Try(a, {{name, kModes[pair / 5]}});
    table += pair % 5 == 0 ? " " : "";
    table += Try(b, {{name, kModes[pair % 5]}}) == "busy" ? '-' : 'y';
  }
  EXPECT_EQ(table, " yyyy- yy--- y-y-- y---- -----");
}

TEST_F(GrantRuleTest, S11_NoReaderPassesAWriterAndItsCancelLetsThemIn) {
  Wait(a, {S("x")});
  EXPECT_EQ(Wait(b, {X("x")}), "waits");
  EXPECT_EQ(Try(c, {S("x")}), "busy");
  Wait(c, {S("x")});
  Wait(d, {S("x")});
  log.Cancel(b, 1);
  EXPECT_EQ(Late(), "b: cancelled, c: token 2, d: token 3");
}

TEST_F(GrantRuleTest, S11_AnUpgraderGoesFirstAndASecondOneIsRefused) {
  Wait(a, {S("x")});
  Wait(b, {S("x")});
  Wait(c, {X("x")});
  EXPECT_EQ(Wait(a, {X("x")}), "waits");
  EXPECT_EQ(Wait(b, {X("x")}), "upgrade conflict");
  Free(b, {S("x")}, 2);
  EXPECT_EQ(Late(), "a: token 3");
}

TEST_F(GrantRuleTest, S11_ADowngradeLetsReadersInAndNoWriter) {
  Wait(a, {X("x")});
  Wait(b, {S("x")});
  Wait(c, {X("x")});
  EXPECT_EQ(Wait(a, {S("x")}), "token 1");
  Free(a, {X("x")}, 1);
  EXPECT_EQ(Late(), "b: token 2");
  Free(b, {S("x")}, 2);
  EXPECT_EQ(Late(), "");
}

TEST_F(GrantRuleTest, S11_OneCommandServes2000AndATickTheRest) {
  Wait(a, {X("x")});
  for (int i = 0; i < 2001; ++i) Wait(log.Open(), {S("x")});
  Free(a, {X("x")}, 1);
  EXPECT_EQ(log.Waiting("x"), 1U);
  EXPECT_TRUE(log.locks().NextTickDue() == log.log_time());
  log.Tick();
  EXPECT_EQ(log.Waiting("x"), 0U);
}

TEST_F(GrantRuleTest, S04_EveryHoldersTokenIsValidAndOthersUpToTheNewestAreStale) {
  for (const auto session : {a, b, c}) Wait(session, {S("x")});
  Free(c, {S("x")}, 3);
  Wait(d, {X("y")});
  EXPECT_EQ(log.Check("x", 1) + " " + log.Check("x", 2), "valid valid");
  EXPECT_EQ(log.Check("x", 3) + " " + log.Check("x", 4), "stale unknown");
}

TEST_F(GrantRuleTest, S11_PermitsNameTheirPlacesAndKeepTheOrder) {
  Wait(a, {Permits(2, 3)});
  EXPECT_EQ(Wait(b, {Permits(2, 3)}), "waits");
  EXPECT_EQ(Wait(c, {Permits(1, 3)}), "waits");
  log.Close(a);
  EXPECT_EQ(Late(), "b: token 2, c: token 3");
  EXPECT_EQ(std::get<Taken>(reply).places.at("pool"), Places{2});
}

TEST_F(GrantRuleTest, S11_PermitsHaveOneLimitAndAnOwnerOneNumberOfThem) {
  Wait(a, {Permits(1, 3)});
  EXPECT_EQ(Wait(b, {Permits(1, 4)}), "limit differs");
  EXPECT_EQ(std::get<Denied>(reply).limit, 3U);
  EXPECT_EQ(Wait(a, {Permits(1, 3)}), "token 1");
  EXPECT_EQ(Wait(a, {Permits(2, 3)}), "held otherwise");
  log.Close(a);
  EXPECT_EQ(Wait(b, {Permits(1, 4)}), "token 2");
}

TEST_F(GrantRuleTest, S22_SeveralNamesInAnyOrderGetOneAnswerAndOneToken) {
  Wait(a, {X("y")});
  EXPECT_EQ(Wait(b, {X("x"), X("y")}), "waits");
  EXPECT_EQ(Wait(c, {X("y"), X("x")}), "waits");
  Free(a, {X("y")}, 1);
  EXPECT_EQ(Late(), "b: token 2");
  EXPECT_EQ(log.Check("x", 2) + " " + log.Check("y", 2), "valid valid");
  log.Close(b);
  EXPECT_EQ(Late(), "c: token 3");
}

TEST_F(GrantRuleTest, S22_ATryOrACancelledWaitKeepsNothing) {
  Wait(a, {X("y")});
  EXPECT_EQ(Try(b, {X("x"), X("y")}), "busy");
  Wait(b, {X("x"), X("y")});
  EXPECT_EQ(Try(c, {X("x")}), "busy");
  log.Cancel(b, 2);
  EXPECT_EQ(Try(c, {X("x")}), "token 2");
}

TEST_F(GrantRuleTest, S28_ATableExcludesItsRowsAndNoSibling) {
  Wait(a, {InTree(X("db/t"))});
  EXPECT_EQ(Try(b, {InTree(S("db/t/row"))}), "busy");
  EXPECT_EQ(Try(b, {InTree(X("db/u/row"))}), "token 2");
  EXPECT_EQ(Try(c, {X("db/t/row")}), "token 3");
  EXPECT_EQ(Try(d, {S("db")}), "busy");
}

TEST_F(GrantRuleTest, S28_TwoRowsOfOneOwnerKeepTheirTableUntilBothAreGivenBack) {
  Wait(a, {InTree(X("t/1"))});
  Wait(b, {X("t")});
  EXPECT_EQ(Wait(a, {InTree(X("t/2"))}), "token 2");
  Free(a, {InTree(X("t/1"))}, 1);
  EXPECT_EQ(Late(), "");
  Free(a, {InTree(X("t/2"))}, 2);
  EXPECT_EQ(Late(), "b: token 3");
}

TEST_F(GrantRuleTest, S21_WhoClosesACycleIsToldAllOfIt) {
  Wait(a, {X("x")});
  Wait(b, {X("y")});
  Wait(c, {X("z")});
  Wait(a, {X("y")});
  Wait(b, {X("z")});
  EXPECT_EQ(Wait(c, {S("x")}), "deadlock");
  const std::vector<CycleLink> cycle{{c, kOwner, "x"}, {a, kOwner, "y"}, {b, kOwner, "z"}};
  EXPECT_TRUE(std::get<Denied>(reply).cycle == cycle);
  EXPECT_EQ(log.Waiting("x"), 0U);
}

TEST_F(GrantRuleTest, S21_ACycleMayLeadThroughACompatibleWaiter) {
  Wait(a, {{"x", Mode::kIntentExclusive}});
  Wait(b, {S("x")});
  Wait(c, {X("y")});
  Wait(a, {X("y")});
  EXPECT_EQ(Wait(c, {{"x", Mode::kIntentShared}}), "deadlock");
}

TEST_F(GrantRuleTest, S21_TheFirstWaiterOfAModeStandsForTheOthers) {
  Wait(a, {{"x", Mode::kIntentExclusive}});
  Wait(b, {S("x")});
  for (int reader = 0; reader < 6000; ++reader) Wait(log.Open(), {S("x")});
  Wait(c, {X("y")});
  Wait(a, {X("y")});
  EXPECT_EQ(Wait(c, {{"x", Mode::kIntentShared}}), "deadlock");
  const std::vector<CycleLink> cycle{{c, kOwner, "x"}, {b, kOwner, "x"}, {a, kOwner, "y"}};
  EXPECT_TRUE(std::get<Denied>(reply).cycle == cycle);
}

TEST_F(GrantRuleTest, S21_LongSearchesAreSpreadOverSeveralCommands) {
  for (int reader = 0; reader < 5000; ++reader) Wait(log.Open(), {S("y")});
  Wait(b, {X("x")});
  for (int writer = 0; writer < 100; ++writer) Wait(log.Open(), {S("x"), X("y")});
  log.Close(b);
  EXPECT_EQ(log.Waiting("y"), 16U);
  log.Tick();
  EXPECT_EQ(log.Waiting("y"), 32U);
}

TEST_F(GrantRuleTest, S21_AWaitForPermitsIsNoDeadlock) {
  Wait(a, {Permits(1, 2)});
  Wait(b, {Permits(1, 2)});
  Wait(c, {X("x")});
  Wait(a, {X("x")});
  EXPECT_EQ(Wait(c, {Permits(1, 2)}), "waits");
}

TEST_F(GrantRuleTest, S31_AnAcquireWaitsForAllPermitsAndSeesTheOldestHolder) {
  Wait(a, {Permits(1, 3)});
  Wait(b, {Permits(1, 3)});
  EXPECT_TRUE(log.Try(c, "pool").starts_with("Busy{"));
  EXPECT_EQ(log.HolderOf("pool"), a);
  log.Take(c, "pool");
  log.Close(a);
  log.Close(b);
  EXPECT_EQ(Late(), "c: Granted{token=3 count=1}");
}

TEST_F(GrantRuleTest, S31_AnAcquireIsNeverRefusedAsADeadlock) {
  log.Take(a, "x");
  log.Take(b, "y");
  log.Take(a, "y");
  EXPECT_EQ(log.Take(b, "x"), "");
  EXPECT_EQ(log.Ask<LockDetail>(DescribeLock{"x"}).cycle.size(), 2U);
}

TEST_F(GrantRuleTest, U1_BelowItsLevelATakeIsWhatOldServersMakeOfIt) {
  LockLog old;
  EXPECT_EQ(LockLog::TextOf(old.Call(old.Open(), Take{{S("x")}})), "bad operation");
}

TEST_F(GrantRuleTest, S25_WhatMakesNoSenseIsRefused) {
  for (const Claim& claim : {X(""), Permits(0, 1), Permits(2, 1), Permits(1, kPlacesMax + 1),
                             InTree(X(std::string(70, '/')))})
    EXPECT_EQ(Wait(a, {claim}), "bad operation");
  EXPECT_EQ(Wait(a, {}), "bad operation");
  EXPECT_EQ(Wait(a, {Permits(1, 2), X("pool")}), "bad operation");
  EXPECT_EQ(Wait(a, {X("x")}, {.lock_delay = std::chrono::seconds{61}}), "bad operation");
}

TEST_F(GrantRuleTest, S31_AnAcquireIsServedByTheCommandThatFreesItsLock) {
  Wait(a, {X("x"), X("y")});
  for (int i = 0; i < 2001; ++i) Wait(log.Open(), {S("x")});
  log.Take(b, "y");
  log.Close(a);
  EXPECT_EQ(log.Waiting("x"), 1U);
  EXPECT_EQ(log.HolderOf("y"), b);
}

TEST_F(GrantRuleTest, AListSaysHowEachLockIsHeld) {
  Wait(a, {Permits(2, 5), S("x")});
  Wait(b, {InTree(S("x/1"))});
  const std::vector<Occupancy> expected{
      {Mode::kPermits, 1, 2, 5}, {Mode::kShared, 2}, {Mode::kShared, 1}};
  EXPECT_TRUE(log.Ask<LockModes>(ListModes{}).occupancies == expected);
}

}  // namespace
}  // namespace lockservice::objects_grant_rule_test
