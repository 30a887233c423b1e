// How long holds last: durable ones, lock-delay, min-hold, max-hold and breaks.
#include "tests/lockservice/objects/objects_fixture.h"

namespace lockservice::objects_terms_test {
namespace {

using namespace std::chrono_literals;

class TermsTest : public ObjectsFixture {
 protected:
  void TakeDurably(const std::vector<Claim>& claims = {X("x")}, Terms terms = {"job"}) {
    Wait(a, claims, std::move(terms));
    Do(a, Confirm{claims, kOwner, Token(1)});
  }
};

TEST_F(TermsTest, S12_AnExpiredHoldGoesOnExcludingWhatItExcluded) {
  Wait(a, {S("x")}, {.lock_delay = 5s});
  TickAfter(11s);
  EXPECT_EQ(log.Check("x", 1), "not held");
  EXPECT_EQ(Try(c, {S("x")}), "token 2");
  log.Close(c);
  Wait(b, {X("x")});
  EXPECT_EQ(TickAfter(4999ms), "");
  EXPECT_EQ(TickAfter(1ms), "b: token 3");
}

TEST_F(TermsTest, S12_AReleaseOrACloseHasNoDelay) {
  Wait(a, {X("x")}, {.lock_delay = 5s});
  Free(a, {X("x")}, 1);
  EXPECT_EQ(Try(b, {X("x")}, {.lock_delay = 5s}), "token 2");
  log.Close(b);
  EXPECT_EQ(Try(c, {X("x")}), "token 3");
}

TEST_F(TermsTest, S20_AnEarlyReleaseExcludesItsOwnerToo) {
  Wait(b, {X("x")}, {.min_hold = 60s});
  log.Pass(20s);
  Free(b, {X("x")}, 1);
  EXPECT_EQ(Wait(b, {X("x")}), "waits");
  EXPECT_TRUE(log.Ask<LockViews>(ListLocks{}).locks.empty());
  EXPECT_EQ(TickAfter(39s), "");
  EXPECT_EQ(TickAfter(1s), "b: token 2");
}

TEST_F(TermsTest, S18_AGrantThatWasNotConfirmedEndsWithItsSession) {
  Wait(a, {X("x")}, {"job"});
  Wait(b, {X("x")});
  EXPECT_EQ(TickAfter(11s), "b: token 2");
}

TEST_F(TermsTest, S18_OnlyItsOwnerTakesItOverAndOnlyAfterItsSession) {
  TakeDurably();
  Wait(b, {X("x")}, {"other"});
  EXPECT_EQ(Wait(c, {X("x")}, {"job"}), "waits");
  EXPECT_EQ(TickAfter(11s), "c: token 2");
  EXPECT_EQ(log.Check("x", 1), "stale");
  Free(c, {X("x")}, 2);
  EXPECT_EQ(Late(), "b: token 3");
}

TEST_F(TermsTest, S18_WhatWasTakenOverIsDurableWithoutAConfirm) {
  TakeDurably();
  log.Close(a);
  EXPECT_EQ(Try(b, {X("x")}, {"job"}), "token 2");
  log.Close(b);
  EXPECT_EQ(Try(c, {X("x")}), "busy");
  EXPECT_EQ(History("x"), "granted left taken-over granted left ");
}

TEST_F(TermsTest, S18_ATakeOverWithOtherNamesIsToldTheDifference) {
  TakeDurably({X("x"), X("y")});
  log.Close(a);
  EXPECT_EQ(Wait(b, {X("x")}, {"job"}), "held otherwise");
  EXPECT_EQ(std::get<Denied>(reply).name, "y");
  EXPECT_EQ(Wait(b, {X("x"), X("y"), X("z")}, {"job"}), "held otherwise");
  EXPECT_EQ(std::get<Denied>(reply).name, "z");
  EXPECT_EQ(Wait(b, {X("x"), X("y")}, {"job"}), "token 2");
}

TEST_F(TermsTest, S18_AnOwnerThatCameEarlyWithOtherNamesDoesNotWaitBehindItself) {
  TakeDurably({X("x"), X("y")});
  EXPECT_EQ(Wait(b, {X("y")}, {"job"}), "waits");
  EXPECT_EQ(TickAfter(11s), "b: held otherwise");
}

TEST_F(TermsTest, S18_AReaderThatComesBackEarlyWaitsForItsOldHold) {
  TakeDurably({Permits(1, 3), S("x")});
  EXPECT_EQ(Try(b, {S("x")}, {"job"}), "busy");
  EXPECT_EQ(Try(c, {S("x")}, {"other"}), "token 2");
  EXPECT_EQ(Wait(b, {Permits(1, 3), S("x")}, {"job"}), "waits");
  EXPECT_EQ(TickAfter(11s), "b: token 3");
  EXPECT_EQ(log.Ask<LockDetail>(DescribeLock{"pool"}).holding, 1U);
}

TEST_F(TermsTest, S18_OneOwnerMayHaveTwoRowsOfATable) {
  TakeDurably({InTree(X("t/1"))});
  log.Close(a);
  EXPECT_EQ(Try(b, {InTree(X("t/2"))}, {"job"}), "token 2");
  EXPECT_EQ(Try(c, {InTree(X("t/1"))}, {"job"}), "token 3");
}

TEST_F(TermsTest, S12_ATakeOverWaitsForTheLockDelay) {
  TakeDurably({X("x")}, {.durable_owner = "job", .lock_delay = 5s});
  EXPECT_EQ(Wait(b, {X("x")}, {"job"}), "waits");
  EXPECT_EQ(TickAfter(11s), "");
  EXPECT_EQ(Try(c, {X("x")}, {"job"}), "busy");
  EXPECT_EQ(TickAfter(4999ms), "");
  EXPECT_EQ(TickAfter(1ms), "b: token 2");
}

TEST_F(TermsTest, S19_ABreakEndsADurableGrantOnAllOfItsNames) {
  TakeDurably({InTree(X("db/t/row"))});
  log.Close(a);
  Wait(b, {X("db")});
  Do(c, Break{"db/t", "stuck"});
  EXPECT_EQ(Late(), "b: token 2");
  EXPECT_EQ(log.Check("db/t/row", 1), "not held");
}

TEST_F(TermsTest, S19_ABreakAtOnceOfATableLeavesNoRowValid) {
  Wait(a, {InTree(X("db/t/row"))});
  Do(c, Break{.name = "db/t", .reason = "stuck", .at_once = true});
  EXPECT_EQ(log.Check("db/t/row", 1), "not held");
  EXPECT_EQ(Try(b, {X("db")}), "token 2");
}

TEST_F(TermsTest, S19_ABreakTellsTheHolderAndWaitsForItsSession) {
  TakeDurably();
  Wait(b, {X("x")});
  EXPECT_EQ(Do(c, Break{"x", "stuck"}), "Released{count=1}");
  EXPECT_EQ(TickAfter(10s), "");
  EXPECT_EQ(Do(a, Touch{}), "session expired");
  log.Append(paxos::RenewSessions{{a}});
  EXPECT_EQ(TickAfter(1s), "b: token 2");
  EXPECT_EQ(History("x"), "granted broken expired granted ");
}

TEST_F(TermsTest, S19_ABreakAtOnceDoesNotWait) {
  Wait(a, {X("x")}, {.lock_delay = 5s, .min_hold = 5s});
  Wait(b, {X("x")});
  Do(c, Break{.name = "x", .reason = "stuck", .at_once = true});
  EXPECT_EQ(Late(), "b: token 2");
  EXPECT_EQ(Do(a, Touch{}), "session expired");
  EXPECT_EQ(log.Ask<EventPage>(ReadEvents{"x"}).events.at(1).data, "stuck");
}

TEST_F(TermsTest, S19_AMaxHoldIsABreak) {
  Wait(a, {X("x")}, {.max_hold = 2s});
  Wait(b, {X("x")});
  EXPECT_EQ(TickAfter(2s), "");
  EXPECT_EQ(Do(a, Touch{}), "session expired");
  EXPECT_EQ(TickAfter(9s), "b: token 2");
}

TEST_F(TermsTest, S24_ARestoredTableHasWhatWasDurable) {
  TakeDurably();
  Wait(b, {X("left")}, {"job"});
  Do(b, Confirm{{X("left")}, kOwner, Token(2)});
  log.Close(b);
  Wait(c, {X("unconfirmed")}, {"job"});
  Write(c, PutValue{"kept", "1"});
  Write(c, PutValue{"gone", "1", true});
  LockTable restored({});
  restored.GoOnFrom(Token(1000));
  restored.CopyDurable(log.locks(), paxos::CommandIndex(1000));
  EXPECT_EQ(restored.Held().size(), 2U);
  EXPECT_EQ(std::get<LockDetail>(restored.Answer(DescribeLock{"x"})).holds.at(0).state,
            HoldState::kLeft);
  EXPECT_TRUE(restored.Answer(Check{"x", Token(1)}) == QueryReply(TokenStanding::kStale));
  EXPECT_TRUE(restored.Answer(ListValues{}) == QueryReply(ValueViews{{ValueOf("kept")}}));
  EXPECT_TRUE(std::get<EventPage>(restored.Answer(ReadEvents{"x"})).compacted);
}

}  // namespace
}  // namespace lockservice::objects_terms_test
