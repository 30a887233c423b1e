// Leases in snapshots, and in a cluster that is restored from a backup (S24).
#include "lockservice/saved_state.h"
#include "tests/lockservice/objects/leases_fixture.h"

namespace lockservice::objects_leases_saved_test {
namespace {

using namespace std::chrono_literals;

class SavedLeasesTest : public LeasesFixture {
 protected:
  void SaveAndRestore() { ASSERT_TRUE(log.sessions().Restore(log.sessions().Snapshot()).ok()); }
  // What a table says to the present snapshot with other bytes in the last place that has `from`.
  [[nodiscard]] std::string RestoreWith(const std::string& from, const std::string& to) const {
    std::string bytes = log.locks().Snapshot();
    return LockTable({}).Restore(bytes.replace(bytes.rfind(from), from.size(), to)).message();
  }
  [[nodiscard]] LeaseFacts FactsOf(LeaseId lease) const {
    return log.Ask<LeaseView>(DescribeLease{.lease = lease}).lease.value();
  }
};

TEST_F(SavedLeasesTest, S32_ASnapshotHasDeadlinesBreaksAndWaits) {
  const LeaseId holder = Open(1s, Trying({X("x")}));
  Act(c, OpenLease{5s, "", Taking({X("x")})});
  Act(d, TakeInLease{Open(2s), Taking({X("x")})});
  Do(b, Break{"x", "why"});
  SaveAndRestore();
  EXPECT_EQ(Act(RenewLease{holder}), "not held");
  EXPECT_EQ(TickAfter(1010ms), "c: token 2");
  EXPECT_EQ(TickAfter(1010ms), "d: not held");
}

TEST_F(SavedLeasesTest, S32_ARestoredWaitStillEndsWithItsSession) {
  Try(c, {X("x")});
  const LeaseId lease = Open(1s, Taking({X("x")}));
  SaveAndRestore();
  log.Close(b);
  EXPECT_FALSE(IsAlive(lease));
}

TEST_F(SavedLeasesTest, U1_ATableWithoutLeasesKeepsTheOlderLayout) {
  const LeaseId lease = Open(1s);
  EXPECT_EQ(log.locks().Snapshot().at(2), 3);
  Act(CloseLease{lease});
  EXPECT_EQ(log.locks().Snapshot().at(2), 2);
}

TEST_F(SavedLeasesTest, S32_ALeaseThatNoCommandLeadsToIsRefused) {
  const LeaseId first = Open(1s);
  const LeaseFacts sound = FactsOf(Open(1s));
  const auto restore = [&](auto spoil) {
    LeaseFacts spoiled = sound;
    spoil(spoiled);
    return RestoreWith(paxos::Encode(sound), paxos::Encode(spoiled));
  };
  EXPECT_EQ(restore([&](LeaseFacts& lease) { lease.id = first; }),
            "restore locks: leases out of order");
  EXPECT_EQ(restore([](LeaseFacts& lease) { lease.ttl = -1ms; }),
            "restore locks: a lease that no request leads to");
  EXPECT_EQ(restore([](LeaseFacts& lease) { lease.deadline = paxos::LogTime::max(); }),
            "restore locks: a lease that no request leads to");
  EXPECT_EQ(restore([](LeaseFacts& lease) { lease.deadline.reset(); }),
            "restore locks: a lease whose deadline does not fit its TTL");
}

TEST_F(SavedLeasesTest, S32_AWaitThatNoLockKnowsIsRefused) {
  Try(c, {X("x")});
  const LeaseId lease = Open(1s, Taking({X("x")}));
  const auto wait = [&](LeaseId id) {
    return paxos::Encode(lease) + paxos::Encode(id) + paxos::Encode(b);
  };
  EXPECT_EQ(RestoreWith(wait(lease), wait(lease.next())),
            "restore locks: a wait of a lease that no lock knows");
}

TEST_F(SavedLeasesTest, S32_ASnapshotThatIsCutShortChangesNothing) {
  Open(1s, Trying({X("x")}));
  Open(1s, Taking({X("x")}));
  const std::string bytes = log.locks().Snapshot();
  LockTable table({});
  ASSERT_TRUE(table.Restore(bytes).ok());
  for (std::size_t size = 0; size < bytes.size(); ++size)
    EXPECT_FALSE(table.Restore(bytes.substr(0, size)).ok()) << size;
  EXPECT_TRUE(table.Snapshot() == bytes);
}

TEST_F(SavedLeasesTest, S24_OnlyEndlessLeasesGoOnAndUnderNewTokens) {
  const LeaseId endless = Open(kEndless, Trying({X("x"), X("y")}));
  const LeaseId empty = Open(kEndless);
  Open(1s, Trying({X("timed")}));
  Open(kEndless, Taking({X("free"), X("x")}));
  Act(TakeInLease{empty, Taking({X("other"), X("y")})});
  LockTable restored({});
  restored.GoOnFrom(Token(1000));
  restored.CopyDurable(log.locks(), paxos::CommandIndex(1000));
  EXPECT_TRUE(restored.lease_count() == 2 && restored.IsLease(empty));
  EXPECT_EQ(restored.Held().size(), 2U);
  EXPECT_TRUE(std::get<LeaseView>(restored.Answer(DescribeLease{"y"})).lease == FactsOf(endless));
  EXPECT_TRUE(std::get<LeaseView>(restored.Answer(DescribeLease{"other"})).is_free);
  EXPECT_TRUE(restored.Answer(Check{"y", Token(1001)}) == QueryReply(TokenStanding::kValid));
  EXPECT_TRUE(restored.Answer(Check{"x", Token(1)}) == QueryReply(TokenStanding::kStale));
}

TEST_F(SavedLeasesTest, S24_AnEndlessLeaseMakesABackupCountAndIsFreedByItsNote) {
  Open(kEndless, Trying({X("x")}));
  const auto durable = std::make_shared<LockTable>(LockTableOptions{});
  durable->CopyDurable(log.locks(), log.index());
  const SavedState backup{.durable = durable};
  EXPECT_NE(backup.id(), 0U);
  ASSERT_TRUE(log.sessions().Restore(StateFrom(Token(1000), log.index(), backup)).ok());
  Act(log.Open(), FreeHeld{{"x"}, {.note = "note"}});
  EXPECT_EQ(leased().count, 1U);
  EXPECT_EQ(log.locks().lease_count(), 0U);
}

TEST_F(SavedLeasesTest, S24_ARestoreWaitsForTheLongestThatALeaseMayBeTrusted) {
  Open(kEndless);
  Open(10s, Trying({X("x")}));
  EXPECT_EQ(log.locks().LongestLeaseTtl(log.log_time() + 5s), 10s);
  Act(KeepHeld{{"x"}, {}, 90s, true});
  EXPECT_GE(log.locks().LongestLeaseTtl(log.log_time()), 99s);
}

}  // namespace
}  // namespace lockservice::objects_leases_saved_test
