// What came with kRenewalsLevel: a lease knows its last renewal, and whether it follows an expiry.
#include "tests/lockservice/objects/leases_fixture.h"

namespace lockservice::objects_renewals_test {

using namespace std::chrono_literals;

class RenewalsTest : public LeasesFixture {
 protected:
  RenewalsTest() : LeasesFixture({.expiry_marks_max = 2}) { log.RaiseLevel(kRenewalsLevel); }

  void SaveAndRestore() { ASSERT_TRUE(log.sessions().Restore(log.sessions().Snapshot()).ok()); }
  void LetExpire(const std::string& name) {
    Open(1s, Trying({X(name)}));
    TickAfter(2s);
  }
  // Takes the name, and releases it.
  bool IsNextGrantUndisputed(const std::string& name) {
    const LeaseId lease = Open(1s, Trying({X(name)}));
    SaveAndRestore();
    const bool is_undisputed = log.Ask<LeaseView>(DescribeLease{name}).lease.value().is_undisputed;
    Act(CloseLease{lease});
    return is_undisputed;
  }
};

// This is why there is a RetimeHeld. Older logs keep their meaning.
TEST_F(RenewalsTest, U1_AKeepThatComparesDeadlinesUndoesARenewalWhileLogTimeStandsStill) {
  const LeaseId lease = Open(30s, Trying({X("x")}));
  const KeepHeld delayed{{"x"}, {}, 1s, false, log.log_time() + 30'300ms};
  Act(RenewLease{lease});
  Act(delayed);
  EXPECT_EQ(Left(lease), 1010);
}

TEST_F(RenewalsTest, S32_ARenewalThatLeavesTheDeadlineAsItWasIsNotUndone) {
  const LeaseId lease = Open(30s, Trying({X("x")}));
  const RetimeHeld delayed{{{"x"}, {}, 1s}, log.index()};
  Act(RenewLease{lease});
  SaveAndRestore();
  Act(delayed);
  EXPECT_EQ(Left(lease), 30'300);
  Act(RetimeHeld{{{"x"}, {}, 1s}, log.index()});
  EXPECT_EQ(Left(lease), 1010);
}

TEST_F(RenewalsTest, S32_ADelayedTtlDoesNotEndALeaseThatWasRenewedAsEndless) {
  const LeaseId lease = Open(kEndless, Trying({X("x")}));
  const RetimeHeld delayed{{{"x"}, {}, 1s}, log.index()};
  Act(RenewLease{lease});
  Act(delayed);
  EXPECT_EQ(Left(lease), -1);
}

TEST_F(RenewalsTest, S32_ARetimeIsCheckedAsAKeepIs) {
  Open(1s, Trying({X("x")}));
  Act(RetimeHeld{{{"x"}, {}, kEndless, true}, log.index()});
  EXPECT_TRUE(reply == OperationReply(LockError::kBadOperation));
}

TEST_F(RenewalsTest, S32_ARetimeRemovesTheTtlUnlessTheLeaseWasRenewedSince) {
  const LeaseId lease = Open(1s, Trying({X("x")}));
  const RetimeHeld delayed{{{"x"}, {}, kEndless}, log.index()};
  Act(RenewLease{lease});
  Act(delayed);
  EXPECT_TRUE(reply == OperationReply(LockError::kNotHeld));
  Act(RetimeHeld{{{"x"}, {}, kEndless}, log.index()});
  TickAfter(2s);
  SaveAndRestore();
  EXPECT_TRUE(log.Ask<LeaseView>(DescribeLease{"x"}).lease.has_value());
  EXPECT_EQ(Left(lease), -1);
}

TEST_F(RenewalsTest, S32_AContestedLeaseLeavesNoMarkUnlessItIsRenewedAfterwards) {
  Act(ContestLease{Open(1s, Trying({X("x")}))});
  const LeaseId renewed = Open(1s, Trying({X("y")}));
  Act(ContestLease{renewed});
  SaveAndRestore();
  Act(RenewLease{renewed});
  TickAfter(2s);
  EXPECT_TRUE(IsNextGrantUndisputed("x"));
  EXPECT_FALSE(IsNextGrantUndisputed("y"));
}

TEST_F(RenewalsTest, S32_OnlyTheNextGrantAfterAnExpiryIsDisputed) {
  EXPECT_TRUE(IsNextGrantUndisputed("x"));
  LetExpire("x");
  SaveAndRestore();
  EXPECT_FALSE(IsNextGrantUndisputed("x"));
  EXPECT_TRUE(IsNextGrantUndisputed("x"));
}

TEST_F(RenewalsTest, S19_ABrokenEndlessGrantCountsAsExpired) {
  Open(kEndless, Trying({X("x")}));
  Do(b, Break{"x", "why"});
  EXPECT_FALSE(IsNextGrantUndisputed("x"));
}

TEST_F(RenewalsTest, S19_AGrantThatIsBrokenAtOnceLeavesAMarkOnEachOfItsNames) {
  Open(30s, Trying({X("x"), X("y")}));
  Do(b, Break{.name = "x", .reason = "why", .at_once = true});
  for (const char* name : {"x", "y"}) EXPECT_FALSE(IsNextGrantUndisputed(name)) << name;
}

TEST_F(RenewalsTest, S32_TheOldestMarkIsForgottenAndOtherDoorsLeaveNone) {
  for (const char* name : {"z", "x", "y"}) LetExpire(name);
  tenant.door = Door::kHttp;
  LetExpire("w");
  tenant.door = Door::kRedis;
  for (const char* name : {"z", "w"}) EXPECT_TRUE(IsNextGrantUndisputed(name)) << name;
  for (const char* name : {"x", "y"}) EXPECT_FALSE(IsNextGrantUndisputed(name)) << name;
}

TEST_F(RenewalsTest, U1_BelowTheLevelNothingOfItIsDoneOrSaved) {
  log.RaiseLevel(kLeasesLevel);
  LetExpire("y");
  EXPECT_FALSE(IsNextGrantUndisputed("x"));
  Act(ContestLease{Open(30s, Trying({X("x")}))});
  EXPECT_TRUE(reply == OperationReply(LockError::kBadOperation));
  Act(RetimeHeld{{{"x"}, {}, 1s}, log.index()});
  EXPECT_TRUE(reply == OperationReply(LockError::kBadOperation));
  EXPECT_EQ(log.locks().Snapshot().at(2), 3);
}

TEST_F(RenewalsTest, U1_ARestoredClusterBeginsInTheLayoutOfLeases) {
  Open(kEndless, Trying({X("x")}));
  LetExpire("y");
  LockTable restored({});
  restored.CopyDurable(log.locks(), log.index());
  EXPECT_EQ(restored.Snapshot().at(2), 3);
}

TEST_F(RenewalsTest, S32_ASnapshotThatIsCutShortOrHasAnUnknownSectionIsRefused) {
  LetExpire("y");
  Open(1s, Trying({X("x")}));
  std::string bytes = log.locks().Snapshot();
  for (std::size_t size = 0; size < bytes.size(); ++size)
    EXPECT_FALSE(LockTable({}).Restore(bytes.substr(0, size)).ok()) << size;
  bytes.back() = 9;
  EXPECT_EQ(LockTable({}).Restore(bytes).message(),
            "restore locks: a section that this version does not know");
}

}  // namespace lockservice::objects_renewals_test
