// Recipes that people know from other systems, against a real lockd. Each test shows that the
// recipe's known failure does not happen. objects/recipes_test.cc and recipes_failover_test.cc have
// more.
#include <atomic>

#include "lockservice/client/recipes/election_io.h"
#include "lockservice/client/recipes/semaphore_io.h"
#include "lockservice/client/recipes/value_io.h"
#include "lockservice/guard/guard.h"
#include "tests/lockservice/client/sessions_fixture.h"

namespace lockservice::recipes_process_test {
namespace {

using paxos::ErrorCode;
using RecipesTest = SessionsFixture;

// etcd: a put with a lease.
TEST_F(RecipesTest, S29_FiftyClientsThatCreateIfAbsentNeverHoldTogether) {
  std::atomic<int> inside = 0;
  InParallel(50, [&](int) {
    const auto session = Open();
    Value key(*session, "key", ValueLifetime::kSession);
    ASSERT_TRUE(process::Eventually([&] { return key.Set("mine", Version{}).has_value(); }));
    EXPECT_EQ(++inside, 1);
    EXPECT_EQ(key.Get()->session, session->id());
    --inside;
  });
}

TEST_F(RecipesTest, S29_NoPutOverwritesTheHolderOfALock) {
  const Lock lock = *ann->Acquire("key");
  EXPECT_TRUE(Transaction(*ann).IfHeld("key", lock.token()).Put("key", "mine").Commit());
  EXPECT_TRUE(Value(*bob, "key").Set("theirs").IsDenied(Denial::kWriteLocked));
  EXPECT_EQ(BytesOf("key"), "mine");
  EXPECT_TRUE(Value(*ann, "unlocked", ValueLifetime::kSession).Set("mine"));
  EXPECT_TRUE(Value(*bob, "unlocked").Set("theirs")) << "a session alone protects no value";
}

// Kafka: a zombie after a rebalance.
TEST_F(RecipesTest, S05_TheGuardRefusesTheGenerationOfAZombie) {
  const std::string guard = dir() / "guard";
  DieIn([&](Session& session) {
    const Lock office = *Election(session, "partition").Campaign("zombie");
    process::WriteAll(dir() / "generation", ShortText(office.token()));
    if (Guard::Enter(guard, office.token())) raise(SIGKILL);
  });
  const Token zombie(std::stoull(process::ReadAll(dir() / "generation")));
  const Lock office = *Election(*ann, "partition").Campaign("successor");
  EXPECT_TRUE(Guard::Enter(guard, office.token()));
  EXPECT_EQ(Guard::Enter(guard, zombie).error().code(), ErrorCode::kConflict);
}

// RabbitMQ: a token message that is queued again.
TEST_F(RecipesTest, S07_ThePermitOfAKilledConsumerComesBackExactlyOnce) {
  DieIn([](Session& session) {
    if (const auto permit = Semaphore(session, "work", 2).Acquire()) raise(SIGKILL);
  });
  Semaphore work(*ann, "work", 2);
  const Lock first = *work.Acquire();
  const Lock second = *work.Acquire();
  EXPECT_NE(first.places(), second.places());
  EXPECT_TRUE(work.Acquire(1, {kNoWait}).IsDenied(Denial::kBusy));
}

// MySQL: SELECT ... FOR UPDATE.
TEST_F(RecipesTest, S30_ARowLockOutlastsItsStatementAndEndsWithItsTransaction) {
  Transaction first(*ann);
  Transaction second(*ann);  // on the same connection, as from a pool
  EXPECT_TRUE(first.Acquire("row") && first.Get("row"));
  first.Put("row", "1");
  EXPECT_TRUE(second.Acquire("row", {.timeout = kNoWait}).IsDenied(Denial::kBusy));
  EXPECT_EQ(second.Acquire("row", {.timeout = kBriefly}).error().code(), ErrorCode::kTimeout);
  EXPECT_TRUE(Value(*bob, "row").Set("2").IsDenied(Denial::kWriteLocked));
  EXPECT_EQ(BytesOf("row"), "");
  EXPECT_TRUE(first.Commit());
  EXPECT_TRUE(second.Acquire("row", {.timeout = kNoWait}));
  EXPECT_EQ(second.Get("row")->bytes, "1");
}

// MySQL: a version column.
TEST_F(RecipesTest, S27_AStaleWriteFailsAfterTheValueWasDeletedAndMadeAgain) {
  Value row(*bob, "row", ValueLifetime::kSession);
  const Version stale = *row.Set("A");
  EXPECT_TRUE(row.Set("B") && row.Delete() && row.Set("A"));
  EXPECT_TRUE(Value(*ann, "row").Set("C", stale).IsDenied(Denial::kVersionDiffers));
  bob.reset();
  EXPECT_TRUE(Value(*ann, "row").Set("C", Version{})) << "it ends with its owner";
}

// Optimistic retry.
TEST_F(RecipesTest, S29_SixtyFourWritersAllFinishInBoundedTries) {
  InParallel(64, [&](int i) {
    int tries = 0;
    const Value::Edit append = [&](const ValueView& seen) {
      ++tries;
      return seen.bytes + "x";
    };
    EXPECT_TRUE(Value(i % 2 == 0 ? *ann : *bob, "hot").Update(append));
    EXPECT_LE(tries, Value::kOptimisticTries + 1);
  });
  EXPECT_EQ(BytesOf("hot"), std::string(64, 'x'));
}

// PostgreSQL: LOCK TABLE IN EXCLUSIVE MODE.
TEST_F(RecipesTest, S28_ATableExcludesItsRowsButNotItsSiblings) {
  const LockOptions read{.timeout = kNoWait, .mode = Mode::kShared, .tree = true};
  Lock table = *ann->Acquire("db/t", {.tree = true});
  EXPECT_EQ(bob->Take("db/t/row1", read).denied()->name, "db/t");
  EXPECT_TRUE(bob->Take("db/u/row1", read));
  EXPECT_TRUE(table.Downgrade().ok());
  EXPECT_TRUE(bob->Take("db/t/row1", read));
}

}  // namespace
}  // namespace lockservice::recipes_process_test
