// RewriteHeld: a lease replaces the note and owner id of a hold, and saves the note as a value.
#include "lockservice/objects/leases/lease_set.h"
#include "tests/lockservice/objects/leases_fixture.h"

namespace lockservice::objects_rewrites_test {

using namespace std::chrono_literals;

class RewritesTest : public LeasesFixture {
 protected:
  RewritesTest() : LeasesFixture({.values_max = 4}) { log.RaiseLevel(kRenewalsLevel); }

  // In the grant with token 1.
  std::string Rewrite(const std::string& name, Sequel sequel = Sequel::kValueStays) {
    return Act(RewriteHeld{name, Token{1}, OwnerId{77}, "new", sequel});
  }
  LeaseView Describe(const std::string& name) { return log.Ask<LeaseView>(DescribeLease{name}); }
  Holder HolderOf(const std::string& name) { return Describe(name).holder.value_or(Holder{}); }
  void SaveAndRestore() { ASSERT_TRUE(log.sessions().Restore(log.sessions().Snapshot()).ok()); }
};

TEST(LeaseSetTest, WithoutValuesLeasesWorkAndNoNoteIsSaved) {
  const LockTableOptions options;
  paxos::ApplyContext now{.index = paxos::CommandIndex{1}};
  now.levels.machine = kRenewalsLevel;
  EventLog events(options);
  LockSet locks(options, now, events);
  LeaseSet leases(options, now, locks);
  const auto act = [&](LeaseAction action) {
    return leases.Apply({}, LeaseCall{.action = std::move(action)}).value_or(Touched{});
  };
  const LeaseId lease =
      std::get<Leased>(act(OpenLease{10s, "", Take{.claims = {Claim{"x"}}}})).lease;
  EXPECT_EQ(std::get<LockError>(act(RewriteHeld{"x", Token{1}})), LockError::kBadOperation);
  EXPECT_TRUE(std::holds_alternative<Leased>(act(CloseLease{lease})));
  EXPECT_EQ(leases.size(), 0U);
}

TEST_F(RewritesTest, S32_ReplacesNoteAndOwnerButNeitherTokenNorDeadline) {
  const LeaseId lease = Open(10s, Trying({X("x")}));
  TickAfter(1s);
  const std::int64_t left = Left(lease);
  EXPECT_EQ(Rewrite("x"), "leased");
  const SavedNote saved{"new", OwnerId{77}, Token{1}, log.index()};
  SaveAndRestore();
  EXPECT_EQ(HolderOf("x").note, "new");
  EXPECT_TRUE(HolderOf("x").owner == OwnerId{77} && HolderOf("x").token == Token{1});
  EXPECT_TRUE(Describe("x").saved == saved);
  EXPECT_EQ(ValueOf("x").bytes, "new");
  EXPECT_EQ(Left(lease), left);
}

TEST_F(RewritesTest, S32_TheValueOutlastsTheLeaseUnlessItEndsWithIt) {
  const LeaseId lease = Open(1s);
  for (const char* name : {"x", "y"}) Act(TakeInLease{lease, Trying({X(name)})});
  Rewrite("x");
  Act(RewriteHeld{"y", Token{2}, kOwner, "new", Sequel::kValueEndsWithLease});
  SaveAndRestore();
  EXPECT_EQ(log.locks().value_count(), 2U);
  TickAfter(2s);
  SaveAndRestore();
  EXPECT_TRUE(Describe("x").saved && Describe("x").is_free);
  EXPECT_EQ(log.locks().value_count(), 1U);
}

TEST_F(RewritesTest, S32_ARewriteThatReleasesServesTheQueue) {
  const LeaseId lease = Open(1s, Trying({X("x")}));
  Do(c, Taking({X("x")}));
  Rewrite("x", Sequel::kHoldIsReleased);
  EXPECT_TRUE(HolderOf("x").session == c);
  EXPECT_FALSE(IsAlive(lease));
  EXPECT_EQ(ValueOf("x").bytes, "new");
}

TEST_F(RewritesTest, S32_NeedsTheTokenTheTenantAndALeaseThatIsNotBroken) {
  Open(10s, Trying({X("x")}));
  Act(RewriteHeld{"x", Token{2}});
  EXPECT_TRUE(reply == OperationReply(LockError::kNotHeld));
  Act(RewriteHeld{"x"});
  EXPECT_TRUE(reply == OperationReply(LockError::kBadOperation));
  Do(b, LeaseCall{{Door::kHttp}, RewriteHeld{"x", Token{1}}});
  EXPECT_TRUE(reply == OperationReply(LockError::kNotHeld));
  Do(b, Break{"x", "why"});
  Rewrite("x");
  EXPECT_TRUE(reply == OperationReply(LockError::kNotHeld));
}

TEST_F(RewritesTest, S22_AGrantOfSeveralNamesKeepsItsOwner) {
  Open(10s, Trying({X("x"), X("y")}));
  EXPECT_EQ(Rewrite("x"), Name(Denial::kHeldOtherwise));
}

TEST_F(RewritesTest, S27_AValueThatATransactionHasWrittenIsNoNoteAndIsNotReplaced) {
  Open(10s, Trying({X("x")}));
  Rewrite("x");
  Do(c, Transact{.checks = {HeldWith{"x", Token{1}}}, .writes = {PutValue{"x", "native"}}});
  EXPECT_FALSE(Describe("x").saved);
  EXPECT_EQ(Rewrite("x"), Name(Denial::kVersionDiffers));
  EXPECT_EQ(ValueOf("x").bytes, "native");
}

TEST_F(RewritesTest, S27_WithoutRoomForTheValueNothingChanges) {
  Do(c, Transact{.writes = {PutValue{"t"}, PutValue{"u"}, PutValue{"v"}, PutValue{"w"}}});
  Open(10s, Trying({X("x")}));
  EXPECT_EQ(Rewrite("x", Sequel::kHoldIsReleased), Name(Denial::kFull));
  EXPECT_EQ(HolderOf("x").note, "note");
}

TEST_F(RewritesTest, S27_SavedNotesLeaveHalfOfTheStoreToTransactions) {
  const LeaseId lease = Open(10s);
  for (const char* name : {"x", "y", "z"}) Act(TakeInLease{lease, Trying({X(name)})});
  Rewrite("x");
  Act(RewriteHeld{"y", Token{2}});
  EXPECT_EQ(Act(RewriteHeld{"z", Token{3}}), Name(Denial::kFull));
  EXPECT_EQ(Rewrite("x"), "leased");
  EXPECT_EQ(Do(c, Transact{.writes = {PutValue{"v"}, PutValue{"w"}}}), "committed");
}

TEST_F(RewritesTest, S24_ARestoredClusterKeepsTheSavedNotes) {
  Open(10s, Trying({X("x")}));
  Rewrite("x");
  LockTable copied({});
  copied.CopyDurable(log.locks(), log.index());
  LockTable restored({});
  ASSERT_TRUE(restored.Restore(copied.Snapshot()).ok());
  EXPECT_TRUE(std::get<LeaseView>(restored.Answer(DescribeLease{"x"})).saved ==
              Describe("x").saved);
}

TEST_F(RewritesTest, U1_IsRefusedBelowTheLevel) {
  log.RaiseLevel(kLeasesLevel);
  Open(10s, Trying({X("x")}));
  Rewrite("x");
  EXPECT_TRUE(reply == OperationReply(LockError::kBadOperation));
}

}  // namespace lockservice::objects_rewrites_test
