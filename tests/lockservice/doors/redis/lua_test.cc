// Scripts that the door does not know.
#include "lockservice/doors/redis/scripts/lua.h"

#include <list>
#include <random>

#include "lockservice/doors/redis/scripts/pattern_work.h"
#include "tests/lockservice/doors/redis/door_fixture.h"

namespace lockservice::doors::redis::lua_test {
namespace {

using namespace std::chrono_literals;

const std::string kTake = "redis.call('set', KEYS[1], ARGV[1], 'NX', 'PX', 1000) ";
const std::string kIfMine = "local value = redis.call('get', KEYS[1]) if value == ARGV[1] then ";

class RedisLuaTest : public DoorFixture {
 protected:
  std::string Eval(const std::string& script) {
    return ann_.AskWords({"EVAL", script, "1", "k", "mine"});
  }
  void ExpectRefused(const std::string& script, std::string_view reason) {
    const std::string answer = Eval(script);
    EXPECT_TRUE(answer.starts_with('-') && answer.find(reason) != std::string::npos)
        << script << ": " << answer;
    EXPECT_TRUE(IsFree("k")) << script;
  }
};

TEST_F(RedisLuaTest, TakesALockThatHasATokenAndATtl) {
  EXPECT_EQ(Eval("if redis.call('exists', KEYS[1]) == 0 then redis.call('set', KEYS[1], ARGV[1]) "
                 "return redis.call('pexpire', KEYS[1], 1000) end"),
            kOne);
  EXPECT_EQ(bob_.Ask("FENCE k mine"), kOne);
  Advance(2s);
  EXPECT_TRUE(IsFree("k"));
}

TEST_F(RedisLuaTest, ConvertsValuesAsRedisDoes) {
  EXPECT_EQ(Eval("return {true, false, 2.9, ARGV[1]:match('^(.-)n'), {ok = 'A\\nB'}, {err = 'E'}, "
                 "redis.call('mget', 'k'), nil, 1}"),
            "*7\r\n:1\r\n$-1\r\n:2\r\n$2\r\nmi\r\n+A B\r\n-E\r\n*1\r\n$-1\r\n");
}

TEST_F(RedisLuaTest, AScriptThatStoresOtherDataOrFailsDoesNothing) {
  ExpectRefused(kTake + "redis.pcall('hset', KEYS[1], 'a', 1)", "a hash other than Redisson's");
  ExpectRefused(kTake + "redis.pcall('sadd', KEYS[1], 'a')",
                "'sadd', but Quorate keeps only locks");
  ExpectRefused(kTake + "for i = 1, 64 do pcall(redis.call, 'get', i) end", "at most 64 keys");
  ExpectRefused(kTake + "error('oops')", "oops");
  ExpectRefused("redis.call('set', KEYS[1], 'v', 'EX', 9)", "without looking");
  ExpectRefused("redis.call('get', KEYS[1]) redis.call('set', KEYS[1], 'v')", "without a TTL");
}

TEST_F(RedisLuaTest, NoPcallCatchesABound) {
  for (const auto& [work, reason] : std::vector<std::pair<std::string, std::string>>{
           {"while true do end", "instructions"},
           {"local s = 'a' while true do s = s .. s end", "memory"},
           {"(''):rep(2^31 - 1)", "instructions"},
           {"('a'):rep(99):find(('a*'):rep(9) .. 'b')", "pattern"},
           {"table.insert({}, -9999, 1)", "index"},
           {"math.abs = function() return 0 end unpack({}, 0, 2^31 - 1)", "index"},
           {"unpack({}, -2^31, 2^31 - 1)", "index"}})
    ExpectRefused(std::string(kTake)
                      .append("while true do pcall(function() ")
                      .append(work)
                      .append(" end) end"),
                  reason);
  ExpectRefused(kTake + "local t = {} t[1] = t return t", "too large");
}

TEST_F(RedisLuaTest, LoadsNoCodeAndOpensNoFile) {
  for (const std::string name : {"load", "loadstring", "dofile", "require", "io", "os", "debug",
                                 "getfenv", "setmetatable", "coroutine", "_G"})
    ExpectRefused("return " + name, "nonexistent global");
  EXPECT_EQ(Eval("return type(('').dump)"), "$3\r\nnil\r\n");
  ExpectRefused("\033Lua", "bytecode");
}

TEST_F(RedisLuaTest, EndsWhenItsTimeIsOver) {
  paxos::Instant now{};
  const auto answer =
      RunLua("for i = 1, 1e4 do end", {}, Resp::k2, {.now = [&now] { return now += 1ms; }});
  ASSERT_FALSE(answer.has_value());
  EXPECT_EQ(answer.error().code(), paxos::ErrorCode::kOverloaded);
}

TEST_F(RedisLuaTest, FreesADisputedLockOnlyAfterReadingTheValueThatItWasGiven) {
  bob_.Ask("SET k late NX PX 10");
  Advance(1s);
  bob_.Ask("SET k mine NX PX 9000");
  EXPECT_EQ(CodeOf(Eval("local n = redis.call('del', KEYS[1])")), "-ERR");
  EXPECT_EQ(Eval(kIfMine + "return redis.call('del', KEYS[1]) end"), kOne);
}

TEST_F(RedisLuaTest, DoesNotSayThatABrokenLockWasExtended) {
  Eval(kTake);
  table_.Native(Break{"k", "why"});
  EXPECT_EQ(CodeOf(Eval(kIfMine + "redis.call('expire', KEYS[1], 99) return 1 end")), "-ERR");
}

TEST_F(RedisLuaTest, RunsAgainIfAnotherClientComesBetween) {
  gateway_.before_call = [&] { table_.Native(Acquire{"k"}); };
  EXPECT_EQ(Eval("local ok = " + kTake + "return ok"), kNil);
}

TEST_F(RedisLuaTest, RunsUnderTheRightsOfItsCaller) {
  gateway_.has_rules = true;
  ann_.Ask("AUTH of-reader");
  ExpectRefused(kTake, "NOPERM");
}

TEST_F(RedisLuaTest, RunsAgainIfAKeyChangesWhoseNameItHasComputed) {
  gateway_.before_call = [&] { table_.Native(Acquire{"k:gate"}); };
  EXPECT_EQ(Eval("if redis.call('exists', KEYS[1] .. ':gate') == 1 then return 0 end " + kTake),
            kZero);
  EXPECT_TRUE(IsFree("k"));
}

TEST_F(RedisLuaTest, NeedsRightsToEachKeyThatItUsesAndToNoOther) {
  gateway_.hidden = "secret";
  gateway_.read_only = "shown";
  for (const char* use : {"'get', 'sec' .. 'ret'", "'incr', 'sh' .. 'own'"}) {
    const std::string answer = Eval(kTake + "redis.pcall(" + use + ")");
    EXPECT_TRUE(answer.starts_with("-NO") && answer.find('\n') + 1 == answer.size()) << answer;
    EXPECT_TRUE(IsFree("k"));
  }
  EXPECT_EQ(ann_.AskWords({"EVAL", "return redis.call('exists', 'shown')", "1", "secret"}), kZero);
}

TEST_F(RedisLuaTest, SearchesForAUuidAsAPattern) {
  EXPECT_EQ(Eval("local id = '3fa85f64-5717-4562-b3fc-2c963f66afa6' return (id .. "
                 "':1700000000000'):find(id)"),
            kNil);
}

TEST_F(RedisLuaTest, DoesNotSayThatItHasRetakenALockThatAWaiterGets) {
  Eval(kTake);
  table_.Native(Take{{Claim{"k"}}});
  EXPECT_EQ(CodeOf(Eval("redis.call('del', KEYS[1]) " + kTake + "return 1")), "-ERR");
  EXPECT_EQ(ann_.Ask("FENCE k mine"), kOne);
}

TEST_F(RedisLuaTest, TimeThatAScriptAddsToTheTtlCounts) {
  for (const int ttl : {5, 60, 600}) {
    ann_.Ask("DEL k\r\nSET k mine NX EX " + std::to_string(ttl));
    for (int i = 0; i < 20; ++i) {
      Advance(3ms);
      Eval("redis.call('expire', KEYS[1], redis.call('ttl', KEYS[1]) + 1)");
    }
    EXPECT_EQ(Eval("return 0 + redis.call('pttl', KEYS[1])"),
              ":" + std::to_string(ttl + 20) + "000\r\n");
  }
  EXPECT_EQ(ann_.Ask("TTL k"), ":613\r\n");
}

TEST_F(RedisLuaTest, TakesALongValueApartWithAnOrdinaryPattern) {
  EXPECT_EQ(Eval("return #(('x'):rep(9000) .. '|web|17|'):match('^([^|]+)|([^|]+)|(%d+)|(.*)$')"),
            ":9000\r\n");
  EXPECT_EQ(Eval("return (('a, '):rep(999) .. 'owner : me;'):match('owner%s*:%s*([^;]*)')"),
            "$2\r\nme\r\n");
}

TEST(RedisPatternTest, TheCountingMatcherFindsWhatLuaFinds) {
  const std::vector<std::string> parts{
      "a", "b", "1", ".", "*",  "+",  "-",  "?",  "(",    ")",     "(.)",  "(a*)",  "[",
      "]", "^", "$", "%", "%d", "%A", "%z", "%1", "%bab", "%f[a]", "[^b]", "[1-a]", "[a-]"};
  std::minstd_rand random(1);
  for (int round = 0; round < 3000; ++round) {
    std::string subject;
    std::string pattern;
    while (random() % 12 != 0) subject += "aab1-]"[random() % 7];
    for (auto left = 1 + random() % 5; left > 0; --left) pattern += parts[random() % parts.size()];
    const std::vector<std::string_view> argv{subject, pattern};
    const auto count = RunLua("return select(2, ARGV[1]:gsub(ARGV[2], ''))", {{}, argv}, Resp::k2,
                              {.now = [] { return paxos::Instant{}; }});
    if (!count.has_value()) continue;
    const PatternWork work =
        WorkOf({.subject = subject, .pattern = pattern, .matches_max = SIZE_MAX}, SIZE_MAX);
    ASSERT_EQ(*count, ":" + std::to_string(work.matches) + "\r\n") << pattern << " in " << subject;
  }
}

TEST_F(RedisLuaTest, ReadsAndWritesJson) {
  const std::string json = R"({"a":[1700000000000,2.5,null,true,"x\/\n\u0001",{}]})";
  EXPECT_EQ(Eval("return {ok = cjson.encode(cjson.decode([=[" + json + "]=]))}"),
            "+" + json + "\r\n");
  EXPECT_EQ(Eval("return (pcall(cjson.decode, 'mine'))"), kNil);
  ExpectRefused(kTake + "local t = {} t[1] = t cjson.encode(t)", "the script");
}

TEST_F(RedisLuaTest, ConvertsTheTypesOfResp3) {
  const std::string script = "return {{double = 2.5}, {map = {7}}, {set = {[3] = true}}}";
  EXPECT_EQ(Eval(script), "*3\r\n$3\r\n2.5\r\n*2\r\n:1\r\n:7\r\n*1\r\n:3\r\n");
  ann_.Ask("HELLO 3");
  EXPECT_EQ(Eval(script), "*3\r\n,2.5\r\n%1\r\n:1\r\n:7\r\n~1\r\n:3\r\n");
}

TEST_F(RedisLuaTest, NeitherOtherScriptsNorAReaderEvictAScriptInUse) {
  ann_.AskWords({"SCRIPT", "LOAD", "return 2 - 1"});
  for (std::size_t i = 0; i <= Scripts::kLearnedMax; ++i)
    commons_.scripts.AddLua(std::to_string(i), "");
  EXPECT_EQ(commons_.scripts.Find("0"), nullptr);
  gateway_.has_rules = true;
  bob_.Ask("AUTH of-reader");
  EXPECT_EQ(CodeOf(bob_.Ask("SCRIPT FLUSH")), "-NOPERM");
  EXPECT_EQ(bob_.Ask("EVALSHA " + Sha1Of("return 2 - 1") + " 0"), kOne);
}

TEST_F(RedisLuaTest, OnlyASlowScriptWaitsAmongTheLongWork) {
  EXPECT_EQ(Eval(kTake + "return redis.call('del', KEYS[1])"), kOne);
  EXPECT_EQ(gateway_.long_tasks, 0);
  EXPECT_EQ(Eval("local ok = " + kTake + "for i = 1, 5e4 do end return ok"), kOk);
  EXPECT_EQ(gateway_.long_tasks, 1);
  EXPECT_TRUE(warnings_.empty());
}

TEST_F(RedisLuaTest, WritersOfOneKeyTakeTurnsAndReadersDoNotWait) {
  Eval(kTake);
  const std::string add =
      R"lua(EVAL "return redis.call('expire', 'k', redis.call('ttl', 'k') + 1)" 1 k)lua";
  HolderOrder::Place slow_writer(commons_.writers);
  slow_writer.Enter(HolderOrder::HolderOf("k", ""), HolderOrder::Kind::kOther);
  std::list<FakeClient> writers;
  while (writers.size() < 32) EXPECT_EQ(writers.emplace_back(commons_, table_).Ask(add), "");
  EXPECT_EQ(Eval("return 0 + redis.call('ttl', 'k')"), kOne);
  slow_writer.Leave();
  for (FakeClient& writer : writers) EXPECT_EQ(writer.Receive(), kOne);
  EXPECT_EQ(Eval("return 0 + redis.call('ttl', 'k')"), ":33\r\n");
  EXPECT_EQ(table_.counted.calls, 33U);
}

TEST_F(RedisLuaTest, AWriterWhoseTurnComesTooLateDoesNothing) {
  HolderOrder::Place slow_writer(commons_.writers);
  slow_writer.Enter(HolderOrder::HolderOf("k", ""), HolderOrder::Kind::kOther);
  EXPECT_EQ(Eval(kTake), "");
  EXPECT_TRUE(ann_.connection.HasQueuedRequests());
  Advance(6s);
  slow_writer.Leave();
  EXPECT_EQ(CodeOf(ann_.Receive()), "-TRYAGAIN");
  EXPECT_TRUE(IsFree("k"));
}

}  // namespace
}  // namespace lockservice::doors::redis::lua_test
