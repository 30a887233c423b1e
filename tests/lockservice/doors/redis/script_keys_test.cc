// What scripts keep beside a lock and in it: new values, companions, and Redisson's hash.
#include "lockservice/objects/leases/upkeep.h"
#include "tests/lockservice/doors/redis/door_fixture.h"

namespace lockservice::doors::redis::script_keys_test {
namespace {

using namespace std::chrono_literals;

const std::string kTake = "if not r('set', 'k', me, 'nx', 'px', 9000) then return 0 end ";
const std::string kCount = kTake + "return r('incr', 'c')";
const std::string kEnter =
    "if r('exists', 'k') == 1 and r('hexists', 'k', me) == 0 then return 0 end "
    "local n = r('hincrby', 'k', me, 1) r('pexpire', 'k', 9000) return n";
const std::string kLeave =
    "if r('hexists', 'k', me) == 0 then return nil end "
    "local n = r('hincrby', 'k', me, -1) if n == 0 then r('del', 'k') end return n";

class RedisScriptKeysTest : public DoorFixture {
 protected:
  std::string Eval(const std::string& script, const std::string& me = "ann") {
    return ann_.AskWords(
        {"EVAL", "local r, me = redis.call, ARGV[1] " + script, "2", "k", "c", me});
  }
  [[nodiscard]] Holder HolderOf(const std::string& name) const {
    return ViewOf(name).holder.value_or(Holder{});
  }
  // 0: the lock is not held with this value.
  Token Fence(const std::string& value) {
    const std::string answer = bob_.AskWords({"FENCE", "k", value});
    return answer.starts_with(':') ? Token{std::stoull(answer.substr(1))} : Token{};
  }
  [[nodiscard]] bool IsValid(Token token) const { return HolderOf("k").token == token; }
  void EndAllLeases() {
    for (const LeaseId lease : table_.table.LeasesOf({Door::kRedis}))
      table_.Native(lockservice::detail::CallFor(lockservice::detail::ExpireLease{lease}));
  }
  [[nodiscard]] std::string ValueOf(const std::string& name) const {
    return std::get<ValueView>(table_.table.Answer(GetValue{name})).bytes;
  }
};

TEST_F(RedisScriptKeysTest, TheHolderRewritesItsLockUnderTheSameToken) {
  bob_.Ask("SET k ann:1 NX PX 9000");
  const Token token = HolderOf("k").token;
  EXPECT_EQ(Eval("r('get', 'k') return r('set', 'k', me .. ':2', 'keepttl')"), kOk);
  EXPECT_EQ(Eval("r('get', 'k') return r('set', 'k', 'done', 'xx', 'px', 500)", "ann:2"), kOk);
  EXPECT_EQ(HolderOf("k").note, "done");
  EXPECT_EQ(HolderOf("k").token, token);
  Advance(1s);
  EXPECT_TRUE(IsFree("k"));
}

TEST_F(RedisScriptKeysTest, FenceGivesANewValueANewTokenOnceAndNoWaiterComesBetween) {
  bob_.Ask("SET k ann NX PX 9000");
  table_.Native(Acquire{"k"});
  const Token first = Fence("ann");
  EXPECT_EQ(Eval("r('get', 'k') return r('set', 'k', 'bob', 'keepttl')"), kOk);
  EXPECT_EQ(Fence("ann"), Token{});
  EXPECT_EQ(bob_.Ask("GET redisson_lock_token:{k}"), kNil);
  EXPECT_TRUE(IsValid(first));
  const Token second = Fence("bob");
  EXPECT_GT(second, first);
  EXPECT_TRUE(IsValid(second));
  const std::size_t calls = table_.counted.calls;
  EXPECT_EQ(Fence("bob"), second);
  EXPECT_EQ(table_.counted.calls, calls);
  EXPECT_EQ(Eval("return 0 + r('pttl', 'k')"), ":9000\r\n");
}

TEST_F(RedisScriptKeysTest, NoFormOfFenceGivesTheTokenOfAnEarlierValue) {
  const std::string rewrite = "r('get', 'k') r('set', 'k', me .. '+', 'keepttl') ";
  bob_.Ask("SET k ann NX PX 9000");
  EXPECT_EQ(CodeOf(Eval(rewrite + "return r('fence', 'k', 'ann+')")), "-ERR");
  Eval(rewrite);
  EXPECT_EQ(Eval("return r('fence', 'k', 'ann+')"), ":2\r\n");
  Eval(rewrite, "ann+");
  EXPECT_TRUE(bob_.Ask("MULTI\r\nFENCE k ann++\r\nEXEC").ends_with("*1\r\n:3\r\n"));
  Eval(rewrite, "ann++");
  table_.Native(Break{"k"});
  EXPECT_EQ(Fence("ann+++"), Token{});
}

TEST_F(RedisScriptKeysTest, EachKeyOfAGrantGetsItsOwnNewToken) {
  ann_.Ask("EVALSHA e5a322e2634ef59a516e8ea150cb085afafee684 2 k c ann 9000");
  const Token shared = Fence("ann");
  Eval("r('get', 'k') r('set', 'k', 'bob', 'keepttl')");
  EXPECT_GT(Fence("bob"), shared);
  EXPECT_EQ(bob_.Ask("FENCE c ann"), kOne);
}

TEST_F(RedisScriptKeysTest, NewMetadataGetsANewTokenToo) {
  const std::string obtain = "EVALSHA eb0c00d98f6f33b4262419a509002884540f30be 1 k ";
  ann_.Ask(obtain + "ab-old 2 1000");
  const Token first = Fence("ab-old");
  ann_.Ask(obtain + "ab-new 2 1000");
  EXPECT_GT(Fence("ab-new"), first);
}

TEST_F(RedisScriptKeysTest, AWriteThatIsNotTheHoldersIsATakeoverIfTheUserIsTheSame) {
  for (const char* me : {"ann", "k", "9000", ""}) {
    ann_.Ask("DEL k\r\nSET k anna:k:9000 NX PX 9000");
    const Token token = HolderOf("k").token;
    EXPECT_EQ(Eval("r('get', 'k') return r('set', 'k', me .. '!', 'px', 9000)", me), kOk) << me;
    EXPECT_GT(HolderOf("k").token, token) << me;
  }
  ann_.Ask("AUTH of-eve");
  EXPECT_EQ(CodeOf(Eval("r('get', 'k') r('set', 'k', 'eve', 'keepttl')", "!")), "-ERR");
  EXPECT_EQ(HolderOf("k").note, "!");
}

TEST_F(RedisScriptKeysTest, BreaksWaitersAndDisputesBindATakeover) {
  const std::string steal = "r('get', 'k') return r('set', 'k', me, 'px', 9000)";
  bob_.Ask("SET k dies NX PX 10");
  Advance(1s);
  bob_.Ask("SET k bob NX PX 9000");
  EXPECT_NE(Eval(steal).find("may be late"), std::string::npos);
  bob_.Ask("DEL k\r\nSET k bob NX PX 9000");
  table_.Native(Break{"k"});
  EXPECT_EQ(CodeOf(Eval(steal)), "-ERR");
  bob_.Ask("DEL k\r\nSET k bob NX PX 9000");
  table_.Native(Acquire{"k"});
  EXPECT_EQ(CodeOf(Eval(steal)), "-ERR");
  EXPECT_EQ(HolderOf("k").note, "bob");
}

TEST_F(RedisScriptKeysTest, ASideKeyThatHasOnceExpiredKeepsNoHolderOut) {
  const std::string note = "r('get', 'c') r('set', 'c', me, 'ex', 99) ";
  for (const std::string& take : {kTake + note, "r('exists', 'k') " + note + kTake}) {
    Advance(200s);
    Eval(take);
    Advance(200s);
    for (const char* me : {"first", "second"}) {
      const std::string script = "local r, me = redis.call, ARGV[1] " + take + "return 1";
      EXPECT_EQ(FakeClient(commons_, table_).AskWords({"EVAL", script, "0", me}), kOne) << take;
      bob_.AskWords({"DELIFEQ", "k", me});
    }
  }
}

TEST_F(RedisScriptKeysTest, AKeyThatIsNamedAfterItsValueShowsTheHolderOfADisputedLock) {
  const std::string release = "return r('del', 'ticket:' .. me) == 1 and r('del', 'k')";
  bob_.Ask("SETNX ticket:late-holder 1\r\nSET k late-holder NX PX 10");
  Advance(1s);
  bob_.Ask("SET k next-holder NX PX 9000\r\nSETNX ticket:next-holder 1");
  EXPECT_NE(Eval(release, "late-holder").find("may be late"), std::string::npos);
  EXPECT_EQ(Eval(release, "next-holder"), kOne);
}

TEST_F(RedisScriptKeysTest, ATakeoverGetsANewToken) {
  bob_.Ask("SETNX k 1700");
  const Token first = HolderOf("k").token;
  EXPECT_EQ(
      Eval("if r('get', 'k') == me then return r('set', 'k', 'bob|1', 'px', 9000) end", "1700"),
      kOk);
  const Token second = HolderOf("k").token;
  EXPECT_GT(second, first);
  EXPECT_EQ(Eval("r('get', 'k') return r('set', 'k', 'cleo|1', 'px', 9000)", "bob"), kOk);
  EXPECT_GT(HolderOf("k").token, second);
}

TEST_F(RedisScriptKeysTest, NoSharedWordGivesARivalTheHoldersToken) {
  Eval(kCount, "write:ann");
  const Token token = Fence("write:ann");
  const std::string preempt =
      "redis.call('get', 'k') return redis.call('set', 'k', ARGV[1] .. ':' .. ARGV[2], 'keepttl')";
  EXPECT_EQ(bob_.AskWords({"EVAL", preempt, "1", "k", "write", "bob"}), kOk);
  EXPECT_GT(Fence("write:bob"), token);
  EXPECT_EQ(Eval("return 0 + r('pttl', 'k')"), ":9000\r\n");
  const Token second = HolderOf("k").token;
  Eval("r('get', 'c') r('set', 'k', 'cleo', 'px', 9000)", "1");
  EXPECT_GT(HolderOf("k").token, second);
}

TEST_F(RedisScriptKeysTest, ANewProcessIdCountOrTimeGetsANewToken) {
  const std::string rewrite =
      "redis.call('get', 'k') return redis.call('set', 'k', ARGV[1] .. ':' .. ARGV[2], 'keepttl')";
  ann_.Ask("SET k 4711:web NX PX 9000");
  for (const std::string number : {"4712", "2", "1800000000"}) {
    const Token token = HolderOf("k").token;
    EXPECT_EQ(bob_.AskWords({"EVAL", rewrite, "1", "k", number, "web"}), kOk);
    EXPECT_GT(Fence(number + ":web"), token) << number;
  }
}

TEST_F(RedisScriptKeysTest, ACounterCannotStandInForALock) {
  EXPECT_EQ(CodeOf(Eval("return r('exists', 'c') == 0 and r('incr', 'k') == 1")), "-ERR");
}

TEST_F(RedisScriptKeysTest, NoFormOfCounterEndsWithItsClientOrABreak) {
  for (const std::string count :
       {"r('incr', 'c') r('expire', 'c', 999)",
        "r('set', 'c', (r('get', 'c') or 0) + 1, 'ex', 999)",
        "r('set', 'c', 0, 'nx', 'ex', 999) r('incr', 'c')", "r('setnx', 'c', 0) r('incr', 'c')",
        "if not r('set', 'c', 1, 'nx') then r('incr', 'c') end"}) {
    for (const std::string number : {"1", "2", "3"}) {
      Eval(kTake + count, "holder" + number);
      table_.Native(Break{.name = "c", .at_once = true});
      EndAllLeases();
      EXPECT_EQ(bob_.Ask("GET c"), "$1\r\n" + number + "\r\n") << count;
    }
    EXPECT_EQ(bob_.Ask("DEL k c"), kOne);
  }
}

TEST_F(RedisScriptKeysTest, ACounterThatIsALockStaysGuardedWhoeverCountsNext) {
  Eval(kTake + "r('set', 'c', 0, 'nx') r('incr', 'c')");
  const auto expect_after_the_end = [this](const std::string& number) {
    table_.Native(Break{.name = "c", .at_once = true});
    EndAllLeases();
    EXPECT_EQ(HolderOf("c").note, number);
  };
  Eval("r('incr', 'c')");  // without the lock
  expect_after_the_end("2");
  Eval(kTake + "r('incr', 'c')", "3");  // the number is an argument
  expect_after_the_end("3");
  bob_.Ask("GETSET c 7");
  expect_after_the_end("7");
}

TEST_F(RedisScriptKeysTest, ALockThatLooksLikeACounterIsBrokenAtOnceWithItsToken) {
  Eval(kTake + "r('setnx', 'c', me)", "1");
  const Token token = HolderOf("c").token;
  table_.Native(Break{.name = "c", .token = token});
  EXPECT_FALSE(IsFree("c"));
  table_.Native(Break{.name = "c", .token = token, .at_once = true});
  EXPECT_TRUE(IsFree("c"));
}

TEST_F(RedisScriptKeysTest, ALockThatLooksLikeACounterStillExcludesUntilItsTtlEnds) {
  bob_.Ask("SET c 41 NX EX 999");
  Eval(kTake + "r('set', 'c', (r('get', 'c') or 0) + 1, 'keepttl')");
  EXPECT_EQ(HolderOf("c").note, "42");
  EXPECT_FALSE(IsFree("c"));
  Advance(1100s);
  EXPECT_TRUE(IsFree("c"));
}

TEST_F(RedisScriptKeysTest, ACounterStaysGuardedWhoeverWritesANumberToIt) {
  Eval(kCount);
  table_.Native(Transact{.writes = {AddToValue{"c", 100}}});
  table_.Native(Transact{.writes = {PutValue{"c", "200"}}});
  table_.Native(LeaseCall{{Door::kEtcd}, EditKeys{.steps = {PutKey{"c", "300"}}}});
  EXPECT_EQ(bob_.Ask("GETSET c 400"), "$3\r\n300\r\n");
  table_.Native(Transact{.writes = {DeleteValue{"c"}}});
  EndAllLeases();
  EXPECT_EQ(Eval(kCount), ":401\r\n");
}

TEST_F(RedisScriptKeysTest, AFreeKeyThatAScriptDoesNotTakeIsNoProofForADisputedLock) {
  ann_.Ask("SET k ann NX PX 10");
  Advance(1s);
  bob_.Ask("SET k bob NX EX 99");
  EXPECT_EQ(CodeOf(Eval("if r('exists', 'c', 'k') == 1 then r('set', 'k', 'done', 'px', 5) end")),
            "-ERR");
  EXPECT_EQ(HolderOf("k").note, "bob");
}

TEST_F(RedisScriptKeysTest, ATtlThatIsWrittenBackAsksForNoEnd) {
  ann_.Ask("SET k ann NX PX 5400");
  Eval("r('set', 'k', r('get', 'k') .. ':2', 'ex', r('ttl', 'k'))");
  Advance(10s);
  bob_.Ask("SET k bob NX EX 99");
  ann_.Ask("DEL k");
  EXPECT_EQ(HolderOf("k").note, "bob");
}

TEST_F(RedisScriptKeysTest, AConnectionIsKnownToBeLateHoweverManyTokensItsGrantHad) {
  ann_.Ask("SET k ann:0 NX EX 5");
  for (int beat = 1; beat < 200; ++beat) {
    const std::string value = "ann:" + std::to_string(beat);
    Eval("r('get', 'k') r('set', 'k', '" + value + "', 'keepttl')");
    Fence(value);
  }
  Advance(10s);
  bob_.Ask("SET k bob NX EX 99");
  ann_.Ask("DEL k");
  bob_.Ask("PEXPIRE k 200000");
  ann_.Ask("DEL k");
  EXPECT_EQ(HolderOf("k").note, "bob");
}

TEST_F(RedisScriptKeysTest, WritesBesideAFenceThatDrawsATokenTakeEffectOnce) {
  ann_.Ask("SET k ann NX EX 99");
  Eval("r('set', 'k', r('get', 'k') .. ':2', 'keepttl')");
  const std::string answer = ann_.Ask("MULTI\r\nSET c x NX EX 99\r\nFENCE k ann:2\r\nEXEC");
  const std::string token = std::to_string(HolderOf("k").token.value());
  EXPECT_TRUE(answer.ends_with("*2\r\n+OK\r\n:" + token + "\r\n")) << answer;
}

TEST_F(RedisScriptKeysTest, AFenceDoesNotTripAWatch) {
  ann_.Ask("SET k ann NX EX 99");
  Eval("r('set', 'k', r('get', 'k') .. ':2', 'keepttl')");
  ann_.Ask("WATCH k\r\nMULTI\r\nDEL k");
  Fence("ann:2");
  EXPECT_EQ(ann_.Ask("EXEC"), "*1\r\n:1\r\n");
}

TEST_F(RedisScriptKeysTest, ALockMayHaveANumberAsItsValue) {
  const std::string side = "r('set', 'c', 'x', 'nx', 'px', 9) r('get', 'k') ";
  for (const std::string& take :
       {side + "r('set', 'k', me, 'px', 9000)", side + "r('set', 'k', 7, 'nx', 'px', 9000)",
        std::string("r('mget', 'k', 'c') r('psetex', 'k', 99, 7) r('psetex', 'c', 99, 7)")}) {
    Eval(take, "4711");
    EXPECT_FALSE(IsFree("k")) << take;
    ann_.Ask("DEL k c");
  }
}

TEST_F(RedisScriptKeysTest, ACounterDoesNotBeginAnewBesideTheValueThatAnOperatorHasSet) {
  table_.Native(Transact{.writes = {PutValue{"c", "5000"}}});
  const std::string count = kTake + "r('set', 'c', (r('get', 'c') or 0) + 1, 'ex', 999)";
  EXPECT_NE(Eval(count).find("INCRBY"), std::string::npos);
  EXPECT_EQ(Eval("return r('incrby', 'c', 0)"), ":5000\r\n");
  Eval(count);
  EXPECT_EQ(ValueOf("c"), "5001");
}

TEST_F(RedisScriptKeysTest, OnlyTheRedisDoorDeletesACounter) {
  Eval(kCount);
  table_.Native(Transact{.writes = {DeleteValue{"c"}}});
  table_.Native(Transact{.writes = {PutValue{"c", "1", true}}});
  table_.Native(LeaseCall{{Door::kEtcd}, EditKeys{.steps = {DeleteKeys{KeySpan::OfPrefix("c")}}}});
  table_.Native(LeaseCall{{Door::kEtcd}, OpenLease{1s}});
  const PutKey leased{.name = "c", .lease = table_.table.LeasesOf({Door::kEtcd}).at(0)};
  table_.Native(LeaseCall{{Door::kEtcd}, EditKeys{.steps = {leased}}});
  Advance(10s);
  EXPECT_EQ(Eval(kCount), ":2\r\n");
  EXPECT_EQ(bob_.Ask("SET c 70"), kOk);
  EXPECT_EQ(ValueOf("c"), "70");
  EXPECT_EQ(bob_.Ask("DEL c"), kOne);
}

TEST_F(RedisScriptKeysTest, ACompanionsTtlHoldsUpNeitherARenewalInAFullTableNorARestore) {
  LockTable small({.leases_max = 2});
  table_.table.Swap(small);
  Eval(kTake + "r('setex', 'c', 9, me)");
  EXPECT_EQ(Eval("return r('expire', 'k', 20) + r('expire', 'c', 99999)"), ":2\r\n");
  EXPECT_LT(table_.table.LongestLeaseTtl({}), 30s);
}

TEST_F(RedisScriptKeysTest, AWatchNoticesANewValueAndANewCount) {
  Eval(kCount);
  for (const std::string key : {"k", "c"}) {
    bob_.Ask("WATCH " + key + "\r\nMULTI");
    Eval("r('set', 'k', r('get', 'k') .. '+', 'keepttl') r('incr', 'c')");
    EXPECT_EQ(bob_.Ask("EXEC"), "*-1\r\n");
  }
}

TEST_F(RedisScriptKeysTest, ACounterIsAValueThatOutlivesItsLockAndThatAnOperatorCanRaise) {
  EXPECT_EQ(Eval(kCount), kOne);
  EXPECT_EQ(table_.counted.calls, 1U);
  EXPECT_TRUE(IsFree("c"));
  Advance(10s);
  EXPECT_EQ(Eval(kCount), ":2\r\n");
  Advance(10s);
  table_.Native(Transact{.writes = {AddToValue{"c", 100}}});
  EXPECT_EQ(Eval("r('get', 'c') " + kCount), ":103\r\n");
}

TEST_F(RedisScriptKeysTest, RunsAgainIfAValueChangesBeforeItsCommit) {
  gateway_.before_call = [&] { table_.Native(Transact{.writes = {PutValue{"c", "7"}}}); };
  EXPECT_EQ(Eval(kCount), ":8\r\n");
}

TEST_F(RedisScriptKeysTest, RunsAgainIfACompanionGoesBeforeItsCommit) {
  Eval(kCount);
  gateway_.before_call = [&] {
    table_.Native(Transact{.writes = {PutValue{"c", ""}}});
    table_.Native(Transact{.writes = {DeleteValue{"c"}}});
  };
  EXPECT_EQ(Eval("r('get', 'k') return r('incr', 'c')"), kOne);
}

TEST_F(RedisScriptKeysTest, ARefusedReleaseLeavesNoneOfItsLocksDisputed) {
  bob_.Ask("SET c late NX PX 10");
  for (const bool is_refused : {true, false}) {
    Advance(2s);
    bob_.Ask("SET k v NX PX 1000\r\nSET c v NX PX 1000");
    EXPECT_EQ(Eval("r('del', 'k') return r('del', 'c')") != kOne, is_refused);
  }
}

TEST_F(RedisScriptKeysTest, PlainCommandsSeeACompanion) {
  Eval(kTake + "r('set', 'c', 'v', 'ex', 9)");
  EXPECT_EQ(bob_.Ask("GET c"), "$1\r\nv\r\n");
  EXPECT_EQ(bob_.Ask("SET c w NX"), kNil);
  EXPECT_EQ(bob_.Ask("FENCE c v"), kNil);
  EXPECT_EQ(bob_.Ask("EXPIRE c 20\r\nTTL c"), ":1\r\n:19\r\n");
  EXPECT_EQ(bob_.Ask("DEL k c"), ":2\r\n");
  EXPECT_EQ(table_.table.lease_count() + table_.table.value_count(), 0U);
}

TEST_F(RedisScriptKeysTest, ACompanionKeepsItsTtlOverAnIncrement) {
  Eval(kTake + "r('setex', 'c', 3, 1) r('incr', 'c')");
  Advance(2s);
  EXPECT_EQ(Eval("return r('decrby', 'c', 5)"), ":-3\r\n");
  Advance(2s);
  EXPECT_EQ(bob_.Ask("EXISTS c"), kZero);
}

TEST_F(RedisScriptKeysTest, AKeyThatWasReadIsALockOnlyWithATtl) {
  Eval(kTake + "r('set', 'c', (r('get', 'c') or 0) + 1)");
  EXPECT_EQ(ValueOf("c"), "1");
  bob_.Ask("DEL k c");
  Eval(kTake + "r('get', 'c') r('set', 'c', 1, 'px', 9000)");
  EXPECT_EQ(Eval("r('get', 'k') return r('incr', 'c')"), ":2\r\n");
  EXPECT_EQ(HolderOf("c").note, "2");
}

TEST_F(RedisScriptKeysTest, AValueOfAnotherDoorIsNeitherInTheWayOfALockNorOverwritten) {
  table_.Native(Transact{.writes = {PutValue{"k", "theirs"}, PutValue{"c", "theirs"}}});
  EXPECT_EQ(CodeOf(Eval(kTake + "r('set', 'c', 1)")), "-ERR");
  EXPECT_EQ(CodeOf(Eval(kCount)), "-ERR");
  EXPECT_EQ(Eval(kTake + "return r('del', 'k', 'c')"), kOne);
  EXPECT_EQ(ValueOf("k") + ValueOf("c"), "theirstheirs");
}

TEST_F(RedisScriptKeysTest, NothingIsDoneWithoutRoom) {
  LockTable small({.value_bytes_max = 1});
  table_.table.Swap(small);
  EXPECT_EQ(CodeOf(Eval(kCount)), "-TRYAGAIN");
  EXPECT_TRUE(IsFree("k"));
}

TEST_F(RedisScriptKeysTest, AHashCountsTheEntriesOfOneHolder) {
  EXPECT_EQ(Eval(kEnter), kOne);
  EXPECT_EQ(Eval(kEnter), ":2\r\n");
  EXPECT_EQ(Eval(kEnter, "bob"), kZero);
  EXPECT_EQ(Eval(kLeave, "bob"), kNil);
  EXPECT_EQ(bob_.Ask("HGET k ann"), "$1\r\n2\r\n");
  EXPECT_EQ(Eval("return r('hgetall', 'k')"), "*2\r\n$3\r\nann\r\n$1\r\n2\r\n");
  EXPECT_EQ(Eval(kLeave), kOne);
  EXPECT_EQ(Eval(kLeave), kZero);
  EXPECT_TRUE(IsFree("k"));
}

TEST_F(RedisScriptKeysTest, ReleasesADisputedLockThatRedissonsScriptHasTaken) {
  bob_.Ask("SET k late NX PX 10");
  Advance(1s);
  table_.Native(LeaseCall{{Door::kRedis}, EnterHold{{"k"}, {}, {"ann"}, 9s}});
  EXPECT_EQ(Eval(kLeave), kZero);
  EXPECT_TRUE(IsFree("k"));
}

TEST_F(RedisScriptKeysTest, TheAnswerOfAnUnlockIsNoLock) {
  const std::string answer = "redisson_unlock_latch:{k}:1";
  Eval(kEnter);
  ann_.AskWords(
      {"EVAL", "local r = redis.call r('get', KEYS[2]) r('del', 'k') r('set', KEYS[2], 1, 'px', 9)",
       "2", "k", answer});
  EXPECT_TRUE(IsFree(answer));
  EXPECT_EQ(ValueOf(answer), "1");
}

TEST_F(RedisScriptKeysTest, AnotherDoorsHolderIsNoFieldOfTheHash) {
  table_.Native(Take{.claims = {{"k"}}, .note = "ann"});
  EXPECT_EQ(Eval(kEnter), kZero);
  EXPECT_EQ(Eval("return r('hlen', 'k')"), kOne);
}

TEST_F(RedisScriptKeysTest, OtherHashesAreRefused) {
  for (const std::string write :
       {"r('hset', 'k', 'owner', me)", "r('hset', 'k', 'count', 1)",
        "r('hset', 'k', me, 1, 'b', 1)", "r('hset', 'k', me, 1) r('hset', 'k', 'b', 1)",
        "r('hset', 'k', me, 1) r('hset', 'k', me, 0)"}) {
    EXPECT_EQ(CodeOf(Eval("r('exists', 'k') " + write + " r('expire', 'k', 9)")), "-ERR") << write;
    EXPECT_TRUE(IsFree("k"));
  }
}

}  // namespace
}  // namespace lockservice::doors::redis::script_keys_test
