#include <gtest/gtest.h>

#include "lockservice/objects/force.h"
#include "lockservice/objects/locks/origin_set.h"
#include "tests/lockservice/objects/lock_log.h"

namespace lockservice::objects_origins_test {
namespace {

using namespace std::chrono_literals;
using paxos::SessionId;

Origin Ann() { return {"10.0.0.1:4000", "ann", "", "backup", "web1", 811}; }
Origin Bob() { return {.address = "10.0.0.2:5000"}; }
Take TakeOfName(const std::string& name, Terms terms = {}) {
  return {{{name}}, OwnerId(1), Queueing::kWait, "note", std::move(terms)};
}

class OriginsTest : public testing::Test {
 protected:
  OriginsTest() { log.RaiseLevel(kOriginsLevel); }

  [[nodiscard]] LockDetail Lock(const std::string& name) const {
    return log.Ask<LockDetail>(DescribeLock{name});
  }
  void LeaveDurableHold() {
    log.Call(a, Traced{Ann(), TakeOfName("x", {.durable_owner = "me"})});
    log.Call(a, Confirm{{{"x"}}, OwnerId(1), Token(1)});
    log.Close(a);
  }

  LockLog log{{.origin_bytes_max = 50}};
  SessionId a = log.Open();
  SessionId b = log.Open();
};

TEST_F(OriginsTest, HoldsAndWaitersShowTheirOriginsAndKeepTheirNotes) {
  log.Call(a, Traced{Ann(), TakeOfName("x")});
  log.Call(b, Traced{Bob(), Acquire{"x"}});
  EXPECT_EQ(Lock("x").holds.at(0).origin, Ann());
  EXPECT_EQ(Lock("x").holds.at(0).holder.note, "note");
  EXPECT_EQ(Lock("x").waiters.at(0).origin, Bob());
  EXPECT_EQ(log.Ask<LockModes>(ListModes{}).origins, std::vector{Ann()});
}

TEST_F(OriginsTest, ASessionShowsItsOriginAndItsWaits) {
  log.Take(a, "x");
  log.Call(b, Traced{Bob(), Acquire{"x"}});
  const auto view = log.Ask<SessionView>(GetSession{b});
  EXPECT_EQ(view.origin, Bob());
  EXPECT_EQ(view.waits, std::vector{AwaitedLock{"x"}});
}

TEST_F(OriginsTest, TheFirstOriginStandsForAllHoldsOfTheSession) {
  log.Call(a, Traced{Ann(), TakeOfName("x")});
  log.Call(a, Traced{Bob(), TakeOfName("y")});
  EXPECT_EQ(Lock("y").holds.at(0).origin, Ann());
}

TEST_F(OriginsTest, TheOriginOfALeaseIsNotThatOfTheCallingSession) {
  log.Call(a, Traced{Ann(), LeaseCall{{Door::kRedis}, OpenLease{1s, "", TakeOfName("x")}}});
  EXPECT_EQ(Lock("x").holds.at(0).origin, Ann());
  EXPECT_FALSE(log.locks().HasOrigin(a));
}

TEST_F(OriginsTest, ALeaseThatIsNotOpenedLeavesNoOrigin) {
  log.Take(b, "x");
  const Take trying{{{"x"}}, OwnerId(1), Queueing::kTry};
  log.Call(a, Traced{Ann(), LeaseCall{{Door::kRedis}, OpenLease{1s, "", trying}}});
  EXPECT_FALSE(log.locks().HasOrigin(LeaseId{log.index().value()}));
}

TEST_F(OriginsTest, AHoldThatWasLeftBehindKeepsItsOriginUntilItIsBroken) {
  LeaveDurableHold();
  EXPECT_EQ(Lock("x").holds.at(0).origin, Ann());
  log.Call(b, Break{"x"});
  EXPECT_FALSE(log.locks().HasOrigin(a));
}

TEST_F(OriginsTest, ATakeOverBringsTheNewOrigin) {
  LeaveDurableHold();
  log.Call(b, Traced{Bob(), TakeOfName("x", {.durable_owner = "me"})});
  EXPECT_EQ(Lock("x").holds.at(0).origin, Bob());
  EXPECT_FALSE(log.locks().HasOrigin(a));
}

TEST_F(OriginsTest, WithoutRoomTheLockIsGrantedAndTheOriginComesLater) {
  log.Call(a, Traced{Ann(), TakeOfName("x")});
  log.Call(b, Traced{Ann(), TakeOfName("y")});
  EXPECT_TRUE(Lock("y").holds.at(0).origin.empty());
  log.Close(a);
  log.Call(b, Traced{Ann(), TakeOfName("z")});
  EXPECT_EQ(Lock("y").holds.at(0).origin, Ann());
}

TEST_F(OriginsTest, ASnapshotHasTheOrigins) {
  LeaveDurableHold();
  log.Call(b, Traced{Bob(), Acquire{"x"}});
  LockLog restored;
  ASSERT_TRUE(restored.sessions().Restore(log.sessions().Snapshot()).ok());
  EXPECT_EQ(restored.Ask<LockDetail>(DescribeLock{"x"}), Lock("x"));
}

TEST_F(OriginsTest, AnOlderLogAndATextThatIsTooLongAreRefused) {
  const std::string refusal = Name(LockError::kBadOperation);
  const Origin wordy{.name = std::string(kOriginTextBytesMax + 1, 'n')};
  EXPECT_EQ(LockLog::TextOf(log.Call(a, Traced{wordy, Acquire{"x"}})), refusal);
  LockLog older;
  older.RaiseLevel(kLeasesLevel);
  EXPECT_EQ(LockLog::TextOf(older.Call(older.Open(), Traced{Ann(), Acquire{"x"}})), refusal);
}

TEST(OriginSetTest, RecallsOnlyTheOriginsThatWereGivenUpLast) {
  detail::OriginSet origins(100);
  for (std::uint64_t id = 10'001; id > 0; --id) {
    origins.Add(SessionId{id}, Ann());
    origins.OnSessionEnd(SessionId{id});
  }
  EXPECT_TRUE(origins.empty());
  EXPECT_TRUE(origins.Recall(SessionId{10'001}).empty());
  EXPECT_EQ(origins.Recall(SessionId{10'000}), Ann());
}

TEST(SignedReasonTest, TheLongestReasonLosesWholeCharactersAndStaysValid) {
  Break breaking{.name = "x"};
  while (breaking.reason.size() < kBusyNoteBytesMax) breaking.reason += "ё";
  detail::SignReason(breaking.reason, Ann());
  EXPECT_TRUE(Validate(breaking).ok());
  EXPECT_TRUE(detail::SplitReason(breaking.reason).reason.ends_with("ё"));
  EXPECT_EQ(detail::SplitReason(breaking.reason).breaker, "ann at 10.0.0.1:4000");
}

TEST(OriginTest, ShortensATextBetweenTwoCharacters) {
  const std::string start(kOriginTextBytesMax - 1, 'n');
  Origin origin{.name = start + "\xc3\xa4"};
  origin.Shorten();
  EXPECT_EQ(origin.name, start);
}

TEST(OriginTest, APageOfLocksEndsWhereItsOriginsWouldNotFit) {
  LockLog log;
  log.RaiseLevel(kOriginsLevel);
  const SessionId session = log.Open();
  const std::string text(kOriginTextBytesMax, 't');
  log.Call(session, Traced{{text, text, text, text, text}, Acquire{"x"}});
  for (int i = 0; i < 500; ++i) log.Take(session, std::to_string(i));
  const auto page = log.Ask<LockModes>(ListModes{});
  EXPECT_TRUE(page.more);
  EXPECT_LT(page.locks.size(), 500U);
  EXPECT_EQ(page.origins.size(), page.locks.size());
  EXPECT_EQ(page.occupancies.size(), page.locks.size());
}

}  // namespace
}  // namespace lockservice::objects_origins_test
