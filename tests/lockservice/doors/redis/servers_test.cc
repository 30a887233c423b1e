// What clients learn of the servers and of what is held, and how a connection ends or rests.
#include <gtest/gtest.h>

#include "tests/lockservice/doors/redis/door_fixture.h"

namespace lockservice::doors::redis {
namespace {

using namespace std::chrono_literals;

class RedisServersTest : public DoorFixture {
 protected:
  RedisServersTest() {
    for (const std::uint64_t id : {1U, 2U, 3U}) {
      const StatusResult status{.node = paxos::NodeId{id},
                                .leader = paxos::NodeId{2},
                                .redis_address = "10.0.0." + std::to_string(id) + ":6379"};
      table_.members.push_back({.node = status.node, .status = status});
      if (id == 1) table_.shown.status = status;
    }
    table_.shown.status.leader = paxos::NodeId{2};
  }
  void Pass(paxos::Duration time) {
    for (; time > 0s; time -= 20ms) {
      Advance(20ms);
      table_.Deliver();
    }
  }
  std::string Master() { return ann_.Ask("SENTINEL GET-MASTER-ADDR-BY-NAME mymaster"); }
  static std::string Address(const std::string& host) {
    return "*2\r\n$8\r\n" + host + "\r\n$4\r\n6379\r\n";
  }
};

TEST_F(RedisServersTest, TheLeaderIsTheMasterOnceItsAddressIsKnown) {
  const auto status = std::exchange(table_.members[1].status, std::nullopt);
  EXPECT_EQ(Master(), "");
  table_.members[1].status = status;
  Pass(100ms);
  EXPECT_EQ(ann_.Receive(), Address("10.0.0.2"));
  EXPECT_NE(ann_.Ask("CLUSTER NODES").find("10.0.0.2:6379@0 master - 0 0 1 connected 0-16383"),
            std::string::npos);
}

TEST_F(RedisServersTest, AServerNamesItselfIfTheLeaderHasNoRedisPort) {
  table_.members[1].status = StatusResult{};
  Master();
  Pass(100ms);
  EXPECT_EQ(ann_.Receive(), Address("10.0.0.1"));
}

TEST_F(RedisServersTest, AServerThatCannotServeNamesNoMaster) {
  table_.failure = {paxos::ErrorCode::kUnavailable, "no leader"};
  EXPECT_EQ(CodeOf(Master()), "-LOADING");
}

TEST_F(RedisServersTest, AnotherMastersNameIsUnknownAndLogged) {
  EXPECT_EQ(ann_.Ask("SENTINEL GET-MASTER-ADDR-BY-NAME other"), "*-1\r\n");
  EXPECT_NE(warnings_.at(0).find("--redis-master"), std::string::npos);
}

TEST_F(RedisServersTest, ASubscriberHearsOfALostMasterButNotOfAnElection) {
  bob_.Ask("SUBSCRIBE +switch-master");
  Pass(1s);
  table_.shown.status.leader.reset();
  Pass(3s);
  table_.shown.status.leader = paxos::NodeId{3};
  Pass(3s);
  EXPECT_EQ(bob_.Receive(), "");
  table_.members[1].status.reset();
  table_.members[1].trouble = "no answer";
  Pass(3s);
  EXPECT_TRUE(bob_.Receive().ends_with("mymaster 10.0.0.2 6379 10.0.0.3 6379\r\n"));
}

TEST_F(RedisServersTest, AsManyReplicasHaveAWriteAsAreAskedFor) {
  EXPECT_EQ(ann_.Ask("WAIT 2 1000\r\nWAITAOF 0 0 0"), ":2\r\n*2\r\n:0\r\n:0\r\n");
}

TEST_F(RedisServersTest, ADatabaseListsItsOwnKeys) {
  ann_.Ask("SETNX a1 v\r\nSETNX b1 v");
  bob_.Ask("SELECT 3\r\nSETNX a2 v");
  EXPECT_EQ(ann_.Ask("KEYS ?1\r\nDBSIZE\r\nTYPE a2"),
            "*2\r\n$2\r\na1\r\n$2\r\nb1\r\n:2\r\n+none\r\n");
  EXPECT_EQ(bob_.Ask("SCAN 0 MATCH a*"), "*2\r\n$1\r\n0\r\n*1\r\n$2\r\na2\r\n");
  EXPECT_NE(ann_.Ask("INFO keyspace").find("db0:keys=2,expires=2,avg_ttl=0\r\ndb3:keys=1,"),
            std::string::npos);
}

TEST_F(RedisServersTest, AScanGoesOnAtAnotherConnection) {
  for (int i = 1000; i <= 2000; ++i) table_.Native(Acquire{std::to_string(i)});
  EXPECT_TRUE(ann_.Ask("SCAN 0").starts_with("*2\r\n$1\r\n1\r\n*1000\r\n"));
  EXPECT_EQ(bob_.Ask("SCAN 1"), "*2\r\n$1\r\n0\r\n*1\r\n$4\r\n2000\r\n");
  EXPECT_EQ(bob_.Ask("DBSIZE"), ":1001\r\n");
}

TEST_F(RedisServersTest, AFlushNeedsItsOptionAndSparesOtherDoorsAndDatabases) {
  table_.Native(Acquire{"native"});
  ann_.Ask("SETNX a v");
  bob_.Ask("SELECT 3\r\nSETNX a v");
  EXPECT_NE(ann_.Ask("FLUSHDB").find("--redis-flush"), std::string::npos);
  commons_.options.allows_flush = true;
  EXPECT_EQ(ann_.Ask("FLUSHDB"), "+OK\r\n");
  EXPECT_TRUE(IsFree("a") && !IsFree("native") && !IsFree("redis-db3/a"));
}

TEST_F(RedisServersTest, CommandsBeforeAHalfCloseAreAnswered) {
  ann_.connection.OnBytes("SETNX a v\r\nDEL a\r\n");
  ann_.connection.OnEnded();
  EXPECT_FALSE(ann_.stream.is_closed);
  EXPECT_EQ(ann_.Receive(), ":1\r\n:1\r\n");
  EXPECT_TRUE(ann_.stream.is_closed);
}

TEST_F(RedisServersTest, CommandsBeforeAHangUpAreCarriedOut) {
  ann_.connection.OnBytes("SETNX a v\r\nSETNX b v\r\nDEL a\r\n");
  ann_.stream.is_closed = true;
  ann_.connection.OnClosed({paxos::ErrorCode::kUnavailable, "reset"});
  EXPECT_FALSE(ann_.is_gone);
  Advance({});
  Advance({});
  EXPECT_TRUE(IsFree("a") && !IsFree("b") && ann_.is_gone);
  EXPECT_EQ(commons_.lingering, 0U);
}

TEST_F(RedisServersTest, AfterAHangUpNoCommandShortensALockOrFreesALaterGrant) {
  bob_.Ask("SET a v NX EX 9");
  ann_.connection.OnBytes("SETNX c v\r\nEXPIRE c 9\r\nSET a v IFEQ v EX 1\r\nDELEX b IFEQ v\r\n");
  ann_.connection.OnEnded();
  table_.Native(
      LeaseCall{{Door::kRedis}, OpenLease{9s, "", Take{{{"b"}}, {}, Queueing::kTry, "v"}}});
  EXPECT_EQ(ann_.Receive(), ":1\r\n:1\r\n+OK\r\n:0\r\n");
  EXPECT_EQ(bob_.Ask("TTL a\r\nTTL c"), ":8\r\n:8\r\n");
}

TEST_F(RedisServersTest, OnlyAClientWhoseLongCommandMetAnOverloadRests) {
  table_.failure = {paxos::ErrorCode::kOverloaded, "full"};
  EXPECT_EQ(CodeOf(bob_.Ask("SETNX a v")), "-TRYAGAIN");
  EXPECT_EQ(CodeOf(ann_.Ask("SETNX a " + std::string(8192, 'v'))), "-TRYAGAIN");
  EXPECT_TRUE(ann_.stream.is_paused && !bob_.stream.is_paused);
  table_.failure = {};
  EXPECT_EQ(ann_.Ask("SETNX a v"), "");
  Advance(2s);
  EXPECT_EQ(ann_.Receive(), ":1\r\n");
  EXPECT_FALSE(ann_.stream.is_paused);
  EXPECT_EQ(ann_.AskWords({"ECHO", "a"}), "$1\r\na\r\n");
}

}  // namespace
}  // namespace lockservice::doors::redis
