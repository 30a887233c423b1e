// Values and transactions through the blocking client.
#include "lockservice/client/recipes/value_io.h"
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
