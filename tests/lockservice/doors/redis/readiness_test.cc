// What health checks are told, and when a client is sent away.
#include "tests/lockservice/doors/redis/door_fixture.h"

namespace lockservice::doors::redis::readiness_test {

using RedisReadinessTest = DoorFixture;

TEST_F(RedisReadinessTest, AServerThatServesIsAMaster) {
  EXPECT_EQ(ann_.Ask("PING\r\nROLE"), "+PONG\r\n*3\r\n$6\r\nmaster\r\n:0\r\n*0\r\n");
  const std::string info = ann_.Ask("INFO replication");
  EXPECT_NE(info.find("role:master\r\n"), std::string::npos);
  EXPECT_NE(info.find("loading:0\r\n"), std::string::npos);
}

TEST_F(RedisReadinessTest, AServerThatRefusesLocksFailsEachCheck) {
  table_.failure = {paxos::ErrorCode::kUnavailable, "why"};
  EXPECT_EQ(ann_.Ask("PING\r\nROLE"), "-LOADING why\r\n-LOADING why\r\n");
  const std::string info = ann_.Ask("INFO replication");
  EXPECT_EQ(info.find("role:master"), std::string::npos);
  EXPECT_NE(info.find("loading:1\r\n"), std::string::npos);
  EXPECT_FALSE(ann_.stream.is_closed);
}

TEST_F(RedisReadinessTest, AServerThatIsCutOffSaysSoOnceAndHangsUp) {
  table_.failure = {paxos::ErrorCode::kUnavailable, "why"};
  table_.cut_off = true;
  for (const std::string command : {"PING", "ROLE", "INFO", "GET k", "SET k a NX PX 1000"}) {
    FakeClient client(commons_, table_);
    EXPECT_EQ(client.Ask("SELECT 1"), kOk);
    const std::string answer = client.Ask(command + "\r\nSELECT 2");
    EXPECT_TRUE(command == "INFO" || answer == "-LOADING why\r\n") << answer;
    EXPECT_TRUE(client.stream.is_closed) << command;
  }
}

TEST_F(RedisReadinessTest, ADelUnderWayIsAnsweredBeforeTheHangUpButARenewalIsNot) {
  ASSERT_EQ(ann_.Ask("SET k a NX PX 1000"), kOk);
  table_.failure = {paxos::ErrorCode::kTimeout, "the outcome is unknown"};
  ann_.connection.OnBytes("DEL k\r\n");
  bob_.connection.OnBytes("SET k a IFEQ a PX 1000\r\n");
  table_.cut_off = true;
  ann_.connection.SendAway();
  bob_.connection.SendAway();
  EXPECT_EQ(ann_.Receive(), "-ERR the outcome is unknown\r\n");
  EXPECT_EQ(bob_.Receive(), "");
  EXPECT_TRUE(ann_.stream.is_closed && bob_.stream.is_closed);
}

TEST_F(RedisReadinessTest, ADelThatHasFreedSomeKeysIsNotToldToTryAgain) {
  LockOutcome outcome;
  outcome.freed = 1;
  outcome.failure = {paxos::ErrorCode::kUnavailable, "nothing was done"};
  std::string answer;
  WriteOutcome({answer, Resp::k2}, Caller{}, {Verb::kFree, Wording::kFreedCount}, outcome);
  EXPECT_EQ(CodeOf(answer), "-ERR");
}

}  // namespace lockservice::doors::redis::readiness_test
