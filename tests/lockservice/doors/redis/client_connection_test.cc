#include "tests/lockservice/doors/redis/door_fixture.h"

namespace lockservice::doors::redis::client_connection_test {

using RedisConnectionTest = DoorFixture;

std::string Times(std::size_t count, const std::string& text) {
  std::string all;
  for (; count > 0; --count) all += text;
  return all;
}

TEST_F(RedisConnectionTest, AnswersInOrderWhateverThePieces) {
  for (const char byte : std::string("SETNX k a\r\nPING\r\nGET k\r\nDEL k\r\nECHO e\r\nGET k\r\n"))
    ann_.connection.OnBytes({&byte, 1});
  EXPECT_EQ(ann_.Receive(), ":1\r\n+PONG\r\n$1\r\na\r\n:1\r\n$1\r\ne\r\n$-1\r\n");
}

TEST_F(RedisConnectionTest, HoldsBackAClientThatSendsFasterThanItIsServed) {
  ann_.connection.OnBytes("GET k\r\n" + Times(3000, "PING\r\n"));
  EXPECT_TRUE(ann_.stream.is_paused);
  EXPECT_EQ(ann_.Receive(), kNil + Times(3000, "+PONG\r\n"));
  EXPECT_FALSE(ann_.stream.is_paused);
}

TEST_F(RedisConnectionTest, HoldsBackAClientThatDoesNotRead) {
  const std::string info = ann_.Ask("INFO");
  ann_.connection.OnBytes(Times(5000, "INFO\r\n"));
  EXPECT_LE(ann_.stream.queue.size(), ClientConnection::kUnsentBytesMax + info.size());
  EXPECT_TRUE(ann_.stream.is_paused);
  EXPECT_EQ(ann_.Receive().size(), 5000 * info.size());
  EXPECT_FALSE(ann_.stream.is_paused);
}

TEST_F(RedisConnectionTest, UnreadAnswersCountInTheBudgetOfTheStreams) {
  Budget& budget = gateway_.budgets().stream_bytes;
  budget.SetLimit(400'000);
  ann_.Ask("SET k " + std::string(60'000, 'v') + " NX PX 9000");
  const std::string long_read = "MGET" + Times(10, " k") + "\r\n";
  for (FakeClient* client : {&ann_, &bob_}) {
    client->connection.OnBytes(long_read);
    table_.Deliver();
  }
  EXPECT_GT(budget.used(), 0U);
  EXPECT_TRUE(bob_.stream.is_closed);
  EXPECT_EQ(budget.refusals(), 1U);
  EXPECT_GT(ann_.Receive().size(), 600'000U);
  EXPECT_EQ(budget.used(), 0U);
}

TEST_F(RedisConnectionTest, MayGoWhileACommandIsUnderWay) {
  FakeClient(commons_, table_).connection.OnBytes("SETNX k a\r\nSETNX l a\r\n");
  EXPECT_EQ(bob_.Ask("EXISTS k\r\nEXISTS l"), ":1\r\n:0\r\n");
}

TEST_F(RedisConnectionTest, AnswersWhatCameBeforeAProtocolErrorAndCloses) {
  EXPECT_EQ(ann_.Ask("SETNX k a\r\n*x\r\nDEL k"),
            ":1\r\n-ERR Protocol error: invalid multibulk length\r\n");
  EXPECT_TRUE(ann_.stream.is_closed);
  EXPECT_FALSE(IsFree("k"));
}

TEST_F(RedisConnectionTest, DoesNothingAfterQuit) {
  EXPECT_EQ(ann_.Ask("QUIT\r\nSETNX k a"), kOk);
  EXPECT_TRUE(IsFree("k"));
}

TEST_F(RedisConnectionTest, NeverReadsTheBodyOfAnHttpRequest) {
  EXPECT_EQ(ann_.Ask("POST / HTTP/1.1\r\n\r\nSETNX k a"), "");
  bob_.Ask("PUT / HTTP/1.1\r\nHost: localhost\r\n\r\nSETNX k a");
  EXPECT_TRUE(ann_.stream.is_closed && bob_.stream.is_closed);
  EXPECT_TRUE(IsFree("k"));
}

TEST_F(RedisConnectionTest, CarriesOutNoCommandOfATransactionThatHasOneForACache) {
  EXPECT_EQ(ann_.Ask("MULTI\r\nSETNX k a"), "+OK\r\n+QUEUED\r\n");
  EXPECT_EQ(CodeOf(ann_.Ask("INCR n")), "-ERR");
  EXPECT_EQ(CodeOf(ann_.Ask("EXEC")), "-EXECABORT");
  EXPECT_EQ(ann_.Ask("MULTI\r\nDISCARD\r\nEXISTS k"), "+OK\r\n+OK\r\n:0\r\n");
}

TEST_F(RedisConnectionTest, HelloChoosesTheVersion) {
  EXPECT_TRUE(ann_.Ask("HELLO 3 SETNAME n").starts_with("%7\r\n"));
  EXPECT_EQ(CodeOf(ann_.Ask("HELLO 4")), "-NOPROTO");
  EXPECT_EQ(CodeOf(ann_.Ask("HELLO 2 AUTH x")), "-ERR");
  EXPECT_EQ(ann_.Ask("GET k\r\nCLIENT GETNAME\r\nCONFIG GET x"), "_\r\n$1\r\nn\r\n%0\r\n");
  EXPECT_TRUE(ann_.Ask("HELLO 2").starts_with("*14\r\n"));
}

TEST_F(RedisConnectionTest, AsksForAPasswordAndTakesItInEachForm) {
  gateway_.has_rules = true;
  EXPECT_EQ(ann_.Ask("PING\r\nSETNX k a"), "+PONG\r\n-NOAUTH Authentication required.\r\n");
  for (const char* form :
       {"AUTH of-ann", "AUTH ann of-ann", "AUTH default of-ann", "HELLO 2 AUTH default of-ann"}) {
    FakeClient client(commons_, table_);
    client.Ask(form);
    EXPECT_EQ(client.Ask("SETNX k a"), kOne) << form;
    EXPECT_EQ(ViewOf("k").lease->tenant, (Tenant{Door::kRedis, "ann"}));
    client.Ask("DEL k");
  }
}

TEST_F(RedisConnectionTest, AWrongPasswordChangesNothing) {
  gateway_.has_rules = true;
  ann_.Ask("AUTH of-ann");
  for (const char* wrong : {"AUTH guess", "AUTH bob of-ann", "HELLO 3 AUTH ann guess"})
    EXPECT_EQ(CodeOf(ann_.Ask(wrong)), "-WRONGPASS") << wrong;
  EXPECT_EQ(ann_.Ask("SETNX k a\r\nSET k a NX"), std::string(kOne) + kNil);
}

TEST_F(RedisConnectionTest, APasswordThatNobodyChecksIsAnErrorAsInRedis) {
  gateway_.ignores_tokens = true;
  EXPECT_TRUE(ann_.Ask("AUTH nonsense").starts_with("-ERR AUTH <password> called without any"));
  for (const char* named : {"AUTH ann nonsense", "HELLO 3 AUTH ann nonsense"})
    EXPECT_EQ(CodeOf(ann_.Ask(named)), "-WRONGPASS") << named;
  EXPECT_EQ(ann_.Ask("AUTH default nonsense\r\nSETNX k a"), std::string(kOk) + kOne);
}

TEST_F(RedisConnectionTest, ACertificateNeedsNoPassword) {
  gateway_.has_rules = true;
  ann_.stream.certificate = paxos::net::Certified{.user = "ann"};
  EXPECT_EQ(ann_.Ask("SETNX k a"), kOne);
}

TEST_F(RedisConnectionTest, AReaderIsToldThatItMayNotTakeABusyLock) {
  gateway_.has_rules = true;
  ann_.Ask("AUTH of-ann\r\nSETNX k a");
  EXPECT_EQ(bob_.Ask("AUTH of-reader\r\nEXISTS k"), std::string(kOk) + kOne);
  EXPECT_EQ(CodeOf(bob_.Ask("SETNX k b")), "-NOPERM");
}

// ---- scripts

const std::string kDelete =
    "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";

TEST_F(RedisConnectionTest, KnowsTheUsualScriptsHoweverTheyAreLaidOut) {
  ann_.Ask("SETNX k a");
  const std::string extend =
      "-- extend\nif (redis.call(\"GET\",KEYS[1])==ARGV[1]) then\r\n"
      "\tredis.call(\"Expire\",KEYS[1],ARGV[2]); return 1 -- yes\nelse return 0 end";
  EXPECT_EQ(bob_.AskWords({"EVAL", extend, "1", "k", "a", "100"}), kOne);
  EXPECT_EQ(bob_.Ask("TTL k"), ":98\r\n");
  EXPECT_EQ(bob_.AskWords({"EVAL", kDelete, "1", "k", "b"}), kZero);
  EXPECT_EQ(bob_.AskWords({"EVAL", kDelete, "1", "k", "a"}), kOne);
}

TEST_F(RedisConnectionTest, LearnsAndForgetsTheHashOfAScript) {
  const std::string sha1 = Sha1Of(kDelete);
  EXPECT_EQ(CodeOf(ann_.Ask("EVALSHA " + sha1 + " 1 k a")), "-NOSCRIPT");
  EXPECT_EQ(ann_.AskWords({"SCRIPT", "LOAD", kDelete}), "$40\r\n" + sha1 + "\r\n");
  EXPECT_EQ(bob_.Ask("EVALSHA " + sha1 + " 1 k a"), kZero);
  EXPECT_EQ(
      bob_.Ask("SCRIPT FLUSH\r\nSCRIPT EXISTS C3F8721CBB97F72BC19E972846BD7AAF91901658 " + sha1),
      "+OK\r\n*2\r\n:1\r\n:0\r\n");
}

TEST_F(RedisConnectionTest, WithoutLuaRefusesAScriptThatOnlyLooksKnown) {
  commons_.options.runs_lua = false;
  for (const std::string& script :
       {kDelete + " + 1", "--[[ ]] return 1\n" + kDelete, "--\rreturn 1\n" + kDelete,
        "re turn" + kDelete, kDelete + "'", std::string()})
    EXPECT_TRUE(ann_.AskWords({"EVAL", script, "1", "k", "a"}).starts_with("-ERR unknown script"));
  EXPECT_EQ(warnings_.size(), 6);
}

TEST_F(RedisConnectionTest, AScriptTakesALockWithoutATtlOrRemovesIt) {
  const std::string sherlock_acquire = "EVALSHA 7bcdefae3714859f68f1f2377bddae74a1af9391 1 ";
  const std::string laravel_refresh = "EVALSHA d5f94f1848f0c54fff99d99dbc4d54184a157c02 1 ";
  EXPECT_EQ(ann_.Ask(sherlock_acquire + "k a -1\r\nTTL k"), ":1\r\n:-1\r\n");
  EXPECT_EQ(ann_.Ask(laravel_refresh + "k a 100"), kOne);
  EXPECT_EQ(ann_.Ask(laravel_refresh + "k a 0"), kOne);
  EXPECT_EQ(ann_.Ask("TTL k"), ":-1\r\n");
}

TEST_F(RedisConnectionTest, AScriptWithArgumentsAmongItsKeysNeedsThemAll) {
  const std::string warlock_touch = "EVALSHA 78d3bb55c589f1b2edf66f3527f5017f8dfcd6bb ";
  for (const char* call : {"0", "0 1000 a", "1 k", "2 k 1000"})
    EXPECT_EQ(CodeOf(ann_.Ask(warlock_touch + call)), "-ERR") << call;
}

TEST(RedisScriptsTest, KeepsTheCaseOfStringsThatAreCompared) {
  EXPECT_EQ(Normalize("redis.pcall('SET', 'YES', 'Px')"),
            R"(redis . pcall ( "set" , "YES" , "px" ) )");
}

TEST(RedisScriptsTest, ComputesSha1) {
  EXPECT_EQ(Sha1Of("abc"), "a9993e364706816aba3e25717850c26c9cd0d89d");
}

TEST(RedisScriptsTest, BoundsWhatItLearnsAndQuotes) {
  Scripts scripts;
  for (std::size_t i = 0; i <= Scripts::kLearnedMax; ++i) {
    ASSERT_NE(scripts.Load(std::to_string(i), kDelete), nullptr);
    scripts.WarningAbout(std::to_string(i), "text");
  }
  EXPECT_EQ(scripts.Find("0"), nullptr);
  EXPECT_EQ(scripts.WarningAbout("1000", "a"), scripts.WarningAbout("1001", "b"));
}

TEST(RedisScriptsTest, ScriptsWithOneNormalFormDoTheSame) {
  for (const ReleasedScript& one : ReleasedScripts()) {
    for (const ReleasedScript& other : ReleasedScripts())
      EXPECT_TRUE(one.digest != other.digest || one.script == other.script) << one.sha1;
  }
}

}  // namespace lockservice::doors::redis::client_connection_test
