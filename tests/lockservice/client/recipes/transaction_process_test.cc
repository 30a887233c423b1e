// Values and transactions through the blocking client.
#include "lockservice/client/recipes/value_io.h"
#include "lockservice/guard/guard.h"
#include "tests/lockservice/client/sessions_fixture.h"

namespace lockservice::client_transaction_test {
namespace {

using ClientTransactionTest = SessionsFixture;

TEST_F(ClientTransactionTest, S27_AValueIsWrittenOnlyAtTheVersionThatIsNamed) {
  Value value(*ann, "a");
  const Version first = *value.Set("40", Version{});
  EXPECT_EQ(value.Set("1", Version{}).denied()->version, first);
  EXPECT_EQ(*value.Add(2, first), 42);
  EXPECT_TRUE(value.Delete(first).IsDenied(Denial::kVersionDiffers));
  EXPECT_TRUE(value.Delete(value.Get()->version));
  EXPECT_EQ(value.Get()->version, Version{});
}

TEST_F(ClientTransactionTest, S29_AnUpdateWaitsForTheLockAndEndsWithTheErrorOfItsEdit) {
  Value value(*bob, "a");
  const Lock lock = *ann->Acquire("a");
  paxos::Result<std::string> edited = "new";
  const Value::Edit edit = [&](const ValueView&) { return edited; };
  EXPECT_EQ(value.Update(edit, {kNoWait}).denied()->holder->token, lock.token());
  edited = paxos::Status(paxos::ErrorCode::kDamaged, "not JSON");
  EXPECT_EQ(value.Update(edit).error(), edited.error());
}

TEST_F(ClientTransactionTest, S29_AllPartsTakeEffectOrNone) {
  Lock old = *ann->Acquire("old");
  Lock in_the_way = *bob->Acquire("y");
  Transaction move(*ann);
  const auto commit = [&] {
    move.IfAbsent("n").Add("n", 5).Put("old", "moved");
    return move.TryAcquire("x").TryAcquire("y").Release(old).Commit();
  };
  EXPECT_EQ(commit().denied()->name, "y");
  EXPECT_TRUE(old.valid() && !IsFree("old") && IsFree("x") && BytesOf("n").empty());
  EXPECT_TRUE(in_the_way.Release().ok());
  const TransactionResult done = *commit();
  EXPECT_EQ(done.sums.at(0), 5);
  EXPECT_EQ(BytesOf("old"), "moved");
  EXPECT_TRUE(!old.valid() && IsFree("old"));
  EXPECT_TRUE(done.lock->valid() && !IsFree("x") && !IsFree("y"));
}

TEST_F(ClientTransactionTest, S29_AFailedCommitThatIsOnlyRepeatedDoesNotPassForDone) {
  Lock in_the_way = *bob->Acquire("a");
  Transaction transaction(*ann);
  EXPECT_TRUE(transaction.Put("a", "1").Commit().error().IsSafeToRetry());
  EXPECT_TRUE(in_the_way.Release().ok());
  EXPECT_EQ(transaction.Commit().error().code(), paxos::ErrorCode::kInvalidArgument);
  EXPECT_TRUE(transaction.Put("a", "1").Commit());
  EXPECT_EQ(BytesOf("a"), "1");
  EXPECT_TRUE(transaction.Commit());
}

TEST_F(ClientTransactionTest, S29_ACommitWithoutAnAnswerStopsTheLockThatItReleases) {
  const auto hasty = *Session::Open(HastyOptions());
  Lock lock = *hasty->Acquire("a");
  const std::stop_token stop = lock.stop_token();
  node(0).Signal(SIGSTOP);
  EXPECT_EQ(Transaction(*hasty).Release(lock).Commit().error().code(), paxos::ErrorCode::kNotFound);
  EXPECT_TRUE(stop.stop_requested() && !lock.valid());
  node(0).Signal(SIGCONT);
  EXPECT_TRUE(bob->Acquire("a", {.timeout = process::kLong}));
}

TEST_F(ClientTransactionTest, S18_ATransactionTakesNoDurableLockButMayReleaseOne) {
  const LockOptions durable{.terms = {.durable_owner = "migration"}};
  Transaction transaction(*ann);
  const Deniable<Token> refused = transaction.Acquire("a", durable);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code(), paxos::ErrorCode::kInvalidArgument);
  Lock lock = *ann->Acquire("a", durable);
  EXPECT_TRUE(transaction.Release(lock).Commit());
  EXPECT_TRUE(IsFree("a"));
}

TEST_F(ClientTransactionTest, S05_TheGuardsOfAllItsLocksAcceptTheTokenOfATransaction) {
  const std::string table = dir() / "table";
  Transaction transaction(*ann);
  const Token row = *transaction.Acquire("db/t/row", {.tree = true});
  EXPECT_TRUE(transaction.Acquire("db/t", {.mode = Mode::kShared, .tree = true}));
  EXPECT_EQ(*transaction.Acquire("db/t/row", {.tree = true}), row);
  EXPECT_TRUE(Guard::EnterAs(table, {transaction.token(), Mode::kShared}));
  EXPECT_FALSE(Guard::EnterAs(dir() / "row", {.token = row, .ancestors = {table}}));
  EXPECT_TRUE(Guard::EnterAs(dir() / "row", {.token = transaction.token(), .ancestors = {table}}));
  EXPECT_TRUE(transaction.Commit());
  EXPECT_EQ(transaction.token(), Token{});
}

TEST_F(ClientTransactionTest, S30_ADiscardFreesItsLocksAndWritesNothing) {
  Transaction transaction(*ann);
  for (const Mode mode : {Mode::kShared, Mode::kExclusive, Mode::kExclusive, Mode::kShared})
    EXPECT_TRUE(transaction.Acquire("a", {.mode = mode}));
  EXPECT_EQ(transaction.Put("a", "1").Put("a", "2").Get("a")->bytes, "2");
  EXPECT_TRUE(transaction.Discard().ok());
  EXPECT_TRUE(IsFree("a"));
  EXPECT_TRUE(transaction.Commit());
  EXPECT_EQ(BytesOf("a"), "");
}

TEST_F(ClientTransactionTest, S30_ACommitFailsIfWhatItReadHasChanged) {
  Transaction transaction(*ann);
  EXPECT_TRUE(transaction.Acquire("a") && transaction.Get("b"));
  EXPECT_TRUE(Value(*bob, "b").Set("1"));
  EXPECT_TRUE(transaction.Put("a", "1").Commit().IsDenied(Denial::kVersionDiffers));
  EXPECT_TRUE(IsFree("a"));
}

TEST_F(ClientTransactionTest, S30_ACommitFailsIfItsLockWasBroken) {
  Transaction transaction(*ann);
  EXPECT_TRUE(transaction.Acquire("a"));
  EXPECT_TRUE(bob->Break({.name = "a", .reason = "it hangs", .at_once = true}));
  EXPECT_FALSE(transaction.Put("a", "1").Commit());
  EXPECT_EQ(BytesOf("a"), "");
}

TEST_F(ClientTransactionTest, S21_TheTransactionThatClosesACycleIsToldAndTheOtherGoesOn) {
  Transaction first(*ann);
  Transaction second(*bob);
  EXPECT_TRUE(first.Acquire("a") && second.Acquire("b"));
  const std::jthread waits = Queued("b", [&] { EXPECT_TRUE(first.Acquire("b")); });
  EXPECT_EQ(second.Acquire("a").denied()->cycle.size(), 2U);
  EXPECT_TRUE(second.Discard().ok());
}

}  // namespace
}  // namespace lockservice::client_transaction_test
