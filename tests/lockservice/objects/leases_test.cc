// What objects/lease.h says, sentence by sentence. leases_saved_test.cc has snapshots and backups.
#include "tests/lockservice/objects/leases_fixture.h"

namespace lockservice::objects_leases_test {
namespace {

using namespace std::chrono_literals;

class LeasesTest : public LeasesFixture {};

// ---- life and end ---------------------------------------------------------------------------

TEST_F(LeasesTest, S32_ALeaseHoldsUnderTheIndexOfItsCommand) {
  const LeaseId lease = Open(1s, Trying({X("x")}));
  EXPECT_TRUE(leased() == (Leased{lease, 1s, Taken{{Token(1), 1}}}));
  EXPECT_EQ(log.HolderOf("x"), lease);
  EXPECT_EQ(log.Ask<EventPage>(ReadEvents{"x"}).events.at(0).session, lease);
}

TEST_F(LeasesTest, S32_ItEndsAtATickAfterItsTtlAndTheDrift) {
  const LeaseId lease = Open(1s, Trying({X("x")}));
  Wait(c, {X("x")});
  EXPECT_EQ(log.locks().NextTickDue(), log.log_time() + 1010ms);
  EXPECT_EQ(TickAfter(1010ms - 1ns), "");
  EXPECT_EQ(TickAfter(1ns), "c: token 2");
  EXPECT_EQ(History("x"), "granted expired granted ");
  EXPECT_EQ(Act(RenewLease{lease}), "not held");
}

TEST_F(LeasesTest, S32_ItOutlivesTheSessionThatOpenedIt) {
  const LeaseId lease = Open(1s, Trying({X("x")}));
  log.Close(b);
  log.Pass(600ms);
  EXPECT_EQ(Act(c, RenewLease{lease}), "leased");
  EXPECT_EQ(Left(lease), 1010);
  EXPECT_EQ(log.HolderOf("x"), lease);
}

TEST_F(LeasesTest, S32_AnEndlessOneHasNoDeadline) {
  const LeaseId lease = Open(kEndless, Trying({X("x")}));
  Act(RenewLease{lease});
  EXPECT_EQ(leased().ttl, kEndless);
  TickAfter(2 * kLeaseTtlMax);
  EXPECT_EQ(log.HolderOf("x"), lease);
}

TEST_F(LeasesTest, S32_OnlyAnEqualTenantActsOnIt) {
  const LeaseId lease = Open(1s);
  Act(TakeInLease{lease, Trying({X("x")})});
  for (const Tenant& other : {Tenant{Door::kHttp, "user"}, Tenant{Door::kRedis, ""}}) {
    tenant = other;
    EXPECT_EQ(Act(RenewLease{lease}), "not owner");
    EXPECT_EQ(Act(CloseLease{lease}), "not owner");
    EXPECT_EQ(Act(TakeInLease{lease, Trying({X("y")})}), "not owner");
    EXPECT_EQ(Act(KeepHeld{{"x"}, {Token(1)}}), "not held");
    Act(FreeHeld{{"x"}, {Token(1)}});
    EXPECT_EQ(log.HolderOf("x"), lease);
  }
}

TEST_F(LeasesTest, S32_ARenewalLeavesALaterDeadline) {
  const LeaseId lease = Open(1s, Trying({X("x")}));
  Act(KeepHeld{{"x"}, {}, 4s, true});
  Act(RenewLease{lease});
  EXPECT_EQ(leased().ttl, 1s);
  EXPECT_EQ(Left(lease), 5050);
}

TEST_F(LeasesTest, S32_AnExpiryHasTheLockDelayAndACloseHasNot) {
  Open(1s, Taking({X("x")}, {.lock_delay = 5s}));
  const LeaseId closed = Open(1s, Taking({X("y")}, {.lock_delay = 5s}));
  Wait(c, {X("x")});
  Wait(d, {X("y")});
  Act(CloseLease{closed});
  EXPECT_EQ(Late(), "d: token 3");
  EXPECT_EQ(TickAfter(2s), "");
  EXPECT_EQ(TickAfter(5s), "c: token 4");
}

TEST_F(LeasesTest, S32_ABrokenOneIsRenewedNoMoreAndEndsAtItsDeadline) {
  const LeaseId lease = Open(1s);
  Act(TakeInLease{lease, Trying({X("x")})});
  Do(c, Break{"x", "why"});
  EXPECT_TRUE(log.Ask<LeaseView>(DescribeLease{"x"}).is_broken);
  EXPECT_EQ(Act(RenewLease{lease}), "not held");
  EXPECT_EQ(Act(KeepHeld{{"x"}}), "not held");
  EXPECT_EQ(Act(TakeInLease{lease, Trying({X("y")})}), "not held");
  EXPECT_EQ(Wait(c, {X("x")}), "waits");
  EXPECT_EQ(TickAfter(1010ms), "c: token 2");
}

TEST_F(LeasesTest, S32_ABrokenOneCanBeFreedAndClosed) {
  const LeaseId lease = Open(1s);
  Act(TakeInLease{lease, Trying({X("x")})});
  Do(c, Break{"x", "why"});
  Act(FreeHeld{{"x"}});
  EXPECT_EQ(leased().count, 1U);
  EXPECT_EQ(Act(CloseLease{lease}), "leased");
}

TEST_F(LeasesTest, S19_OnlyABreakAtOnceEndsAnEndlessOne) {
  log.RaiseCoreLevel(paxos::kTermsLevel);
  const LeaseId endless = Open(kEndless, Trying({S("x")}));
  Open(1h, Trying({S("x")}));
  EXPECT_TRUE(Do(d, Break{"x", "why"}).starts_with("busy"));
  EXPECT_TRUE(Do(d, Break{"x", "why", Token{1}}).starts_with("busy"));
  EXPECT_EQ(Do(d, Break{"x", "why", Token{2}}), "Released{count=1}");
  EXPECT_TRUE(IsAlive(endless));
  Do(d, Break{.name = "x", .reason = "why", .at_once = true});
  EXPECT_FALSE(IsAlive(endless));
}

TEST_F(LeasesTest, S32_InAnOlderLogABreakOrAMaxHoldEndsAnEndlessOneAtOnce) {
  const LeaseId broken = Open(kEndless, Trying({X("x")}));
  Open(kEndless, Taking({X("y")}, {.max_hold = 1s}));
  Wait(c, {X("x"), X("y")});
  Do(d, Break{"x", "why"});
  EXPECT_FALSE(IsAlive(broken));
  EXPECT_EQ(TickAfter(1s), "c: token 3");
}

// ---- for one grant --------------------------------------------------------------------------

TEST_F(LeasesTest, S32_ARefusedTakeOpensNothing) {
  Try(c, {X("y")});
  EXPECT_EQ(Act(OpenLease{1s, "", Trying({X("x"), X("y")})}), "busy");
  EXPECT_EQ(log.locks().lease_count(), 0U);
  EXPECT_TRUE(log.Ask<LeaseView>(DescribeLease{"x"}).is_free);
}

TEST_F(LeasesTest, S32_ALeaseForOneGrantTakesNoMoreAndEndsWithItsLastHold) {
  const LeaseId lease = Open(1s, Trying({X("x"), X("y")}));
  EXPECT_EQ(Act(TakeInLease{lease, Trying({X("z")})}), "not owner");
  Act(FreeHeld{{"x"}});
  EXPECT_TRUE(IsAlive(lease));
  Act(FreeHeld{{"y"}});
  EXPECT_FALSE(IsAlive(lease));
}

TEST_F(LeasesTest, S32_WhileItsTakeWaitsItHasNoDeadlineAndTakesNoActions) {
  Try(c, {X("x")});
  const LeaseId lease = Open(1s, Taking({X("x")}));
  TickAfter(5s);
  EXPECT_EQ(Left(lease), -1);
  EXPECT_EQ(Act(RenewLease{lease}), "not held");
  EXPECT_EQ(Act(CloseLease{lease}), "not held");
  EXPECT_EQ(Act(TakeInLease{lease, Trying({X("y")})}), "not held");
  Free(c, {X("x")}, 1);
  EXPECT_EQ(Late(), "b: token 2");
  EXPECT_EQ(Left(lease), 1010);
}

TEST_F(LeasesTest, S32_AfterAWaitItsTtlIsShortUntilItIsRenewed) {
  Try(c, {X("x")});
  const LeaseId lease = Open(100s, Taking({X("x")}));
  Free(c, {X("x")}, 1);
  Late();
  EXPECT_EQ(leased().ttl, kTtlAfterWaitMax);
  EXPECT_EQ(Left(lease), 10'100);
  Act(RenewLease{lease});
  EXPECT_EQ(Left(lease), 101'000);
}

TEST_F(LeasesTest, S32_ItEndsWithTheCallThatWaitsForIt) {
  Try(c, {X("x")});
  const LeaseId cancelled = Open(1s, Taking({X("x")}));
  const LeaseId orphan = Open(1s, Taking({X("x")}));
  log.Cancel(b, 1);
  EXPECT_TRUE(!IsAlive(cancelled) && IsAlive(orphan));
  log.Close(b);
  EXPECT_FALSE(IsAlive(orphan));
  EXPECT_EQ(log.Waiting("x"), 0U);
}

// ---- takes in a lease -----------------------------------------------------------------------

TEST_F(LeasesTest, S32_ATakeRenewsNothing) {
  const LeaseId lease = Open(1s);
  log.Pass(500ms);
  EXPECT_EQ(Act(TakeInLease{lease, Taking({X("x")})}), "token 1");
  EXPECT_EQ(leased().ttl, kEndless);
  EXPECT_EQ(Left(lease), 510);
}

TEST_F(LeasesTest, S32_ATryNeverReentersAndAFreeEndsAllEntries) {
  const LeaseId lease = Open(1s);
  Act(TakeInLease{lease, Trying({X("x")})});
  EXPECT_EQ(Act(TakeInLease{lease, Trying({S("x")})}), "busy");
  EXPECT_EQ(Act(TakeInLease{lease, Taking({X("x")})}), "token 1");
  Act(FreeHeld{{"x"}});
  EXPECT_EQ(History("x"), "granted released ");
  EXPECT_TRUE(IsAlive(lease));
}

TEST_F(LeasesTest, S32_AWaitEndsWithItsCallAndTheLeaseGoesOn) {
  Try(c, {X("x")});
  const LeaseId lease = Open(1s);
  Act(TakeInLease{lease, Taking({X("x")})});
  Act(d, TakeInLease{lease, Taking({X("x")})});
  log.Cancel(b, log.seq(b));
  log.Close(d);
  EXPECT_EQ(log.Waiting("x"), 0U);
  EXPECT_TRUE(IsAlive(lease));
}

TEST_F(LeasesTest, S32_AWaitIsToldThatItsLeaseHasEnded) {
  Try(c, {X("x")});
  const LeaseId closed = Open(1s);
  Act(d, TakeInLease{closed, Taking({X("x")})});
  Act(TakeInLease{Open(1s), Taking({X("x")})});
  Act(CloseLease{closed});
  EXPECT_EQ(Late(), "d: not held");
  EXPECT_EQ(TickAfter(2s), "b: not held");
}

TEST_F(LeasesTest, S07_NoLockGoesToALeaseThatEndsInTheSameTick) {
  Open(1s, Trying({X("x")}));
  Act(TakeInLease{Open(1500ms), Taking({X("x")})});
  Wait(c, {X("x")});
  EXPECT_EQ(TickAfter(2s), "b: not held, c: token 2");
}

// ---- keeping and freeing --------------------------------------------------------------------

TEST_F(LeasesTest, S32_EachFieldOfAProofMustFit) {
  const LeaseId lease = Open(1s, Trying({X("x")}));
  for (const Proof& wrong : {Proof{Token(2)}, Proof{.note = "other"}, Proof{.note = ""},
                             Proof{Token(1), "note", lease.next()}}) {
    EXPECT_EQ(Act(KeepHeld{{"x"}, wrong}), "not held");
    Act(FreeHeld{{"x"}, wrong});
    EXPECT_EQ(leased().count, 0U);
  }
  EXPECT_EQ(Act(KeepHeld{{"x"}, {Token(1), "note", lease}}), "leased");
}

TEST_F(LeasesTest, S32_AProofWithoutATokenMeansALeasesHoldInX) {
  Open(1s, Trying({S("shared")}));
  Try(c, {X("native")});
  EXPECT_EQ(Act(KeepHeld{{"shared"}}), "not held");
  EXPECT_EQ(Act(KeepHeld{{"shared"}, {Token(1)}}), "leased");
  EXPECT_EQ(Act(KeepHeld{{"native"}, {Token(2)}}), "not held");
}

TEST_F(LeasesTest, S32_AKeepRenewsAllOfItsLeasesOrNone) {
  const LeaseId first = Open(1s, Trying({X("x")}));
  const LeaseId second = Open(2s, Trying({X("y")}));
  log.Pass(500ms);
  EXPECT_EQ(Act(KeepHeld{{"x", "z"}}), "not held");
  EXPECT_EQ(Left(first), 510);
  Act(KeepHeld{{"y", "x"}});
  EXPECT_TRUE(leased() == (Leased{second, 2s, {}, 2}));
  EXPECT_EQ(Left(first) + Left(second), 1010 + 2020);
}

TEST_F(LeasesTest, S32_ANewTtlReplacesTheOldOneEvenIfThatWasEndless) {
  const LeaseId lease = Open(kEndless, Trying({X("x")}));
  Act(KeepHeld{{"x"}, {}, 5s});
  EXPECT_EQ(Left(lease), 5050);
  Act(KeepHeld{{"x"}, {}, 1s});
  EXPECT_EQ(Left(lease), 1010);
  Act(RenewLease{lease});
  EXPECT_EQ(leased().ttl, 1s);
}

TEST_F(LeasesTest, S32_ADelayedKeepDoesNotUndoALaterOne) {
  const LeaseId lease = Open(kEndless, Trying({X("x")}));
  Act(KeepHeld{{"x"}, {}, 5s, false, paxos::LogTime{}});
  const KeepHeld delayed{{"x"}, {}, 1s, false, log.log_time() + 5050ms};
  Act(KeepHeld{{"x"}, {}, 9s});
  Act(delayed);
  EXPECT_EQ(Left(lease), 9090);
  Act(KeepHeld{{"x"}, {}, 1s, false, log.log_time() + 9090ms});
  EXPECT_EQ(Left(lease), 1010);
}

TEST_F(LeasesTest, S32_WithoutATokenItShortensNoOtherHold) {
  const LeaseId lease = Open(5s, Trying({X("x"), X("y")}));
  Act(KeepHeld{{"x", "x"}, {}, 1s});
  EXPECT_EQ(Left(lease), 5050);
  Act(KeepHeld{{"x"}, {}, 7s});
  EXPECT_EQ(Left(lease), 7070);
  Act(KeepHeld{{"x"}, {Token(1)}, 1s});
  EXPECT_EQ(Left(lease), 1010);
}

TEST_F(LeasesTest, S32_AKeepThatLeavesALeaseEndlessSaysSo) {
  const LeaseId lease = Open(kEndless, Trying({X("x"), X("y")}));
  Act(KeepHeld{{"x"}, {}, 1s});
  EXPECT_EQ(leased().ttl, kEndless);
  EXPECT_EQ(Left(lease), -1);
}

TEST_F(LeasesTest, S32_AKeepAddsToWhatIsLeftUpToTheLongestTtl) {
  const LeaseId lease = Open(1s, Trying({X("x")}));
  Act(KeepHeld{{"x"}, {}, 2s, true});
  EXPECT_EQ(Left(lease), 3030);
  Act(KeepHeld{{"x"}, {}, kLeaseTtlMax, true});
  EXPECT_EQ(Left(lease), Ttl{kLeaseTtlMax}.count() / 100 * 101);
  Open(kEndless, Trying({X("y")}));
  EXPECT_EQ(Act(KeepHeld{{"y"}, {}, 2s, true}), "not held");
}

TEST_F(LeasesTest, S32_AFreeCountsTheNamesThatFit) {
  Open(1s, Trying({X("x"), X("y")}));
  Act(FreeHeld{{"z", "x", "x", "y"}, {.note = "note"}});
  EXPECT_TRUE(leased() == (Leased{{}, kEndless, {}, 2}));
}

TEST_F(LeasesTest, S32_ATokenFreesTheWholeGrant) {
  const LeaseId lease = Open(1s);
  Act(TakeInLease{lease, Trying({InTree(X("db/row"))})});
  Act(TakeInLease{lease, Trying({X("other")})});
  Wait(c, {X("db")});
  Act(FreeHeld{{"db/row"}, {Token(1)}});
  EXPECT_EQ(Late(), "c: token 3");
  EXPECT_EQ(log.HolderOf("other"), lease);
}

// ---- reading, levels and bounds -------------------------------------------------------------

TEST_F(LeasesTest, S32_ADescriptionIsOfTheOldestHolder) {
  const LeaseId lease = Open(1s, Trying({S("x")}));
  Try(c, {S("x")});
  const auto view = log.Ask<LeaseView>(DescribeLease{"x"});
  EXPECT_TRUE(view.lease ==
              (LeaseFacts{lease, tenant, 1s, "label", log.log_time() + 1010ms, true}));
  EXPECT_TRUE(!view.is_free && !view.is_broken && view.last_token == Token(2));
  Act(CloseLease{lease});
  EXPECT_EQ(log.Ask<LeaseView>(DescribeLease{"x"}).holder.value().session, c);
  EXPECT_FALSE(log.Ask<LeaseView>(DescribeLease{"x"}).lease);
  EXPECT_FALSE(log.Ask<LeaseView>(DescribeLease{.lease = lease}).lease);
}

TEST_F(LeasesTest, S32_ANameInItsLockDelayIsNotFree) {
  Open(1s, Taking({X("x")}, {.lock_delay = 5s}));
  TickAfter(2s);
  const auto view = log.Ask<LeaseView>(DescribeLease{"x"});
  EXPECT_TRUE(!view.holder && !view.is_free);
}

TEST_F(LeasesTest, U1_ThereAreNoneBelowTheirLevel) {
  log.RaiseLevel(kObjectsLevel);
  EXPECT_EQ(Act(OpenLease{1s}), "bad operation");
}

TEST_F(LeasesTest, S32_WhatMakesNoSenseIsRefused) {
  const std::vector<LeaseAction> wrong{OpenLease{-1ms},
                                       OpenLease{kLeaseTtlMax + 1ms},
                                       OpenLease{1s, std::string(kLabelBytesMax + 1, 'l')},
                                       OpenLease{1s, "", Taking({X("x")}, {"durable"})},
                                       TakeInLease{LeaseId(1), Take{}},
                                       KeepHeld{{"x"}, {}, kEndless},
                                       KeepHeld{},
                                       FreeHeld{{""}},
                                       FreeHeld{std::vector<std::string>(kClaimsMax + 1, "x")}};
  for (const LeaseAction& action : wrong) EXPECT_EQ(Act(action), "bad operation");
  tenant.user.resize(kUserBytesMax + 1, 'u');
  EXPECT_EQ(Act(OpenLease{1s}), "bad operation");
}

class FewLeasesTest : public LeasesFixture {
 protected:
  FewLeasesTest()
      : LeasesFixture({.waits_per_session_max = 1,
                       .note_bytes_max = 40,
                       .serves_per_command_max = 2,
                       .leases_max = 3}) {}
};

TEST_F(FewLeasesTest, S32_TheirNumberAndTheirTextsAreBounded) {
  EXPECT_EQ(Act(OpenLease{1s, std::string(37, 'l')}), "too many locks");
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(IsAlive(Open(1s)));
  EXPECT_EQ(Act(OpenLease{1s}), "too many locks");
}

TEST_F(FewLeasesTest, S32_ASessionWithAllItsWaitsStillGetsWhatIsFree) {
  Try(c, {X("x")});
  Open(1s, Taking({X("x")}));
  EXPECT_EQ(Act(OpenLease{1s, "", Taking({X("x")})}), "too many waiters");
  EXPECT_EQ(Act(OpenLease{1s, "", Taking({X("y")})}), "token 2");
}

TEST_F(FewLeasesTest, S32_OneTickEndsOnlySoManyAndTheEarliestFirst) {
  const LeaseId last = Open(3s);
  Open(2s);
  Open(1s);
  TickAfter(4s);
  EXPECT_TRUE(log.locks().lease_count() == 1 && IsAlive(last));
  TickAfter(0s);
  EXPECT_EQ(log.locks().lease_count(), 0U);
}

}  // namespace
}  // namespace lockservice::objects_leases_test
