// The scripts of Redisson, Symfony and redis-semaphore, and how their waiters are woken.
#include <gtest/gtest.h>

#include "lockservice/doors/redis/locks/subscriptions.h"
#include "lockservice/doors/redis/scripts/redisson.h"
#include "lockservice/doors/redis/scripts/semaphores.h"
#include "lockservice/doors/redis/scripts/symfony.h"
#include "tests/lockservice/doors/redis/door_fixture.h"

namespace lockservice::doors::redis {
namespace {

using namespace std::chrono_literals;

constexpr const char* kNothing = "$-1\r\n";
constexpr const char* kWaiter = "01234567-89ab-cdef-0123-456789abcdef:7";

std::string Message(const std::string& channel, const std::string& text) {
  std::string bytes;
  RespWriter(bytes, Resp::k2).Push({"message", channel, text});
  return bytes;
}

class RedisHoldersTest : public DoorFixture {
 protected:
  // `call` is what follows the digest.
  std::string Script(Procedure procedure, const std::string& call) {
    return ann_.Ask(CallOf(procedure, call));
  }
  std::string Lock(const std::string& thread) {
    return Script(redisson::Lock, "1 k 30000 " + thread);
  }
  std::string Unlock(const std::string& thread, const std::string& request) {
    return Script(redisson::Unlock,
                  "3 k channel redisson_unlock_latch:{k}:" + request + " 0 30000 " + thread);
  }
};

TEST_F(RedisHoldersTest, AThreadEntersAgainAndOthersAreToldHowLongToWait) {
  EXPECT_EQ(Lock("c:1") + Lock("c:1"), std::string(kNothing) + kNothing);
  EXPECT_EQ(Lock("c:12"), ":2000\r\n");
  EXPECT_EQ(ann_.Ask("HGET k c:1\r\nHEXISTS k c:12"), "$1\r\n2\r\n:0\r\n");
  EXPECT_EQ(Unlock("c:12", "a"), kNothing);
  EXPECT_EQ(Unlock("c:1", "b"), ":0\r\n");
  EXPECT_EQ(Unlock("c:1", "b"), ":0\r\n");
  EXPECT_EQ(Unlock("c:1", "c"), ":1\r\n");
  EXPECT_TRUE(IsFree("k"));
}

TEST_F(RedisHoldersTest, AnUnlockThatWasGivenUpSparesTheThreadsNextGrant) {
  Lock("c:1");
  gateway_.before_call = [this] {
    table_.Native(LeaseCall{{Door::kRedis}, LeaveHold{"k", {}, "c:1"}});
    table_.Native(LeaseCall{{Door::kRedis}, EnterHold{{"k"}, {}, {"c:1"}, 30s}});
  };
  bob_.connection.OnBytes(CallOf(redisson::Unlock, "1 k 0 30000 c:1\r\n"));
  bob_.connection.OnEnded();
  EXPECT_EQ(bob_.Receive(), kNothing);
  EXPECT_FALSE(IsFree("k"));
}

TEST_F(RedisHoldersTest, APollCostsNoEntryOfTheLogAndNeverHearsMinusOne) {
  table_.Native(Acquire{"k"});
  EXPECT_EQ(Lock("c:1"), ":2000\r\n");
  EXPECT_EQ(table_.counted.calls, 0U);
}

TEST_F(RedisHoldersTest, AFencedLockHasTheTokenOfItsGrant) {
  table_.Native(Acquire{"other"});
  EXPECT_EQ(Script(redisson::FencedLock, "2 k token 30000 c:1"), "*2\r\n:-1\r\n:2\r\n");
  EXPECT_EQ(bob_.Ask("GET redisson_lock_token:{k}"), "$1\r\n2\r\n");
  EXPECT_EQ(bob_.Ask("GET redisson_lock_token:{other}"), kNothing);
}

TEST_F(RedisHoldersTest, TheFieldsOfAReadWriteLockTellItsTwoSidesApart) {
  Script(redisson::WriteLock, "1 k 30000 c:1:write");
  EXPECT_EQ(ann_.Ask("HEXISTS k c:1\r\nHEXISTS k c:1:write\r\nHGET k mode"),
            ":0\r\n:1\r\n$5\r\nwrite\r\n");
  EXPECT_EQ(Script(redisson::ReadLock, "1 k 30000 c:1"), kNothing);
  EXPECT_EQ(Script(redisson::ForceReadUnlock, "1 k"), ":0\r\n");
  EXPECT_EQ(Script(redisson::WriteUnlock, "1 k 1 30000 c:1:write"), ":1\r\n");
  EXPECT_EQ(ann_.Ask("HEXISTS k c:1\r\nHEXISTS k c:1:write\r\nHGET k mode"),
            ":1\r\n:0\r\n$4\r\nread\r\n");
}

TEST_F(RedisHoldersTest, OneThreadRenewsAllReadersOfItsClientAndNoOthers) {
  for (const char* thread : {"c:1", "c:2", "d:1"})
    Script(redisson::ReadLock, std::string("1 k 1000 ") + thread);
  EXPECT_EQ(Script(redisson::RenewReaders, "2 k {k} 5000 c:1"), ":1\r\n");
  table_.Advance(2s);
  EXPECT_EQ(ann_.Ask("HEXISTS k c:2\r\nHEXISTS k d:1"), ":1\r\n:0\r\n");
}

TEST_F(RedisHoldersTest, TheWatchdogHearsOfEachLockAndShortensNone) {
  Lock("c:1");
  EXPECT_EQ(Script(redisson::RenewMany, "2 gone k 1000 c:1 c:1"), "*2\r\n:0\r\n:1\r\n");
  table_.Advance(2s);
  EXPECT_FALSE(IsFree("k"));
  table_.Native(Break{"k"});
  EXPECT_EQ(Script(redisson::Renew, "1 k 1000 c:1"), ":0\r\n");
}

TEST_F(RedisHoldersTest, TheWatchdogIsNotStoppedForAThreadThatHasLockedAgainMeanwhile) {
  Lock("c:1");
  gateway_.before_call = [this] {
    table_.Native(LeaseCall{{Door::kRedis}, LeaveHold{"k", {}, "c:1"}});
    for (const char* name : {"k", "free"})
      table_.Native(LeaseCall{{Door::kRedis}, EnterHold{{name}, {}, {"c:1"}, 30s}});
  };
  EXPECT_EQ(Script(redisson::RenewMany, "3 k free gone 1000 c:1 c:1 c:1"),
            "*3\r\n:1\r\n:1\r\n:0\r\n");
}

TEST_F(RedisHoldersTest, RenewalsThatAreRefusedMayBeTriedAgain) {
  for (const char* thread : {"c:1", "c:2"})
    Script(redisson::ReadLock, std::string("1 k 1000 ") + thread);
  gateway_.before_call = [this] { table_.failure = {paxos::ErrorCode::kOverloaded, "full"}; };
  EXPECT_EQ(CodeOf(Script(redisson::RenewReaders, "2 k {k} 5000 c:1")), "-TRYAGAIN");
}

TEST_F(RedisHoldersTest, ALateDelSparesAFairWaiterThatGotTheExpiredLock) {
  bob_.Ask("SET k v NX PX 1000");
  Script(redisson::FairLock, "1 k 30000 c:1");
  table_.Advance(2s);
  EXPECT_EQ(Script(redisson::FairLock, "1 k 30000 c:1"), kNothing);
  EXPECT_EQ(CodeOf(FakeClient(commons_, table_).Ask("DEL k")), "-ERR");
  EXPECT_FALSE(IsFree("k"));
}

TEST_F(RedisHoldersTest, ForceReachesOnlyTheLocksOfTheSameUser) {
  table_.Native(Acquire{"native"});
  Lock("c:1");
  EXPECT_EQ(Script(redisson::ForceUnlockAny, "1 native"), ":0\r\n");
  commons_.options.del_rule = DelRule::kOwn;
  EXPECT_EQ(CodeOf(Script(redisson::ForceUnlockAny, "1 k")), "-ERR");
  commons_.options.del_rule = DelRule::kUser;
  EXPECT_EQ(Script(redisson::ForceUnlockAny, "1 k"), ":1\r\n");
}

TEST_F(RedisHoldersTest, ASubscriberIsWokenWhenAHoldEndsOrHasEnded) {
  const std::string channel = "redisson_lock__channel:{k}";
  Lock("c:1");
  EXPECT_TRUE(bob_.Ask("SUBSCRIBE " + channel).ends_with(":1\r\n"));
  table_.Advance(31s);
  EXPECT_EQ(bob_.Receive(), Message(channel, "0"));
  EXPECT_TRUE(ann_.Ask("SUBSCRIBE " + channel).ends_with(Message(channel, "0")));
  EXPECT_EQ(ann_.Ask("PING"), "*2\r\n$4\r\npong\r\n$0\r\n\r\n");
}

TEST_F(RedisHoldersTest, AllWaitersAreWokenIfReleasesMayHaveBeenMissed) {
  const std::string channel = "redisson_lock__channel:{k}";
  Lock("c:1");
  bob_.Ask("SUBSCRIBE " + channel);
  table_.failure = {paxos::ErrorCode::kUnavailable, "there is no leader"};
  table_.Advance(kWatchWaitMax);
  table_.failure = {};
  Unlock("c:1", "a");
  Lock("c:2");
  EXPECT_EQ(bob_.Receive(), "");
  platform_.Advance(1s);
  table_.Deliver();
  EXPECT_EQ(bob_.Receive(), Message(channel, "1"));
}

TEST_F(RedisHoldersTest, AFairWaiterIsWokenByItsOwnGrant) {
  const std::string channel = std::string("redisson_lock__channel:{k}:") + kWaiter;
  Lock("c:1");
  Script(redisson::FairLock, "1 k 30000 c:2");
  Script(redisson::FairLock, std::string("1 k 30000 ") + kWaiter);
  bob_.Ask("SUBSCRIBE " + channel);
  Unlock("c:1", "a");
  EXPECT_EQ(bob_.Receive(), "");
  Script(redisson::LeaveQueue, "1 redisson_lock_queue:{k} c:2");
  EXPECT_EQ(bob_.Receive(), Message(channel, "0"));
}

TEST_F(RedisHoldersTest, TheDoorIsNoMessageBus) {
  EXPECT_EQ(CodeOf(ann_.Ask("SUBSCRIBE news")), "-ERR");
  EXPECT_EQ(CodeOf(ann_.Ask("PUBLISH redisson_sc:{k} 1")), "-ERR");
}

TEST_F(RedisHoldersTest, AClientWithoutRightsHasFewAndShortSubscriptions) {
  Client stranger(commons_, ann_.stream, 9, [] {});
  Subscriptions subscriptions(stranger);
  const auto subscribe = [&](const std::string& pattern) {
    const std::array<std::string_view, 2> words{"psubscribe", pattern};
    subscriptions.Subscribe(words);
    return ann_.Receive().front();
  };
  EXPECT_EQ(subscribe(std::string(65, '*')), '-');
  for (int i = 0; i < 64; ++i)
    EXPECT_EQ(subscribe(std::string(static_cast<std::size_t>(i) + 1, '*')), '*');
  EXPECT_EQ(subscribe("+*"), '-');
}

TEST_F(RedisHoldersTest, ASemaphoreIsACounterThatPlainCommandsSee) {
  EXPECT_EQ(Script(semaphores::SetIfAbsent, "1 k 2"), ":1\r\n");
  EXPECT_EQ(Script(semaphores::SetIfAbsent, "1 k 9"), ":0\r\n");
  EXPECT_EQ(Script(semaphores::Draw, "1 k 2"), ":1\r\n");
  EXPECT_EQ(Script(semaphores::Draw, "1 k 1"), ":0\r\n");
  bob_.Ask("SUBSCRIBE redisson_sc:{k}");
  Script(semaphores::Add, "1 k 3");
  EXPECT_EQ(bob_.Receive(), Message("redisson_sc:{k}", "65536"));
  EXPECT_EQ(ann_.Ask("GET k\r\nEXISTS k"), "$1\r\n3\r\n:1\r\n");
  EXPECT_EQ(Script(semaphores::Drain, "1 k"), ":3\r\n");
  EXPECT_EQ(ann_.Ask("DEL k\r\nEXISTS k"), ":1\r\n:0\r\n");
}

TEST_F(RedisHoldersTest, PermitsThatEndTogetherBringAMessageEach) {
  Script(semaphores::SetIfAbsent, "1 k 2");
  Script(semaphores::AcquireOne, "1 k 1 6000 a 5000");
  Script(semaphores::AcquireOne, "1 k 1 6000 b 5000");
  bob_.Ask("SUBSCRIBE redisson_sc:{k}");
  table_.Advance(2s);
  const std::string message = Message("redisson_sc:{k}", "65536");
  EXPECT_EQ(bob_.Receive(), message + message);
}

TEST_F(RedisHoldersTest, APermitLastsAsLongAsItsClientsDatesAreApart) {
  Script(semaphores::SetIfAbsent, "1 k 2");
  EXPECT_EQ(Script(semaphores::AcquireMany, "1 k 2 6000 5000 0 publish a b"), "$2\r\nOK\r\n");
  EXPECT_EQ(Script(semaphores::AcquireOne, "1 k 1 6000 c 5000"), "$5\r\n:7000\r\n");
  EXPECT_EQ(Script(semaphores::UpdateLeaseTime, "1 k b 922337203685477 5000"), ":1\r\n");
  table_.Advance(2s);
  EXPECT_EQ(Script(semaphores::ReleaseAllOrNone, "1 k 2 0 publish a b"), ":0\r\n");
  EXPECT_EQ(Script(semaphores::CountAvailable, "1 k"), ":1\r\n");
  EXPECT_EQ(Script(semaphores::LeaseTime, "1 k b"), ":-1\r\n");
}

TEST_F(RedisHoldersTest, SymfonyShortensItsLockAndFreesItWithOneDelete) {
  Script(symfony::Save, "1 k 0 token 300000");
  Script(symfony::Save, "1 k 0 token 300000");
  EXPECT_EQ(Script(symfony::PutOffExpiration, "1 k 0 token 1000"), ":1\r\n");
  EXPECT_EQ(ann_.Ask("TTL k"), ":0\r\n");
  EXPECT_EQ(Script(symfony::Delete, "1 k token"), ":1\r\n");
  EXPECT_TRUE(IsFree("k"));
}

TEST_F(RedisHoldersTest, SymfonyIsDemotedOnlyIfItHasNotSavedSince) {
  Script(symfony::Save, "1 k 0 token 9000");
  gateway_.before_call = [this] {
    table_.Native(
        LeaseCall{{Door::kRedis}, EnterHold{{"k"}, {}, {"token"}, 9s, Reentry::kReplaces}});
  };
  Script(symfony::SaveRead, "1 k 0 token 9000");
  EXPECT_EQ(Script(symfony::SaveRead, "1 k 0 other 9000"), kNothing);
  Script(symfony::SaveRead, "1 k 0 token 9000");
  EXPECT_EQ(Script(symfony::SaveRead, "1 k 0 other 9000"), ":1\r\n");
}

TEST_F(RedisHoldersTest, BlpopWaitsUntilTheLockIsFreeOrItsTimeIsOver) {
  ann_.Ask("SET lock:a v NX PX 30000");
  EXPECT_EQ(bob_.Ask("BLPOP lock-signal:a 1"), "");
  Advance(1s);
  EXPECT_EQ(bob_.Ask("BLPOP lock-signal:a 0"), "*-1\r\n");
  ann_.Ask("DEL lock:a");
  EXPECT_EQ(bob_.Receive(), "*2\r\n$13\r\nlock-signal:a\r\n$1\r\n1\r\n");
}

TEST_F(RedisHoldersTest, ATrackingClientHearsOnceThatAKeyHasChanged) {
  ann_.Ask("SET k v NX PX 30000");
  bob_.Ask("HELLO 3\r\nCLIENT TRACKING ON OPTOUT\r\nSET k w NX PX 30000");
  ann_.Ask("DEL k\r\nSET k v NX PX 30000");
  EXPECT_EQ(bob_.Receive(), ">2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\nk\r\n");
}

TEST_F(RedisHoldersTest, ATrackingHolderHearsOfItsLossButNotOfItsRenewals) {
  bob_.Ask("HELLO 3\r\nCLIENT TRACKING ON OPTOUT");
  EXPECT_EQ(bob_.Ask("SET k w NX PX 30000\r\nSET k w IFEQ w PX 9000"), "+OK\r\n+OK\r\n");
  table_.Native(Break{"k"});
  EXPECT_TRUE(bob_.Receive().starts_with(">2\r\n$10\r\ninvalidate"));
}

TEST_F(RedisHoldersTest, AMultiLockLengthensItsPartsAndShortensNone) {
  Lock("c:1");
  EXPECT_EQ(Script(redisson::Expire, "1 k 60000 \"\""), ":1\r\n");
  EXPECT_EQ(Script(redisson::Expire, "1 k 1000 \"\""), ":1\r\n");
  EXPECT_EQ(ann_.Ask("TTL k"), ":59\r\n");
}

TEST_F(RedisHoldersTest, AHoldersCommandsKeepTheirOrderAcrossConnections) {
  ann_.Ask(CallOf(redisson::Lock, "1 k 9000 a-client:1"));
  ann_.connection.OnBytes(CallOf(redisson::Renew, "1 k 9000 a-client:1\r\n"));
  EXPECT_EQ(bob_.Ask(CallOf(redisson::Unlock, "2 k c 0 9000 a-client:1")), kOne);
  EXPECT_EQ(ann_.Receive(), kOne);
}

TEST_F(RedisHoldersTest, APatternThatCannotFireIsRefused) {
  EXPECT_EQ(CodeOf(ann_.Ask("PSUBSCRIBE __keyevent@*")), "-ERR");
}

}  // namespace
}  // namespace lockservice::doors::redis
