#include <deque>

#include "lockservice/doors/redis/scripts/redisson.h"
#include "tests/lockservice/doors/redis/door_fixture.h"

namespace lockservice::doors::redis::locks_test {

using std::chrono::milliseconds;
using std::chrono::seconds;

// Scripts of redlock 4.2, which take several keys, and of others.
const std::string kAcquire = "EVALSHA e5a322e2634ef59a516e8ea150cb085afafee684 ";
const std::string kExtend = "EVALSHA ce46f80993d5dac20dd066eb301a4e37994bdbed ";
const std::string kRelease = "EVALSHA 0f0f23b9048b36752b5be114f357ba083449f908 ";
const std::string kRedisPyExtend = "EVALSHA a4e8783852e6b949f9ef3a97212805108459a890 1 ";
const std::string kSpringObtain = "EVALSHA 175897a4e379e99e79a54937be09226f76cdcfe5 1 ";
const std::string kLaravelRefresh = "EVALSHA d5f94f1848f0c54fff99d99dbc4d54184a157c02 1 ";
const std::string kBatch = "EVALSHA 514d8d1b08387624661da2a9098d3949b633eb3a ";

using RedisLocksTest = DoorFixture;

TEST_F(RedisLocksTest, GrantsAKeyOnceEvenToTheSameValue) {
  EXPECT_EQ(ann_.Ask("SET k a NX PX 1000"), kOk);
  EXPECT_EQ(bob_.Ask("set k b px 1000 nx"), kNil);
  EXPECT_EQ(ann_.Ask("SET k a NX PX 1000"), kNil);
  EXPECT_EQ(bob_.Ask("GET k"), "$1\r\na\r\n");
}

TEST_F(RedisLocksTest, ALockOfAFewMillisecondsEndsLaterThanAskedAndNotEarlier) {
  ann_.Ask("SET k a NX PX 50");
  table_.Advance(milliseconds{50});
  EXPECT_EQ(bob_.Ask("PTTL k\r\nSET k b NX PX 50"), std::string(kZero) + kNil);
  table_.Advance(milliseconds{1});
  EXPECT_EQ(bob_.Ask("PTTL k\r\nSET k b NX PX 50"), std::string(":-2\r\n") + kOk);
}

TEST_F(RedisLocksTest, S01_TellsNoMoreTimeThanAClientMayTrust) {
  ann_.Ask("SET k a NX EX 100");
  EXPECT_EQ(ann_.Ask("PTTL k\r\nTTL k"), ":98990\r\n:98\r\n");
}

TEST_F(RedisLocksTest, ALockWithoutATtlStaysAndIsWarnedOf) {
  EXPECT_EQ(ann_.Ask("SETNX k a"), kOne);
  table_.Advance(std::chrono::days{1000});
  EXPECT_EQ(bob_.Ask("SETNX k b\r\nTTL k"), ":0\r\n:-1\r\n");
  EXPECT_EQ(warnings_.size(), 1);
}

TEST_F(RedisLocksTest, ExpireGivesATtlToALockOfThisConnection) {
  EXPECT_EQ(ann_.Ask("SETNX k a\r\nEXPIRE k 1"), ":1\r\n:1\r\n");
  table_.Advance(seconds{2});
  EXPECT_EQ(ann_.Ask("PEXPIRE k 1"), kZero);
}

TEST_F(RedisLocksTest, OnlyTheValueExtendsAndFrees) {
  ann_.Ask("SET k a NX PX 1000");
  EXPECT_EQ(bob_.Ask("SET k b IFEQ b PX 9000\r\nDELEX k IFEQ b"), std::string(kNil) + kZero);
  EXPECT_EQ(bob_.Ask("SET k a XX PX 9000\r\nSET k a IFEQ a EX 9"), std::string(kOk) + kOk);
  table_.Advance(seconds{8});
  EXPECT_EQ(bob_.Ask("DELIFEQ k a"), kOne);
  EXPECT_TRUE(IsFree("k"));
}

const std::vector<std::string> kWaysToWriteB{
    "SET k b XX PX 9000",  "SET k b PX 9000", "SETEX k 9 b",
    "SET k b XX KEEPTTL",  "SET k b KEEPTTL", "SET k b",
    "SET k b XX GET EX 9", "GETSET k b",      "MULTI\r\nSET k b EX 9\r\nEXEC"};

bool HasError(const std::string& answer) { return answer.find("-ERR") != std::string::npos; }

TEST_F(RedisLocksTest, ANewValueIsStoredOnlyForAConnectionThatHasTakenOrReadTheLock) {
  for (const std::string& way : kWaysToWriteB) {
    for (FakeClient* writer : {&ann_, &bob_}) {
      ann_.Ask("DEL k\r\nSET k a NX PX 1000");
      const Token token = ViewOf("k").holder->token;
      EXPECT_TRUE(HasError(bob_.Ask(way))) << way;
      EXPECT_EQ(bob_.Ask("GET k\r\nPTTL k"), "$1\r\na\r\n:989\r\n") << way;
      EXPECT_FALSE(HasError(writer->Ask(way))) << way;
      EXPECT_EQ(ViewOf("k").holder->note, "b") << way;
      EXPECT_EQ(ViewOf("k").holder->token, token) << way;
    }
  }
}

TEST_F(RedisLocksTest, ANewValueComesWithItsTtlAndGetsANewTokenFromFence) {
  ann_.Ask("SET k a NX PX 1000");
  EXPECT_EQ(ann_.Ask("SET k b EX 100\r\nSET k c XX KEEPTTL\r\nTTL k"), "+OK\r\n+OK\r\n:98\r\n");
  EXPECT_EQ(ann_.Ask("FENCE k a\r\nFENCE k c"), "$-1\r\n:2\r\n");
  EXPECT_EQ(ann_.Ask("SET k d\r\nTTL k\r\nDELIFEQ k d"), "+OK\r\n:-1\r\n:1\r\n");
}

TEST_F(RedisLocksTest, AReadingCountsUntilAnotherConnectionChangesTheValue) {
  ann_.Ask("SET k 0 NX EX 9");
  bob_.Ask("MGET k l");
  EXPECT_EQ(bob_.Ask("SET k 1 EX 9\r\nSET k 2 EX 9"), "+OK\r\n+OK\r\n");
  EXPECT_EQ(ann_.Ask("SET k 3 EX 9"), kOk);
  EXPECT_EQ(CodeOf(bob_.Ask("SET k 4 EX 9")), "-ERR");
}

TEST_F(RedisLocksTest, ANewValueDoesNotReachALockThatChangesHandsBeforeItsCommit) {
  ann_.Ask("SET k a NX EX 9");
  gateway_.before_call = [this] {
    table_.Native(LeaseCall{{Door::kRedis}, FreeHeld{{"k"}}});
    table_.Native(LeaseCall{{Door::kRedis}, OpenLease{seconds{9}, "", Take{.claims = {{"k"}}}}});
  };
  EXPECT_EQ(CodeOf(ann_.Ask("SET k b EX 9")), "-ERR");
  EXPECT_EQ(ViewOf("k").holder->note, "");
}

TEST_F(RedisLocksTest, ABrokenLockGetsNoNewValue) {
  ann_.Ask("SET k a NX EX 9");
  table_.Native(Break{"k"});
  for (const std::string& way : kWaysToWriteB) EXPECT_TRUE(HasError(ann_.Ask(way))) << way;
  EXPECT_EQ(ViewOf("k").holder->note, "a");
}

TEST_F(RedisLocksTest, SetXxStoresItsValueInALockWithoutATtlAndInACompanion) {
  ann_.Ask("SETNX k a");
  ann_.AskWords({"EVAL", "redis.call('get', 'k') redis.call('setex', 'last', 99, 'a')", "0"});
  EXPECT_EQ(bob_.Ask("SET k b XX EX 9\r\nSET last b XX EX 9\r\nMGET k last"),
            "+OK\r\n+OK\r\n*2\r\n$1\r\nb\r\n$1\r\nb\r\n");
}

TEST_F(RedisLocksTest, ALateClientCannotTouchItsSuccessorsLock) {
  ann_.Ask("SET k a NX PX 1000");
  table_.Advance(seconds{2});
  bob_.Ask("SET k b NX PX 1000");
  for (const char* late : {"DEL k", "UNLINK k", "PEXPIRE k 1", "EXPIRE k 0", "DELEX k"})
    EXPECT_EQ(CodeOf(ann_.Ask(late)), "-ERR") << late;
  EXPECT_EQ(CodeOf(ann_.Ask("SET k a XX PX 1")), "-ERR");
  EXPECT_EQ(bob_.Ask("PTTL k\r\nDEL k\r\nDEL k"), ":989\r\n:1\r\n:0\r\n");
}

TEST_F(RedisLocksTest, DelOfSeveralKeysFreesNoneIfOneIsAnothers) {
  ann_.Ask("SETNX a 1\r\nSETNX b 2");
  bob_.Ask("AUTH of-bob\r\nSETNX c 3");
  EXPECT_EQ(CodeOf(ann_.Ask("DEL a b c")), "-ERR");
  EXPECT_EQ(ann_.Ask("EXISTS a b c c d\r\nDEL a b a d\r\nEXISTS a b"), ":4\r\n:2\r\n:0\r\n");
}

TEST_F(RedisLocksTest, DelFreesAnyLockOfThisDoorIfTheOperatorSaysSo) {
  commons_.options.del_rule = DelRule::kAny;
  FakeClient late(commons_, table_);
  late.Ask("SET k late NX PX 1000");
  table_.Advance(seconds{2});
  ann_.Ask("SET k a NX PX 1000");
  table_.Native(Acquire{"native"});
  EXPECT_EQ(late.Ask("PEXPIRE k 100\r\nDEL k"), ":1\r\n:1\r\n");
  EXPECT_EQ(CodeOf(late.Ask("DEL native")), "-ERR");
}

TEST_F(RedisLocksTest, DelAndExpireActOnlyOnTheConnectionsLocksIfTheOperatorSaysSo) {
  commons_.options.del_rule = DelRule::kOwn;
  FakeClient strict(commons_, table_);
  ann_.Ask("SETNX k a");
  strict.Ask("SETNX own b");
  for (const char* refused : {"DEL k", "EXPIRE k 5", "DEL own k"})
    EXPECT_EQ(CodeOf(strict.Ask(refused)), "-ERR") << refused;
  EXPECT_NE(warnings_.back().find("--redis-del own"), std::string::npos);
  EXPECT_EQ(strict.Ask("DEL own"), kOne);
}

TEST_F(RedisLocksTest, DelAndExpireWorkOnAnotherConnectionOfTheSameUser) {
  ann_.Ask("SETNX k a\r\nSET l b NX PX 9000");
  EXPECT_EQ(bob_.Ask("EXPIRE k 5\r\nPEXPIRE k 1000\r\nPTTL k"), ":1\r\n:1\r\n:989\r\n");
  EXPECT_EQ(bob_.Ask("DEL k l m"), ":2\r\n");
}

TEST_F(RedisLocksTest, DelAndExpireNeverReachTheLockOfAnotherUser) {
  ann_.Ask("AUTH of-ann\r\nSETNX k a");
  bob_.Ask("AUTH of-bob");
  for (const char* refused : {"DEL k", "EXPIRE k 5"})
    EXPECT_EQ(CodeOf(bob_.Ask(refused)), "-ERR") << refused;
  EXPECT_NE(warnings_.back().find("--redis-del"), std::string::npos);
}

// The first grant of k has expired, and its holder is ann.
class RedisSuccessorTest : public DoorFixture {
 protected:
  RedisSuccessorTest() {
    ann_.Ask("SET k a NX PX 1000");
    table_.Advance(seconds{2});
  }
};

TEST_F(RedisSuccessorTest, ARefusalIsLoggedWithTheOptionAndLastsForOneGrant) {
  bob_.Ask("SET k b NX PX 1000");
  EXPECT_EQ(CodeOf(ann_.Ask("DEL k")), "-ERR");
  ASSERT_EQ(warnings_.size(), 1);
  EXPECT_NE(warnings_.back().find("--redis-del user"), std::string::npos);
  bob_.Ask("DEL k\r\nSET k b NX PX 1000");
  EXPECT_EQ(ann_.Ask("DEL k"), kOne);
}

TEST_F(RedisSuccessorTest, ALockThatExpiresAfterARefusedDelMakesNoOtherDisputed) {
  bob_.Ask("SET k b NX PX 1000\r\nSET l b NX PX 1000");
  FakeClient worker(commons_, table_);
  EXPECT_EQ(CodeOf(worker.Ask("DEL k l")), "-ERR");
  EXPECT_EQ(ann_.Ask("PTTL k"), ":989\r\n");
  table_.Advance(seconds{2});
  bob_.Ask("SET k c NX PX 1000\r\nSET l c NX PX 1000");
  EXPECT_EQ(worker.Ask("DEL k l"), ":2\r\n");
}

const std::vector<std::string> kWaysWithoutValue{
    "DEL k",
    "GETDEL k",
    "PEXPIRE k 10",
    "SET k stamp XX PX 10",
    "MULTI\r\nDEL k\r\nEXEC",
    R"lua(EVAL "return 0 + redis.call('del', KEYS[1])" 1 k)lua"};

TEST_F(RedisSuccessorTest, EachKindOfRefusalIsReportedAndEndsWithItsLock) {
  FakeClient pooled(commons_, table_);
  for (const std::string& way : kWaysWithoutValue) {
    bob_.Ask("SET k b NX PX 1000");
    EXPECT_NE(pooled.Ask(way).find("may be late"), std::string::npos) << way;
    table_.Advance(seconds{2});
    bob_.Ask("SET k c NX PX 1000");
    EXPECT_TRUE(ViewOf("k").lease->is_undisputed) << way;
    table_.Advance(seconds{2});
  }
  EXPECT_EQ(gateway_.disputes().CountOf(Door::kRedis), kWaysWithoutValue.size());
  EXPECT_NE(warnings_.front().find("the disputed lock k "), std::string::npos);
}

TEST_F(RedisSuccessorTest, ARenewalAfterARefusalEndsTheDisputeForAllButTheLateConnection) {
  for (const std::string& way : kWaysWithoutValue) {
    bob_.Ask("SET k b NX PX 1000\r\nSET k b IFEQ b PX 1000");
    EXPECT_NE(FakeClient(commons_, table_).Ask(way).find("may be late"), std::string::npos) << way;
    for (int again = 0; again < 3; ++again) {
      bob_.Ask("SET k b IFEQ b PX 1000");
      EXPECT_NE(ann_.Ask(way).find("may be late"), std::string::npos) << way;
    }
    EXPECT_FALSE(HasError(FakeClient(commons_, table_).Ask("GET k\r\n" + way))) << way;
    Advance(seconds{2});
    ann_.Ask("SET k a NX PX 1000");
    Advance(seconds{2});
  }
  EXPECT_GT(ViewOf("k").refusals, kWaysWithoutValue.size());
  Advance(std::chrono::hours{25});
  ann_.Ask("SETNX other a");
  EXPECT_EQ(ViewOf("k").refusals, 0U);
}

TEST_F(RedisLocksTest, AnEndThatTheHolderHasAskedForMakesNoLockDisputedAndNoConnectionLate) {
  for (const char* shorten :
       {"PEXPIRE k 10", "GET k\r\nSET k stamp XX PX 10", "SET k v IFEQ v PX 10"}) {
    for (int turn = 0; turn < 3; ++turn) {
      EXPECT_EQ((turn % 2 == 0 ? ann_ : bob_).Ask("SET k v NX EX 99"), kOk) << shorten;
      EXPECT_TRUE(ViewOf("k").lease.value_or(LeaseFacts{}).is_undisputed) << shorten;
      (turn % 2 == 0 ? bob_ : ann_).Ask(shorten);
      Advance(seconds{1});
    }
  }
}

TEST_F(RedisLocksTest, AShortenedLockThatIsThenExtendedOrBrokenMakesTheNextOneDisputed) {
  for (const bool is_broken : {false, true}) {
    ann_.Ask("DEL k\r\nSET k a NX EX 99\r\nEXPIRE k 5");
    if (is_broken) table_.Native(Break{"k"});
    ann_.Ask("EXPIRE k 6");
    Advance(seconds{9});
    ann_.Ask("SET k b NX EX 99");
    EXPECT_EQ(CodeOf(bob_.Ask("DEL k")), "-ERR") << is_broken;
  }
}

TEST_F(RedisLocksTest, AWaitInAFairLocksQueueIsNoReasonForADispute) {
  for (const bool dies : {false, true}) {
    bob_.Ask("SET k b NX PX 1000");
    ann_.Ask(CallOf(redisson::FairLock, "1 k 9000 c:1"));
    dies ? Advance(seconds{2}) : static_cast<void>(bob_.Ask("DEL k"));
    EXPECT_EQ(ann_.Ask(CallOf(redisson::FairLock, "1 k 9000 c:1")), kNil);
    EXPECT_EQ(FakeClient(commons_, table_).Ask("DEL k") == kOne, !dies);
  }
}

TEST_F(RedisSuccessorTest, TheOperatorCanTurnRefusalsIntoWarnings) {
  gateway_.disputes().OnlyWarn();
  for (const std::string& way : kWaysWithoutValue) {
    bob_.Ask("SET k b NX EX 100");
    FakeClient(commons_, table_).Ask(way);
    table_.Advance(seconds{1});
    EXPECT_EQ(bob_.Ask("SET k c NX PX 10"), kOk) << way;
    table_.Advance(seconds{1});
  }
  EXPECT_EQ(gateway_.disputes().CountOf(Door::kRedis), kWaysWithoutValue.size());
}

TEST_F(RedisSuccessorTest, AClientThatIsLateByTwoGrantsDoesNotEndTheDispute) {
  for (const bool comes : {false, true, false}) {
    bob_.Ask("SET k b NX PX 1000");
    EXPECT_FALSE(ViewOf("k").lease->is_undisputed);
    if (comes) ann_.Ask("DEL k");
    table_.Advance(seconds{2});
  }
}

TEST_F(RedisSuccessorTest, ARefusedScriptLeavesTheGuardOfAKeyThatItOnlyDeclares) {
  bob_.Ask("SET k b NX PX 1000\r\nSET l b NX PX 1000");
  FakeClient(commons_, table_).AskWords({"EVAL", "redis.call('del', 'k')", "2", "k", "l"});
  table_.Advance(seconds{2});
  bob_.Ask("SET l c NX PX 1000");
  EXPECT_FALSE(ViewOf("l").lease->is_undisputed);
}

TEST_F(RedisLocksTest, AGrantThatItsPoolHasFreedDoesNotMakeAConnectionLate) {
  ann_.Ask("SET k a NX PX 1000");
  bob_.Ask("DEL k\r\nSET k dies NX PX 1000");
  table_.Advance(seconds{2});
  bob_.Ask("SET k b NX PX 1000");
  EXPECT_EQ(CodeOf(ann_.Ask("DEL k")), "-ERR");
  table_.Advance(seconds{2});
  bob_.Ask("SET k c NX PX 1000");
  EXPECT_EQ(ann_.Ask("DEL k"), kOne);
}

TEST_F(RedisSuccessorTest, ALateClientIsRefusedAlsoIfTheOneBeforeItWasLate) {
  bob_.Ask("SET k b NX PX 1000");
  ann_.Ask("GET k");
  EXPECT_EQ(CodeOf(ann_.Ask("DEL k")), "-ERR");
  table_.Advance(seconds{2});
  ann_.Ask("SET k c NX PX 1000");
  EXPECT_EQ(CodeOf(bob_.Ask("DEL k")), "-ERR");
}

TEST_F(RedisSuccessorTest, WorkersThatRunLateInTurnNeverFreeTheNextOnesLock) {
  for (const std::string& way : kWaysWithoutValue) {
    for (int turn = 0; turn < 4; ++turn) {
      ASSERT_EQ((turn % 2 == 0 ? bob_ : ann_).Ask("SET k v NX PX 1000"), kOk);
      EXPECT_TRUE(HasError((turn % 2 == 0 ? ann_ : bob_).Ask(way))) << way << turn;
      Advance(seconds{2});
    }
  }
}

TEST_F(RedisSuccessorTest, ALateConnectionNeitherFreesNorRewritesAnUndisputedLock) {
  bob_.Ask("SET k b NX EX 9\r\nDEL k\r\nSET k c NX EX 9");
  ann_.Ask("GET k");
  for (const std::string& way : kWaysToWriteB) EXPECT_TRUE(HasError(ann_.Ask(way))) << way;
  for (const std::string& way : kWaysWithoutValue) EXPECT_TRUE(HasError(ann_.Ask(way))) << way;
  EXPECT_EQ(bob_.Ask("GET k\r\nTTL k"), "$1\r\nc\r\n:8\r\n");
}

TEST_F(RedisLocksTest, AnExpiryCostsAPoolInStrictRotationOneRefusalAndOneForItsLateConnection) {
  for (const std::size_t size : {2U, 3U, 4U, 5U}) {
    for (const bool is_own_expiry : {false, true}) {
      std::deque<FakeClient> pool;
      while (pool.size() < size) pool.emplace_back(commons_, table_);
      std::size_t turn = 0;
      const auto ask = [&](const char* line) { return pool[turn++ % size].Ask(line); };
      const auto count_refusals = [&] {
        int refusals = 0;
        for (int job = 0; job < 10; ++job, Advance(seconds{2}))
          refusals += ask("SET k v NX PX 1000") == kOk && ask("DEL k") == kOne ? 0 : 1;
        return refusals;
      };
      ASSERT_EQ(count_refusals(), 0);
      is_own_expiry ? ask("SET k v NX PX 1000") : ann_.Ask("SET k v NX PX 1000");
      Advance(seconds{2});
      if (is_own_expiry) ask("DEL k");
      EXPECT_LE(count_refusals(), is_own_expiry ? 2 : 1) << size;
    }
  }
}

TEST_F(RedisLocksTest, APoolThatHasShortenedOneGrantFreesTheNext) {
  for (FakeClient* taker : {&bob_, &ann_}) {
    taker->Ask("SET k a NX EX 99");
    (taker == &ann_ ? bob_ : ann_).Ask("SET k a XX PX 10");
    Advance(seconds{1});
  }
  bob_.Ask("SET k b NX EX 99");
  EXPECT_EQ(ann_.Ask("DEL k"), kOne);
}

TEST_F(RedisLocksTest, AConnectionThatHasShortenedItsOwnGrantIsLateAlsoIfItSharesOtherKeys) {
  bob_.Ask("SET other b NX EX 99");
  ann_.Ask("DEL other\r\nSET k a NX EX 99\r\nPEXPIRE k 10");
  Advance(seconds{1});
  bob_.Ask("SET k b NX EX 99");
  EXPECT_EQ(CodeOf(ann_.Ask("DEL k")), "-ERR");
}

TEST_F(RedisLocksTest, AnotherHostsConnectionIsLateAlsoIfItsExpiryHasCausedNoDispute) {
  table_.origin.address = "10.0.0.9:40312";
  for (const char* excuse : {"DEL k", "PEXPIRE k 10"}) {
    bob_.Ask("DEL k\r\nSET k dies NX PX 10");
    Advance(seconds{1});
    ann_.Ask("SET k a NX EX 9");
    (excuse[0] == 'D' ? bob_ : ann_).Ask(std::string(excuse) + "\r\n" + excuse);
    Advance(seconds{10});
    bob_.Ask("SET k b NX EX 9");
    EXPECT_TRUE(ViewOf("k").lease->is_undisputed) << excuse;
    EXPECT_EQ(CodeOf(ann_.Ask("DEL k")), "-ERR") << excuse;
  }
}

TEST_F(RedisSuccessorTest, AClientIsStillKnownToBeLateAfterItHasTriedToExtendOrToFreeByValue) {
  bob_.Ask("SET k b NX PX 1000");
  ann_.Ask("PEXPIRE k 10\r\nSET k a XX PX 1000\r\nDELIFEQ k a");
  EXPECT_EQ(CodeOf(ann_.Ask("DEL k")), "-ERR");
  table_.Advance(seconds{2});
  ann_.Ask("SET k c NX PX 1000");
  EXPECT_EQ(CodeOf(bob_.Ask("DEL k")), "-ERR");
}

TEST_F(RedisSuccessorTest, ALateClientIsRefusedIfItHasExtendedItsLockSinceTheLastRefusal) {
  bob_.Ask("SET k b NX PX 1000");
  FakeClient worker(commons_, table_);
  worker.Ask("DEL k");
  bob_.Ask("PEXPIRE k 1000");
  table_.Advance(seconds{2});
  ann_.Ask("SET k c NX PX 1000");
  EXPECT_EQ(CodeOf(bob_.Ask("DEL k")), "-ERR");
}

TEST_F(RedisSuccessorTest, ALockWithoutATtlCanBeFreedByAnyConnection) {
  bob_.Ask("SETNX k b");
  EXPECT_EQ(FakeClient(commons_, table_).Ask("DEL k"), kOne);
}

TEST_F(RedisSuccessorTest, ALockWithoutATtlRefusesALateConnectionOnlyOnce) {
  bob_.Ask("SETNX k b");
  EXPECT_EQ(CodeOf(ann_.Ask("DEL k")), "-ERR");
  EXPECT_EQ(ann_.Ask("DEL k"), kOne);
}

TEST_F(RedisSuccessorTest, ALateConnectionMayTakeOverALockWithoutATtl) {
  bob_.Ask("SETNX k b");
  EXPECT_EQ(ann_.Ask("GETSET k c"), "$1\r\nb\r\n");
}

TEST_F(RedisSuccessorTest, AnyConnectionGivesAFirstOrALongerTtlButNoShorterOne) {
  bob_.Ask("SETNX k b");
  EXPECT_EQ(ann_.Ask("EXPIRE k 1\r\nEXPIRE k 1\r\nEXPIRE k 100"), ":1\r\n:1\r\n:1\r\n");
  EXPECT_EQ(CodeOf(ann_.Ask("EXPIRE k 99")), "-ERR");
  EXPECT_EQ(ann_.Ask("TTL k"), ":98\r\n");
}

TEST_F(RedisSuccessorTest, ADelayedExtensionDoesNotShortenWhatTheHolderHasSetSince) {
  bob_.Ask("SET k b NX PX 1000");
  ann_.Ask("EXPIRE k 2");
  const Operation delayed = gateway_.last_call;
  bob_.Ask("EXPIRE k 100");
  const Pending pending = table_.Call({Door::kRedis}, delayed, std::nullopt, [](const auto&) {});
  EXPECT_EQ(bob_.Ask("TTL k"), ":98\r\n");
}

TEST_F(RedisSuccessorTest, AServerThatHasNotSeenTheTtlYetRefusesToo) {
  bob_.Ask("SETNX k b");
  gateway_.stale = ViewOf("k");
  bob_.Ask("EXPIRE k 100");
  FakeClient other(commons_, table_);
  EXPECT_EQ(CodeOf(other.Ask("DEL k")), "-ERR");
}

TEST(RedisOwnGrantsTest, ForgetsTheOldest) {
  OwnGrants grants;
  for (std::size_t i = 0; i <= 2 * OwnGrants::kRememberedMin; ++i)
    grants.Add(std::to_string(i), "", LeaseId{i + 1});
  EXPECT_EQ(grants.Find("0"), nullptr);
  EXPECT_NE(grants.Find(std::to_string(OwnGrants::kRememberedMin)), nullptr);
}

TEST_F(RedisLocksTest, TheNoteOfANativeHolderIsNoProof) {
  table_.Native(Acquire{.name = "k", .note = "a"});
  EXPECT_EQ(ann_.Ask("DELIFEQ k a\r\nPTTL k"), ":0\r\n:-1\r\n");
  for (const std::string& asked :
       std::vector<std::string>{"SET k a IFEQ a PX 9", "FENCE k a", kSpringObtain + "k a 9"})
    EXPECT_EQ(ann_.Ask(asked), kNil) << asked;
  EXPECT_EQ(CodeOf(ann_.Ask("SET k a XX PX 9")), "-ERR");
}

TEST_F(RedisLocksTest, TheValueOfAnotherUserIsNoProof) {
  ann_.Ask("AUTH of-ann\r\nSETNX k a");
  bob_.Ask("AUTH of-bob");
  EXPECT_EQ(bob_.Ask("DELIFEQ k a\r\nFENCE k a"), std::string(kZero) + kNil);
}

TEST_F(RedisLocksTest, FenceTellsTheTokenToTheHolder) {
  ann_.Ask("SET k a NX PX 1000");
  EXPECT_EQ(bob_.Ask("FENCE k a"),
            ":" + std::to_string(ViewOf("k").holder->token.value()) + "\r\n");
  EXPECT_EQ(bob_.Ask("FENCE k b\r\nFENCE other a"), std::string(kNil) + kNil);
}

TEST_F(RedisLocksTest, S19_ABrokenLockIsNeitherExtendedNorTakenUntilItEnds) {
  ann_.Ask("SET k a NX PX 1000");
  table_.Native(Break{"k"});
  EXPECT_EQ(ann_.Ask(kSpringObtain + "k a 9000\r\nPEXPIRE k 9000"), std::string(kNil) + kZero);
  EXPECT_EQ(bob_.Ask("SET k b NX PX 1000"), kNil);
  EXPECT_EQ(ann_.Ask("DEL k"), kOne);
}

TEST_F(RedisLocksTest, DatabasesNeverShareALock) {
  EXPECT_EQ(ann_.Ask("SELECT 1\r\nSETNX k a"), std::string(kOk) + kOne);
  EXPECT_FALSE(IsFree("redis-db1/k"));
  EXPECT_EQ(bob_.Ask("SETNX k a\r\nSETNX redis-db/k a\r\nSETNX redis-db1k a"),
            ":1\r\n:1\r\n:1\r\n");
  EXPECT_EQ(CodeOf(bob_.Ask("DELIFEQ redis-db1/k a")), "-ERR");
  EXPECT_EQ(bob_.Ask("SELECT 01\r\nSETNX k a"), std::string(kOk) + kZero);
  EXPECT_EQ(CodeOf(bob_.Ask("SELECT 16")), "-ERR");
}

TEST_F(RedisLocksTest, TakesAllKeysOrNone) {
  ann_.Ask("SETNX b a");
  EXPECT_EQ(bob_.Ask(kAcquire + "2 a b v 1000"), kZero);
  EXPECT_TRUE(IsFree("a"));
  EXPECT_EQ(bob_.Ask(kAcquire + "3 a c a v 1000\r\n" + kRelease + "4 a b c a v"), ":3\r\n:2\r\n");
}

TEST_F(RedisLocksTest, ABatchGivesEachKeyItsOwnValue) {
  EXPECT_EQ(ann_.Ask("SELECT 1\r\n" + kBatch + "2 b a x y 1000"), "+OK\r\n*2\r\n:1\r\n:2\r\n");
  EXPECT_EQ(ann_.Ask(kBatch + "2 c a x y 1000"), "*3\r\n:0\r\n:2\r\n$1\r\na\r\n");
  EXPECT_EQ(ann_.Ask("DELIFEQ a x\r\nDELIFEQ a y\r\nGET b"), ":0\r\n:1\r\n$1\r\nx\r\n");
}

TEST_F(RedisLocksTest, ABatchWhoseKeyIsTakenBeforeItsCommitHoldsNothing) {
  gateway_.before_call = [this] { table_.Native(Acquire{"c"}); };
  EXPECT_EQ(bob_.Ask(kBatch + "4 a b c d w x y z 1000"), "*3\r\n:0\r\n:3\r\n$1\r\nc\r\n");
  EXPECT_EQ(bob_.Ask("EXISTS a b d"), kZero);
}

TEST_F(RedisLocksTest, ABatchIsOneCallSoNoKeyAgesWhileAnotherIsTaken) {
  EXPECT_EQ(ann_.Ask(kBatch + "3 c d e x y z 1000"), "*2\r\n:1\r\n:3\r\n");
  EXPECT_EQ(table_.counted.calls, 1U);
}

TEST_F(RedisLocksTest, ObtainingALockAgainWithItsTokenChangesTheRestOfItsValue) {
  const std::string obtain = "EVALSHA eb0c00d98f6f33b4262419a509002884540f30be 1 k ";
  ann_.Ask(obtain + "ab-old 2 1000");
  for (const char* other : {"ac-new 2 9000", "ab-new 0 9000", "ab 3 9000"})
    EXPECT_EQ(bob_.Ask(obtain + other), kNil) << other;
  EXPECT_EQ(bob_.Ask(obtain + "ab-new 2 9000"), kOk);
  table_.Advance(seconds{8});
  EXPECT_EQ(ann_.Ask("DELIFEQ k ab-old\r\nDELIFEQ k ab-new"), ":0\r\n:1\r\n");
  EXPECT_FALSE(ViewOf("k").saved.has_value());
}

TEST_F(RedisLocksTest, OnlyTheValueRemovesATtlAlsoOnAServerThatIsBehind) {
  ann_.Ask("SET k a NX PX 1000");
  gateway_.stale = ViewOf("k");
  ann_.Ask("PEXPIRE k 2000");
  EXPECT_EQ(bob_.Ask(kLaravelRefresh + "k b 0\r\n" + kLaravelRefresh + "k a 0"), ":0\r\n:1\r\n");
  table_.Advance(seconds{9});
  EXPECT_EQ(bob_.Ask("TTL k"), ":-1\r\n");
}

TEST_F(RedisLocksTest, U1_ALockFromBelowTheLevelOfRenewalsKeepsItsTtlAndIsNotContested) {
  table_.levels.machine = kLeasesLevel;
  ann_.Ask("SET k a NX PX 1000\r\nSETNX endless a");
  table_.levels.machine = kLockTableLevel;
  EXPECT_EQ(CodeOf(ann_.Ask(kLaravelRefresh + "k a 0")), "-ERR");
  EXPECT_EQ(CodeOf(bob_.Ask("DEL k")), "-ERR");
  EXPECT_EQ(table_.counted.calls, 2);
  EXPECT_EQ(ann_.Ask(kLaravelRefresh + "endless a 0"), kOne);
}

TEST_F(RedisLocksTest, FreeingOrShorteningOneKeyOfAGrantLeavesTheOthers) {
  ann_.Ask(kAcquire + "3 a b c v 9000");
  EXPECT_EQ(ann_.Ask("PEXPIRE a 1\r\nDEL b\r\n" + kExtend + "1 a v 1"), ":1\r\n:1\r\n:1\r\n");
  table_.Advance(seconds{9});
  EXPECT_TRUE(IsFree("b"));
  EXPECT_FALSE(IsFree("c"));
}

TEST_F(RedisLocksTest, ExtendsAndFreesKeysOfSeveralGrantsInOneCall) {
  ann_.Ask("SET a v NX PX 10\r\nSET b v NX PX 10");
  EXPECT_EQ(bob_.Ask(kExtend + "3 a b c v 9000"), kZero);
  EXPECT_EQ(bob_.Ask(kExtend + "2 a b v 9000\r\n" + kRelease + "2 a b v"), ":2\r\n:2\r\n");
  EXPECT_EQ(table_.counted.calls, 4);
}

TEST_F(RedisLocksTest, ExtendsByAddingOrReplacingButNotWithoutATtl) {
  ann_.Ask("SET k a NX PX 1000\r\nSETNX endless a");
  EXPECT_EQ(ann_.Ask(kRedisPyExtend + "k a 1000 0\r\nPTTL k"), ":1\r\n:1979\r\n");
  EXPECT_EQ(ann_.Ask(kRedisPyExtend + "k a 1000 1\r\nPTTL k"), ":1\r\n:989\r\n");
  EXPECT_EQ(ann_.Ask(kRedisPyExtend + "endless a 1000 1"), kZero);
}

TEST_F(RedisLocksTest, RefusesWhatIsNoLockOrTooLargeAndChangesNothing) {
  for (const std::string& wrong : std::vector<std::string>{"SETEX k 0 v",
                                                           "MSETNX k v l",
                                                           "SET k v XX",
                                                           "SET k v NX XX",
                                                           "SET k v GET KEEPTTL",
                                                           "SET k v NX PX",
                                                           "SET k v NX PX 0",
                                                           "SET k v NX PX 1.5",
                                                           "SET k v NX PX 1 EX 1",
                                                           "SET k v NX EX 31622401",
                                                           "SET k v NX EX 9223372036854775807",
                                                           "SET k v IFEQ w PX 1",
                                                           "SETNX \"\" v",
                                                           "SETNX k",
                                                           "SETNX " + std::string(513, 'k') + " v",
                                                           "EXPIRE k 1 NX",
                                                           "EXPIRE k x",
                                                           "DELEX k IFNE v",
                                                           kAcquire + "0 v 1",
                                                           kAcquire + "1 k v",
                                                           kAcquire + "9 k",
                                                           kAcquire + "-1 k",
                                                           kAcquire + "1 k v 0",
                                                           kBatch + "2 k k v w 1",
                                                           kBatch + "2 k l v 1",
                                                           "INCR k"})
    EXPECT_EQ(CodeOf(ann_.Ask(wrong)), "-ERR") << wrong;
  EXPECT_EQ(CodeOf(ann_.AskWords({"SETNX", "k", std::string(kNoteBytesMax + 1, 'v')})), "-ERR");
  EXPECT_EQ(table_.counted.calls + table_.counted.reads, 0);
}

TEST_F(RedisLocksTest, AsksClientsToRepeatOnlyWhatWasSurelyNotDone) {
  table_.failure = {paxos::ErrorCode::kUnavailable, "no leader"};
  EXPECT_EQ(ann_.Ask("SETNX k a\r\nEXISTS k l"), "-LOADING no leader\r\n-LOADING no leader\r\n");
  table_.failure = {paxos::ErrorCode::kOverloaded, "full"};
  EXPECT_EQ(ann_.Ask("SETNX k a"), "-TRYAGAIN full\r\n");
  table_.failure = {paxos::ErrorCode::kTimeout, "unknown"};
  EXPECT_EQ(ann_.Ask("SETNX k a"), "-ERR unknown\r\n");
}

// ---- what it costs, and servers that are behind

TEST_F(RedisLocksTest, PollingWritesNothing) {
  ann_.Ask("SET k a NX PX 1000");
  for (FakeClient* client : {&ann_, &bob_})
    client->Ask("SET k b NX PX 9\r\n" + kAcquire + "1 k b 9\r\n" + kRelease + "1 k b");
  EXPECT_EQ(table_.counted.calls, 1);
}

TEST_F(RedisLocksTest, ACycleIsTwoCallsAndNoReadAlsoOnAServerThatIsOneCallBehind) {
  for (int cycle = 0; cycle < 3; ++cycle) {
    const LeaseView before = ViewOf("k");
    EXPECT_EQ(ann_.Ask("SET k a NX PX 1000"), kOk);
    gateway_.stale = before;
    const LeaseView held = ViewOf("k");
    EXPECT_EQ(ann_.Ask("DELIFEQ k a"), kOne);
    gateway_.stale = held;
  }
  EXPECT_EQ(table_.counted.calls, 6);
  EXPECT_EQ(table_.counted.reads, 0);
}

TEST_F(RedisLocksTest, AStaleHolderNeitherBlocksNorFailsTheClient) {
  ann_.Ask("SETNX k a");
  gateway_.stale = ViewOf("k");
  ann_.Ask("DEL k");
  EXPECT_EQ(bob_.Ask("SETNX k a"), kOne);
  EXPECT_EQ(ann_.Ask("SET k a XX PX 1000\r\nDELIFEQ k a"), std::string(kOk) + kOne);
}

TEST_F(RedisLocksTest, AServerThatSeesNoHolderGrantsNothingTwice) {
  gateway_.stale = LeaseView{};
  ann_.Ask("SETNX k a");
  EXPECT_EQ(bob_.Ask("SETNX k b\r\n" + kSpringObtain + "k b 9"), std::string(kZero) + kNil);
  EXPECT_EQ(bob_.Ask(kSpringObtain + "k a 9\r\nDELIFEQ k a"), ":1\r\n:1\r\n");
}

TEST_F(RedisLocksTest, ADelayedReleaseCannotFreeALaterGrantWithTheSameValue) {
  ann_.Ask("SETNX k a");
  bob_.Ask("DELIFEQ k a");
  const Operation delayed = gateway_.last_call;
  ann_.Ask("SETNX k a");
  const Pending pending = table_.Call({Door::kRedis}, delayed, std::nullopt, [](const auto&) {});
  table_.Deliver();
  EXPECT_FALSE(IsFree("k"));
}

TEST_F(RedisLocksTest, ANewTimeStampExtendsALockFromAnyConnectionIfTheOperatorSaysSo) {
  commons_.options.del_rule = DelRule::kAny;
  ann_.Ask("SET k 10:00 NX PX 1000");
  EXPECT_EQ(bob_.Ask("SET k 10:01 XX PX 9000\r\nGET k"), "+OK\r\n$5\r\n10:01\r\n");
  table_.Advance(seconds{8});
  EXPECT_FALSE(IsFree("k"));
}

TEST_F(RedisLocksTest, ANewTimeStampOfAnEarlierHolderShortensNothing) {
  ann_.Ask("SET k a NX PX 1000");
  table_.Advance(seconds{2});
  bob_.Ask("SET k b NX EX 9\r\nDEL k\r\nSET k c NX EX 9");
  ann_.Ask("SET k a2 XX PX 10");
  table_.Advance(seconds{8});
  EXPECT_FALSE(IsFree("k"));
}

}  // namespace lockservice::doors::redis::locks_test
