// A lock table whose log is opened at a high index (S24).
#include <gtest/gtest.h>

#include "lockservice/saved_state.h"
#include "tests/lockservice/objects/lock_log.h"

namespace lockservice::objects_opening_test {
namespace {

using paxos::CommandIndex;

constexpr std::uint64_t kFirst = 7 * kTokensPerEpoch - 2;

bool IsCompacted(const LockTable& table, EventPosition after) {
  ReadEvents read{"x"};
  read.after = after;
  return std::get<EventPage>(table.Answer(read)).compacted;
}

TEST(OpeningTest, S24_TokensGoOnFromItAndPassTheEndOfAnEpoch) {
  LockLog log;
  log.OpenAt(CommandIndex{kFirst});
  const paxos::SessionId session = log.Open();
  for (const char* name : {"x", "y", "z"}) log.Take(session, name);
  EXPECT_EQ(log.locks().last_token(), Token{kFirst + 3});
  EXPECT_EQ(log.locks().oldest_revision(), Revision{kFirst});
  EXPECT_FALSE(log.locks().Read({.at = Revision{kFirst - 1}}).has_value());
}

TEST(OpeningTest, S19_APlainBreakIsDeniedForAnEndlessLeaseWhileAFounderIsMissing) {
  LockLog log;
  log.OpenAt(CommandIndex{kFirst});
  log.RaiseLevel(kLockTableFloor);  // the core level waits for all founders
  const paxos::SessionId session = log.Open();
  log.Call(session, LeaseCall{{Door::kRedis}, OpenLease{kEndless, "", Take{{{"x"}}}}});
  log.Call(session, Break{"x", "why"});
  EXPECT_FALSE(log.Ask<LeaseView>(DescribeLease{"x"}).is_free);
  log.Call(session, Break{.name = "x", .reason = "why", .at_once = true});
  EXPECT_TRUE(log.Ask<LeaseView>(DescribeLease{"x"}).is_free);
}

TEST(OpeningTest, U1_ItsTokenComesBeforeASnapshotOfAnyLayout) {
  const std::string token = "\xfe\xff\xff\xff\xff\xff\xbf\x03";
  const std::string fixture = std::string("\x80\0\0", 3) + token + token + '\0';
  LockLog log;
  log.OpenAt(CommandIndex{kFirst});
  EXPECT_EQ(log.locks().Snapshot(), fixture);
  log.RaiseLevel(kLockTableLevel);
  log.Take(log.Open(), "x");
  for (const std::string& snapshot : {fixture, log.locks().Snapshot()}) {
    LockTable table(LockTableOptions{});
    ASSERT_TRUE(table.Restore(snapshot).ok());
    table.BeforeCommand({CommandIndex{kFirst + 10}});
    EXPECT_EQ(table.first_token(), Token{kFirst});
    EXPECT_LE(table.last_token(), Token{kFirst + 1});
  }
}

TEST(OpeningTest, S24_APositionOfAnEarlierClusterHasAGapAndTheVeryFirstHasNone) {
  LockLog log;
  log.OpenAt(CommandIndex{kFirst});
  const paxos::SessionId session = log.Open();
  log.RaiseLevel(kLockTableLevel);
  log.Take(session, "x");
  EXPECT_TRUE(IsCompacted(log.locks(), EndOf(CommandIndex{kFirst - 1000})));
  EXPECT_FALSE(IsCompacted(log.locks(), EndOf(CommandIndex{kFirst})));
  EXPECT_FALSE(IsCompacted(log.locks(), {}));
}

TEST(OpeningTest, S24_WhatARestoreKeepsIsNumberedByEachOpening) {
  LockLog old;
  old.RaiseLevel(kLockTableLevel);
  old.Call(old.Open(), Transact{.writes = {PutValue{"k", "v"}}});
  const auto durable = std::make_shared<LockTable>(LockTableOptions{});
  durable->GoOnFrom(old.locks().last_token());
  durable->CopyDurable(old.locks(), old.index());
  for (const std::uint64_t first : {kFirst, kFirst + 1000}) {
    LockLog log;
    log.RaiseLevel(kLockTableLevel);
    ASSERT_TRUE(log.sessions().Restore(detail::StateBeforeOpening({.durable = durable}, 1)).ok());
    log.OpenAt(CommandIndex{first});
    const KeyRecord key = log.locks().Read({.list = {{"k"}}}).value_or(KeyPage{}).keys.at(0);
    EXPECT_EQ(key.version, CommandIndex{first});
    EXPECT_EQ(key.modified, Revision{first});
    EXPECT_TRUE(IsCompacted(log.locks(), {}));
  }
}

TEST(OpeningTest, S24_TheIdOfAFurtherLeaseStillNamesItsCommand) {
  const LeaseId opened{kFirst + 5};
  for (const std::size_t nth : {std::size_t{0}, std::size_t{1}, kClaimsMax - 1})
    EXPECT_EQ(FirstOfItsCommand(NthLease(opened, nth), Token{kFirst}), opened);
  EXPECT_EQ(FirstOfItsCommand(LeaseId{17}, Token{kFirst}), LeaseId{17});
}

}  // namespace
}  // namespace lockservice::objects_opening_test
