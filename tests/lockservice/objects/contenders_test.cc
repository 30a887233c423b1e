// What came with kContendersLevel.
#include "lockservice/objects/leases/upkeep.h"
#include "tests/lockservice/objects/keys_fixture.h"

namespace lockservice::objects_contenders_test {
namespace {

using namespace std::chrono_literals;

class ContendersTest : public KeysFixture {
 protected:
  ContendersTest() : KeysFixture({.leases_max = 5}, kContendersLevel) { space = KeySpace::kTree; }

  KeyRecord Contend(const std::string& stem) {
    Edit({PutKey{.name = "/" + stem,
                 .lease = Open(1h),
                 .claim = KeyClaim{"p", "/~"},
                 .is_sequential = true,
                 .shows = PutShows::kWrittenWithoutBytes}});
    return edited().results.at(0).page.keys.at(0);
  }
  bool IsValid(const KeyRecord& key) { return log.Check("p", key.token.value()) == "valid"; }
  bool Does(const detail::UpkeepAction& action) {
    Act(detail::CallFor(action).action);
    return leased().count == 1;
  }
};

TEST_F(ContendersTest, S34_ATokenIsValidOnlyOnceItsTurnHasCome) {
  const KeyRecord first = Contend("lock-");
  const KeyRecord second = Contend("lock-");
  Write(a, PutValue{"v", ""}, {HeldWith{"p", second.token}});
  EXPECT_TRUE(std::holds_alternative<Denied>(reply));
  EXPECT_EQ(log.Ask<LockDetail>(DescribeLock{"p"}).waiters.at(0).session, second.lease);
  EXPECT_EQ(log.Ask<EventPage>(ReadEvents{"p"}).events.size(), 1U);
  Act(CloseLease{first.lease});
  EXPECT_TRUE(IsValid(second));
  EXPECT_EQ(log.Ask<EventPage>(ReadEvents{"p"}).events.back().token, second.token);
}

TEST_F(ContendersTest, S34_ReadersAndUnknownRecipesDoNotWaitForEachOther) {
  for (const char* stem : {"a__rlock__", "b__rlock__", "my-lock-"})
    EXPECT_TRUE(IsValid(Contend(stem))) << stem;
  for (const char* stem : {"c__lock__", "d__rlock__"}) EXPECT_FALSE(IsValid(Contend(stem))) << stem;
}

TEST_F(ContendersTest, S34_AllReadersUpToTheNextWriterGetTheirTurnTogether) {
  const KeyRecord writer = Contend("a__lock__");
  const KeyRecord one = Contend("b__rlock__");
  const KeyRecord other = Contend("c__rlock__");
  const KeyRecord next_writer = Contend("d__lock__");
  const KeyRecord late = Contend("e__rlock__");
  Act(CloseLease{writer.lease});
  EXPECT_TRUE(IsValid(one) && IsValid(other));
  EXPECT_FALSE(IsValid(next_writer) || IsValid(late));
}

TEST_F(ContendersTest, ALeaseThatIsMadeToExpireLeavesItsLockDisputed) {
  tenant.door = Door::kRedis;
  const OpenLease take{1h, "", Take{.claims = {X("k")}, .queueing = Queueing::kTry}};
  Act(take);
  const LeaseId first = leased().lease;
  EXPECT_TRUE(Does(detail::ExpireLease{first}));
  EXPECT_FALSE(Does(detail::ExpireLease{first}));
  Act(take);
  EXPECT_FALSE(log.Ask<LeaseView>(DescribeLease{"k"})
                   .lease.value_or(LeaseFacts{.is_undisputed = true})
                   .is_undisputed);
}

class LeaseReserveTest : public KeysFixture {
 protected:
  LeaseReserveTest()
      : KeysFixture({.note_bytes_max = 1 << 20, .leases_max = 16}, kContendersLevel) {}

  bool Takes(const std::string& name, std::size_t note_bytes) {
    Act(OpenLease{1h, "", Take{.claims = {X(name)}, .note = std::string(note_bytes, 'n')}});
    return std::holds_alternative<Leased>(reply);
  }

  int OpenAllAs(const std::string& user) {
    tenant.user = user;
    for (int opened = 0;; ++opened) {
      Act(OpenLease{1h});
      if (!std::holds_alternative<Leased>(reply)) return opened;
    }
  }
};

TEST_F(LeaseReserveTest, AUserWhoLeaksLeasesLeavesSomeForOthers) {
  EXPECT_EQ(OpenAllAs("leaker"), 16);
  EXPECT_EQ(OpenAllAs("ann"), 2);
  EXPECT_EQ(OpenAllAs("bob"), 2);
  EXPECT_EQ(OpenAllAs("eve"), 0);
}

TEST_F(LeaseReserveTest, LongNotesLeaveRoomForShortOnes) {
  for (char name = 'a'; name < 'a' + 16; ++name) ASSERT_TRUE(Takes({name}, 1 << 16));
  tenant.user = "another";
  EXPECT_FALSE(Takes("x", 100));
  EXPECT_TRUE(Takes("x", 10));
}

TEST_F(LeaseReserveTest, U1_BelowItsLevelThereIsNoReserve) {
  log.RaiseLevel(kHoldersLevel);
  EXPECT_EQ(OpenAllAs("leaker"), 16);
  EXPECT_EQ(OpenAllAs("ann"), 0);
}

TEST_F(ContendersTest, U1_BelowItsLevelEveryTokenIsValid) {
  log.RaiseLevel(kHoldersLevel);
  Contend("lock-");
  EXPECT_TRUE(IsValid(Contend("lock-")));
}

TEST_F(ContendersTest, SequenceNumbersStepOverNodesThatWereCopiedIn) {
  Edit({Put("/lock-0000000002", ""), Put("/lock-0000000003", "")});
  EXPECT_EQ(Contend("lock-").name, "/lock-0000000005");
}

TEST_F(ContendersTest, OnlyAnIdleSessionIsRevokedAndThenTakesNothing) {
  Try(a, {X("k")});
  EXPECT_FALSE(Does(detail::RevokeIfIdle{a}));
  EXPECT_FALSE(Does(detail::RevokeIfIdle{})) << "keys without a lease have the id 0";
  EXPECT_FALSE(Does(detail::RevokeIfIdle{Contend("lock-").lease}));
  const LeaseId idle = Open(1h);
  EXPECT_TRUE(Does(detail::RevokeIfIdle{idle}));
  EXPECT_EQ(Edit({Put("/late", "", idle)}), EditFault::kNoLease);
}

TEST_F(ContendersTest, OnlyOneMasterIsNamedInAnEpoch) {
  EXPECT_TRUE(Does(detail::RedisMaster{1, paxos::NodeId{2}}));
  EXPECT_FALSE(Does(detail::RedisMaster{1, paxos::NodeId{3}}));
}

TEST_F(ContendersTest, S37_ActionsTogetherDoNothingWithoutRoomForAll) {
  ActTogether together;
  for (const char* name : {"a", "b", "c", "d", "e", "f"})
    together.steps.emplace_back(OpenLease{1s, "", Take{{X(name)}, {}, Queueing::kTry}});
  Act(together);
  EXPECT_EQ(reply, OperationReply(LockError::kTooManyLocks));
  EXPECT_EQ(log.locks().lease_count(), 0U);
}

}  // namespace
}  // namespace lockservice::objects_contenders_test
