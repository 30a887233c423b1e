// Named holders (S36), and several actions in one command (S37).
#include <gtest/gtest.h>

#include "tests/lockservice/objects/keys_fixture.h"

namespace lockservice {
namespace {

using namespace std::chrono_literals;

class HoldersTest : public KeysFixture {
 protected:
  explicit HoldersTest(const LockTableOptions& options = {}, std::uint32_t level = kHoldersLevel)
      : KeysFixture(options, level) {}

  bool Does(LeaseAction action) {
    Act(std::move(action));
    return std::holds_alternative<Leased>(reply);
  }
  bool Enter(const std::string& note, Mode mode = Mode::kExclusive, Ttl ttl = 1s,
             Reentry reentry = Reentry::kCounts) {
    return Does(EnterHold{{"k", mode}, {}, {note}, ttl, reentry});
  }
  bool Queue(const std::string& note) {
    return Does(EnterHold{{"k"}, {}, {note}, 1s, Reentry::kCounts, true});
  }
  bool Permits(std::vector<std::string> notes, std::uint32_t limit, Ttl ttl = 1s) {
    return Does(
        EnterHold{{"k", Mode::kPermits, 1, limit}, {}, std::move(notes), ttl, Reentry::kReplaces});
  }
  bool Leave(const std::string& note, Mode mode = Mode::kExclusive, std::uint64_t request = 0) {
    return Does(LeaveHold{"k", {}, note, mode, request});
  }
  [[nodiscard]] LockDetail Lock() const { return log.Ask<LockDetail>(DescribeLock{"k"}); }
  [[nodiscard]] LockStanding Standing(const std::string& name) const {
    return StandingOf(name, log.Ask<LeaseView>(DescribeLease{name}), 0);
  }
  static OpenLease Trying(const std::string& name, Ttl ttl) {
    return {ttl, "", Take{{{name}}, {}, Queueing::kTry}};
  }
};

TEST_F(HoldersTest, AHolderKeepsItsTokenUntilItsLastEntryIsGivenBack) {
  ASSERT_TRUE(Enter("ann"));
  const Leased first = leased();
  ASSERT_TRUE(Enter("ann"));
  EXPECT_EQ(leased().taken.value_or(Taken{}).token, first.taken.value_or(Taken{}).token);
  EXPECT_FALSE(Enter("bob") || Leave("bob"));
  EXPECT_TRUE(Leave("ann") && leased().count == 1 && IsAlive(first.lease));
  EXPECT_TRUE(Leave("ann") && leased().count == 0 && !IsAlive(first.lease));
}

TEST_F(HoldersTest, TheSameNoteOfAnotherTenantIsAnotherHolder) {
  Enter("ann");
  tenant.user = "other";
  EXPECT_FALSE(Enter("ann") || Leave("ann"));
}

TEST_F(HoldersTest, AReentryNeverShortensTheLease) {
  Enter("ann", Mode::kExclusive, 10s);
  Enter("ann", Mode::kExclusive, 1s);
  EXPECT_GE(Left(leased().lease), 10'000);
}

TEST_F(HoldersTest, ALeaveThatComesAgainFreesNeitherAnOuterEntryNorALaterGrant) {
  Enter("ann");
  Enter("ann");
  EXPECT_TRUE(Leave("ann", Mode::kExclusive, 7) && Leave("ann", Mode::kExclusive, 7));
  EXPECT_TRUE(Leave("ann", Mode::kExclusive, 8) && Enter("ann"));
  EXPECT_TRUE(Leave("ann", Mode::kExclusive, 8) && leased().count == 0);
  EXPECT_EQ(Lock().holding, 1U);
}

TEST_F(HoldersTest, AWriterMayReadButAReaderMayWriteOnlyInPlaceOfReading) {
  EXPECT_TRUE(Enter("ann") && Enter("ann", Mode::kShared) && Leave("ann"));
  EXPECT_FALSE(Enter("ann"));
  EXPECT_TRUE(Enter("bob", Mode::kShared));
  EXPECT_FALSE(Enter("ann", Mode::kExclusive, 1s, Reentry::kReplaces));
  EXPECT_TRUE(Leave("bob", Mode::kShared) &&
              Enter("ann", Mode::kExclusive, 1s, Reentry::kReplaces));
  EXPECT_EQ(Lock().holding, 1U);
}

TEST_F(HoldersTest, ADelayedCallNeitherFreesALaterGrantNorGivesUpALaterX) {
  Enter("ann");
  const LeaveHold leave{.name = "k", .note = "ann", .lease = leased().lease};
  EnterHold demotion{{"k", Mode::kShared}, {}, {"ann"}, 1s, Reentry::kReplaces, false, log.index()};
  EXPECT_TRUE(Leave("ann") && Enter("ann") && !Does(leave));
  EXPECT_TRUE(Does(demotion) && !Enter("bob", Mode::kShared));
  demotion.as_of = log.index();
  EXPECT_TRUE(Does(demotion) && Enter("bob", Mode::kShared));
}

TEST_F(HoldersTest, AHolderOfOnePermitIsNotToldThatItHasThree) {
  Permits({"a"}, 3);
  EXPECT_FALSE(Does(EnterHold{{"k", Mode::kPermits, 3, 3}, {}, {"a"}, 1s, Reentry::kReplaces}));
}

TEST_F(HoldersTest, TheQueueIsServedInOrderAndAGrantIsHeardOfOnce) {
  Enter("ann");
  EXPECT_FALSE(Queue("bob") || Queue("cat") || Queue("bob"));
  Leave("ann");
  EXPECT_FALSE(Queue("cat") || Leave("bob"));
  ASSERT_TRUE(Queue("bob"));
  EXPECT_EQ(leased().taken.value_or(Taken{}).count, 1U);
  EXPECT_LT(Left(leased().lease), 2000);
}

TEST_F(HoldersTest, GivingUpFreesOnlyAGrantThatWasNotHeardOf) {
  const LeaveHold gives_up{.name = "k", .note = "bob", .gives_up = true};
  EXPECT_TRUE(Enter("ann") && !Queue("bob") && Leave("ann") && Does(gives_up));
  EXPECT_TRUE(Queue("bob") && !Does(gives_up));
  EXPECT_EQ(Lock().holding, 1U);
}

TEST_F(HoldersTest, SeveralPermitsAreGrantedAllOrNoneAndEndEachByItself) {
  ASSERT_TRUE(Permits({"a", "b"}, 3));
  const LeaseId first = leased().lease;
  EXPECT_FALSE(Permits({"c", "d"}, 3));
  EXPECT_TRUE(Leave("a", Mode::kPermits));
  EXPECT_TRUE(!IsAlive(first) && IsAlive(NthLease(first, 1)));
}

TEST_F(HoldersTest, TheLimitFollowsTheCounterWhilePermitsAreHeld) {
  EXPECT_FALSE(Permits({"a"}, 0));
  Edit({Put(CounterOf("k"), "1")});
  EXPECT_TRUE(Permits({"a"}, 0) && !Permits({"b"}, 0));
  Edit({Put(CounterOf("k"), "3")});
  EXPECT_TRUE(Permits({"b"}, 0));
  EXPECT_EQ(Lock().limit, 3U);
  Edit({Put(CounterOf("k"), "2")});
  EXPECT_FALSE(Permits({"c"}, 0));
}

TEST_F(HoldersTest, NoTenantRaisesTheLimitUnderAnothersPermits) {
  Permits({"a"}, 1);
  tenant.user = "other";
  EXPECT_FALSE(Permits({"b"}, 2));
  EXPECT_EQ(Lock().limit, 1U);
}

TEST_F(HoldersTest, ACounterIsNotDrawnBelowZero) {
  Edit({Put(CounterOf("k"), "3")});
  EXPECT_TRUE(Does(DrawPermits{"k", 2}) && !Does(DrawPermits{"k", 2}));
  EXPECT_EQ(KeyOf(CounterOf("k")).bytes, "1");
}

TEST_F(HoldersTest, EndlessHoldersAreKnownByTheirNotesAfterARestore) {
  Permits({"a", "b"}, 3, kEndless);
  Permits({"timed"}, 3);
  LockTable copy(LockTableOptions{});
  copy.GoOnFrom(Token{100});
  copy.CopyDurable(log.locks(), log.index());
  LockTable loaded(LockTableOptions{});
  ASSERT_EQ(loaded.Restore(copy.Snapshot()).ToString(), "ok");
  EXPECT_EQ(loaded.HoldersOf(tenant, "k", "").size(), 2U);
  EXPECT_EQ(loaded.LevelOfCopy(), kHoldersLevel);
}

TEST_F(HoldersTest, ActionsTogetherOpenALeaseEach) {
  ASSERT_TRUE(Does(ActTogether{{Standing("k")}, {Trying("k", 5s), Trying("l", 1s)}}));
  EXPECT_EQ(leased().count, 2U);
  EXPECT_EQ(leased().ttl, 1s);
  EXPECT_GT(Left(leased().lease), Left(NthLease(leased().lease, 1)));
}

TEST_F(HoldersTest, ActionsTogetherDoNothingAfterARenewalThatWasNotExpected) {
  Enter("ann");
  const LeaseId lease = leased().lease;
  const ActTogether together{{Standing("k")}, {Trying("l", 1s), FreeHeld{{"k"}}}};
  Act(RenewLease{lease});
  EXPECT_FALSE(Does(together));
  EXPECT_TRUE(IsAlive(lease) && Standing("l").is_free);
}

class HoldersOfOneLeaseTest : public HoldersTest {
 protected:
  HoldersOfOneLeaseTest() : HoldersTest({.leases_max = 1}) {}
};

TEST_F(HoldersOfOneLeaseTest, PermitsAreGivenBackAndActionsCountedIfTheRoomRunsOut) {
  EXPECT_FALSE(Permits({"a", "b"}, 3));
  EXPECT_EQ(Lock().holding, 0U);
  EXPECT_TRUE(Does(ActTogether{{}, {Trying("k", 1s), Trying("l", 1s)}}) && leased().count == 1);
}

class BeforeHoldersTest : public HoldersTest {
 protected:
  BeforeHoldersTest() : HoldersTest({}, kKeysLevel) {}
};

TEST_F(BeforeHoldersTest, TheirActionsAreBadOperations) {
  Enter("ann");
  EXPECT_EQ(reply, OperationReply(LockError::kBadOperation));
}

}  // namespace
}  // namespace lockservice
