// WATCH, MULTI and EXEC, and the forms of SET and GET.
#include <gtest/gtest.h>

#include "tests/lockservice/doors/redis/door_fixture.h"

namespace lockservice::doors::redis {
namespace {

using namespace std::chrono_literals;

class RedisMultiTest : public DoorFixture {
 protected:
  // The answer of EXEC.
  static std::string Exec(FakeClient& client, const std::string& lines) {
    client.Ask("MULTI\r\n" + lines);
    return client.Ask("EXEC");
  }
};

TEST_F(RedisMultiTest, ATransactionIsOneCallAndEachLockHasItsOwnTtl) {
  EXPECT_EQ(
      Exec(ann_, "SETNX a v\r\nEXPIRE a 1\r\nSET b w NX EX 9\r\nGET b\r\nSET c v NX\r\nDEL c"),
      "*6\r\n:1\r\n:1\r\n+OK\r\n$1\r\nw\r\n+OK\r\n:1\r\n");
  EXPECT_EQ(table_.counted.calls, 1U);
  table_.Advance(2s);
  EXPECT_TRUE(IsFree("a") && !IsFree("b") && IsFree("c"));
}

TEST_F(RedisMultiTest, ItsGrantsAreThoseOfItsConnection) {
  commons_.options.del_rule = DelRule::kOwn;

  Exec(ann_, "SET a v NX EX 9\r\nSET b v NX EX 9");
  EXPECT_EQ(ann_.Ask("DEL b"), ":1\r\n");
  EXPECT_TRUE(Exec(bob_, "DEL a").starts_with("*1\r\n-ERR"));
}

TEST_F(RedisMultiTest, AWatchedReleaseSparesTheSuccessor) {
  ann_.Ask("SET k v NX EX 1\r\nWATCH k");
  table_.Advance(2s);
  bob_.Ask("SET k w NX EX 9");
  ann_.Ask("WATCH k");  // the first one counts
  EXPECT_EQ(Exec(ann_, "DEL k"), "*-1\r\n");
  EXPECT_FALSE(IsFree("k"));
}

TEST_F(RedisMultiTest, AWatchedReleaseFreesADisputedLockFromAnyConnection) {
  ann_.Ask("SET k v NX EX 1");
  table_.Advance(2s);
  ann_.Ask("SET k w NX EX 9");
  bob_.Ask("WATCH k");
  EXPECT_EQ(Exec(bob_, "DEL k"), "*1\r\n:1\r\n");
}

TEST_F(RedisMultiTest, ALockThatChangesAfterTheLookIsLookedAtAgain) {
  gateway_.before_call = [this] { table_.Native(Acquire{"a"}); };
  EXPECT_EQ(Exec(ann_, "SET a v NX EX 9\r\nSET b v NX EX 9"), "*2\r\n$-1\r\n+OK\r\n");
  EXPECT_EQ(table_.counted.calls, 2U);
}

TEST_F(RedisMultiTest, AWaiterComesBetweenAReleaseAndANewTake) {
  ann_.Ask("SET k v NX EX 9");
  table_.Native(Acquire{"k"});
  EXPECT_EQ(Exec(ann_, "DEL k\r\nSET k w NX EX 9"), "*2\r\n:1\r\n$-1\r\n");
}

TEST_F(RedisMultiTest, NothingIsCarriedOutAfterARefusedCommandOrADiscard) {
  for (const char* wrong : {"INCR n", "SET", "KEYS *", "EVALSHA 00 0"})
    EXPECT_EQ(CodeOf(Exec(ann_, std::string("SET k v NX\r\n") + wrong)), "-EXECABORT") << wrong;
  EXPECT_EQ(ann_.Ask("MULTI\r\nSET k v NX\r\nDISCARD"), "+OK\r\n+QUEUED\r\n+OK\r\n");
  EXPECT_EQ(CodeOf(ann_.Ask("EXEC")), "-ERR");
  EXPECT_TRUE(IsFree("k"));
}

TEST_F(RedisMultiTest, APlainSetRenewsAndIsNoCache) {
  for (const char* set : {"SET k v", "SET k v PX 5", "SETEX k 9 v"})
    EXPECT_NE(ann_.Ask(set).find("is no cache"), std::string::npos) << set;
  ann_.Ask("SET k v NX EX 1");
  EXPECT_EQ(CodeOf(bob_.Ask("SET k w EX 9")), "-ERR");
  EXPECT_EQ(bob_.Ask("SETEX k 9 v\r\nSET k v KEEPTTL\r\nTTL k"), "+OK\r\n+OK\r\n:8\r\n");
}

TEST_F(RedisMultiTest, APlainSetTakesAWatchedKeyOnlyIfThatIsFree) {
  ann_.Ask("WATCH k");
  EXPECT_EQ(Exec(ann_, "SETEX k 9 v"), "*1\r\n+OK\r\n");
  bob_.Ask("WATCH k");
  EXPECT_TRUE(Exec(bob_, "SETEX k 9 w").starts_with("*1\r\n-ERR"));
  EXPECT_EQ(bob_.Ask("GET k"), "$1\r\nv\r\n");
}

TEST_F(RedisMultiTest, CommandsShowTheValueBeforeTheirEffect) {
  EXPECT_EQ(ann_.Ask("SET k v NX GET EX 1"), "$-1\r\n");
  EXPECT_EQ(bob_.Ask("SET k w NX GET EX 1"), "$1\r\nv\r\n");
  EXPECT_EQ(CodeOf(FakeClient(commons_, table_).Ask("SET k w XX GET EX 1")), "-ERR");
  EXPECT_EQ(ann_.Ask("GETEX k EX 9\r\nTTL k\r\nGETDEL k\r\nGETDEL k"),
            "$1\r\nv\r\n:8\r\n$1\r\nv\r\n$-1\r\n");
}

TEST_F(RedisMultiTest, ARenewalOfABrokenLockDoesNotShowItsOwnValue) {
  ann_.Ask("SET k v NX EX 9");
  table_.Native(Break{"k"});
  EXPECT_EQ(CodeOf(ann_.Ask("SET k v IFEQ v GET EX 60")), "-ERR");
}

TEST_F(RedisMultiTest, AtATestServerAPlainSetTakesAndSteals) {
  commons_.options.allows_flush = true;
  EXPECT_EQ(ann_.Ask("SET k v EX 9"), "+OK\r\n");
  EXPECT_EQ(bob_.Ask("SET k w\r\nGET k"), "+OK\r\n$1\r\nw\r\n");
}

TEST_F(RedisMultiTest, GetSetReplacesOnlyALockWithoutATtlOrAWaiter) {
  ann_.Ask("SETNX k v\r\nSET timed v NX EX 9");
  EXPECT_EQ(bob_.Ask("GETSET k w\r\nFENCE k w"), "$1\r\nv\r\n:3\r\n");
  EXPECT_EQ(CodeOf(bob_.Ask("GETSET timed w")), "-ERR");
  table_.Native(Acquire{"k"});
  EXPECT_EQ(CodeOf(ann_.Ask("GETSET k x")), "-ERR");
  EXPECT_EQ(ann_.Ask("MGET k timed free"), "*3\r\n$1\r\nw\r\n$1\r\nv\r\n$-1\r\n");
}

TEST_F(RedisMultiTest, APlainSetReplacesItsUsersLockWithoutATtlAsGetSetDoes) {
  ann_.Ask("SETNX k 1000");
  EXPECT_EQ(bob_.Ask("SET k 2000\r\nFENCE k 2000"), "+OK\r\n:2\r\n");
  EXPECT_EQ(Exec(ann_, "SET k 3000 KEEPTTL\r\nGET k"), "*2\r\n+OK\r\n$4\r\n3000\r\n");
  EXPECT_EQ(CodeOf(bob_.Ask("AUTH of-bob\r\nSET k 4000").substr(5)), "-ERR");
  EXPECT_EQ(ann_.Ask("SETEX k 9 5000\r\nTTL k"), "+OK\r\n:8\r\n");
  EXPECT_EQ(CodeOf(FakeClient(commons_, table_).Ask("SET k 6000")), "-ERR");
  ann_.Ask("SETNX awaited 1000");
  table_.Native(Acquire{"awaited"});
  EXPECT_EQ(CodeOf(ann_.Ask("SET awaited 2000")), "-ERR");
  EXPECT_EQ(ViewOf("awaited").holder.value_or(Holder{}).note, "1000");
}

TEST_F(RedisMultiTest, DatesCountFromTheServersTimeOfDay) {
  const std::string soon = std::to_string(ManualPlatform::kDate + 9);
  EXPECT_EQ(ann_.Ask("SET k v NX EXAT " + soon + "\r\nTTL k"), "+OK\r\n:8\r\n");
  EXPECT_EQ(CodeOf(ann_.Ask("PEXPIREAT k 9223372036854775807")), "-ERR");
  EXPECT_EQ(ann_.Ask("PEXPIREAT k " + soon), ":1\r\n");
  EXPECT_TRUE(IsFree("k"));
}

TEST_F(RedisMultiTest, MsetnxTakesAllOrNone) {
  EXPECT_EQ(ann_.Ask("MSETNX a v b w"), ":1\r\n");
  EXPECT_EQ(bob_.Ask("MSETNX c v b w"), ":0\r\n");
  EXPECT_TRUE(IsFree("c"));
}

}  // namespace
}  // namespace lockservice::doors::redis
