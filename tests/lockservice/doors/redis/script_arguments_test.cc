// Each argument of a known script counts, and a lock may have any name.
#include <gtest/gtest.h>

#include "lockservice/doors/redis/scripts/redisson.h"
#include "lockservice/doors/redis/scripts/semaphores.h"
#include "tests/lockservice/doors/redis/door_fixture.h"

namespace lockservice::doors::redis {
namespace {

using RedisArgumentsTest = DoorFixture;
using RedisNamesTest = DoorFixture;

TEST_F(RedisArgumentsTest, ALockWithLessThanTheLeastTimeLeftIsNotExtended) {
  const std::string extend = "EVALSHA c000e088bd4aca36ab429d3b7a16fc736f4cb6f1 1 k v ";
  ann_.Ask("SET k v NX EX 9");
  EXPECT_TRUE(ann_.Ask(extend + "10000 60000").starts_with("*2\r\n:0\r\n"));
  EXPECT_EQ(ann_.Ask("TTL k"), ":8\r\n");
  EXPECT_TRUE(ann_.Ask(extend + "8000 60000").starts_with("*2\r\n:1\r\n"));
  EXPECT_EQ(ann_.Ask("TTL k"), ":59\r\n");
}

TEST_F(RedisArgumentsTest, AddingNoTimeChangesNothingAndANegativeTimeShortensNothing) {
  ann_.Ask("SET k v NX EX 9");
  for (const std::string sha1 :
       {"a4e8783852e6b949f9ef3a97212805108459a890", "f335028e570b0f7f958d558097d9857b8dd9b09b"}) {
    EXPECT_EQ(ann_.AskWords({"EVALSHA", sha1, "1", "k", "v", "0", "0"}), kOne);
    EXPECT_EQ(CodeOf(ann_.AskWords({"EVALSHA", sha1, "1", "k", "v", "-50000", "0"})),
              sha1.starts_with('a') ? "-ERR" : kOne);
  }
  EXPECT_EQ(ann_.Ask("TTL k"), ":8\r\n");
}

TEST_F(RedisArgumentsTest, AKeyThatTheScriptDoesNotUseIsLeftAlone) {
  ann_.Ask("MSETNX a v b v");
  EXPECT_EQ(ann_.Ask("EVALSHA c3f8721cbb97f72bc19e972846bd7aaf91901658 2 a b v"), kOne);
  EXPECT_TRUE(IsFree("a") && !IsFree("b"));
}

TEST_F(RedisArgumentsTest, TheTtlOfABatchIsItsLastArgument) {
  ann_.Ask("EVALSHA 514d8d1b08387624661da2a9098d3949b633eb3a 1 k v 1000 9000");
  EXPECT_EQ(ann_.Ask("TTL k"), ":8\r\n");
}

TEST_F(RedisArgumentsTest, NewMetadataForSeveralKeysIsAnErrorAndNotBusy) {
  const std::string obtain = "EVALSHA eb0c00d98f6f33b4262419a509002884540f30be 2 a b ";
  ann_.Ask(obtain + "ab-old 2 9000");
  EXPECT_EQ(CodeOf(ann_.Ask(obtain + "ab-new 2 9000")), "-ERR");
  EXPECT_EQ(ann_.Ask(obtain + "ac-new 2 9000"), kNil);
  EXPECT_EQ(ann_.Ask(obtain + "ab-old 2 9000"), kOk);
}

TEST_F(RedisArgumentsTest, AnInnerUnlockRenewsByItsOwnLeaseTimeAndNeverShortens) {
  for (int i = 0; i < 3; ++i) ann_.Ask(CallOf(redisson::Lock, "1 k 1000 c:1"));
  EXPECT_EQ(ann_.Ask(CallOf(redisson::Unlock, "1 k 0 30000 c:1\r\nTTL k")), ":0\r\n:29\r\n");
  EXPECT_EQ(ann_.Ask(CallOf(redisson::SpinUnlock, "1 k 1000 c:1\r\nTTL k")), ":0\r\n:29\r\n");
}

TEST_F(RedisArgumentsTest, ARepeatedFairUnlockCountsOnceThoughAKeyFollowsItsRequest) {
  const std::string unlock =
      "EVALSHA 2c474b1b4951ae6dacbb79f7a9d82b3788c774be 6 k queue timeout channel "
      "redisson_unlock_latch:{k}:a alive 0 30000 c:1 1700000000000 publish 9000";
  for (int i = 0; i < 2; ++i) ann_.Ask(CallOf(redisson::FairLock, "1 k 30000 c:1"));
  for (int i = 0; i < 2; ++i) EXPECT_EQ(ann_.Ask(unlock), ":0\r\n");
  EXPECT_FALSE(IsFree("k"));
}

TEST_F(RedisArgumentsTest, AFairReentryGetsItsErrorThoughArgumentsFollowThat) {
  const std::string call = " 5 k queue timeout alive channel 30000 c:1 1 1 AGAIN publish 0";
  const std::string lock = "EVALSHA 30a551e4f0ced1ddebab1aa3489b36ac6ee7c550" + call + " 30000";
  EXPECT_EQ(ann_.Ask(lock), kNil);
  EXPECT_EQ(ann_.Ask(lock), "-AGAIN\r\n");
  EXPECT_EQ(ann_.Ask("EVALSHA 7c85e4e5d551bb1bed03a09f57a0dd4efe1dac92" + call), "-AGAIN\r\n");
}

TEST_F(RedisArgumentsTest, OnlyItsHolderGivesALockALongerOrShorterLeaseTime) {
  const std::string update = "EVALSHA d369105152a52ecf39a7c7c72147ac28e844cc78 1 k ";
  EXPECT_EQ(ann_.Ask(update + "c:1 9000"), ":0\r\n");
  ann_.Ask(CallOf(redisson::Lock, "1 k 30000 c:12"));
  EXPECT_EQ(ann_.Ask(update + "c:1 9000\r\nTTL k"), ":0\r\n:29\r\n");
  EXPECT_EQ(ann_.Ask(update + "c:12 60000\r\nTTL k"), ":1\r\n:59\r\n");
  EXPECT_EQ(ann_.Ask(update + "c:12 9000\r\nTTL k"), ":1\r\n:8\r\n");
  EXPECT_EQ(CodeOf(ann_.Ask(update + "c:12 0")), "-ERR");
}

TEST_F(RedisArgumentsTest, AnotherNumberOfPermitsThanAreHeldIsRefused) {
  ann_.Ask(CallOf(semaphores::AddMembers, "1 k 5 3 id 9000 0"));
  EXPECT_EQ(CodeOf(ann_.Ask(CallOf(semaphores::RefreshMembers, "1 k 5 4 id 9000 0"))), "-ERR");
  EXPECT_EQ(CodeOf(ann_.Ask(CallOf(semaphores::RemoveMembers, "1 k 1 id"))), "-ERR");
  EXPECT_EQ(ann_.Ask(CallOf(semaphores::RefreshMembers, "1 k 5 3 id 9000 0")), kOne);
  EXPECT_EQ(ann_.Ask(CallOf(semaphores::RemoveMembers, "1 k 3 id")), ":3\r\n");
}

TEST_F(RedisArgumentsTest, SeveralPermitsUnderOneIdAreRefused) {
  ann_.Ask(CallOf(semaphores::SetIfAbsent, "1 k 5"));
  EXPECT_EQ(CodeOf(ann_.Ask(CallOf(semaphores::AcquireOne, "1 k 2 6000 id 5000"))), "-ERR");
}

TEST_F(RedisNamesTest, ALockThatIsNamedLikeASideKeyIsReadAndFreed) {
  for (const std::string key : {"redisson_unlock_latch:a", "redisson_unlock_latch:{a}:1",
                                "redisson_lock_token:a", "redisson_lock_token:{a}"}) {
    ann_.AskWords({"SETNX", key, "v"});
    EXPECT_EQ(bob_.Ask("GET " + key), "$1\r\nv\r\n") << key;
    bob_.Ask("DEL " + key);
    EXPECT_TRUE(IsFree(key)) << key;
  }
}

TEST_F(RedisNamesTest, AReadLocksOwnNameIsNoIdOfARequest) {
  const std::string key = "redisson_unlock_latch:{a}";
  const std::string unlock = "4 " + key + " channel timeout " + key + " 0 c:1";
  for (int i = 0; i < 2; ++i) {
    ann_.Ask(CallOf(redisson::ReadLock, "1 " + key + " 9000 c:1"));
    ann_.Ask(CallOf(redisson::ReadUnlockOrFree, unlock));
    EXPECT_TRUE(IsFree(key));
  }
}

TEST_F(RedisNamesTest, AReleaseWakesASubscriberWhateverTheNameAndTheDatabase) {
  ann_.Ask("SELECT 3");
  bob_.Ask("SELECT 3");
  for (const std::string& key : std::vector<std::string>{
           "{a}", "a}", "{", "{a}{b}", "{a}:01234567-89ab-cdef-0123-456789abcdef:7",
           std::string(502, 'n')}) {
    bob_.Ask("SUBSCRIBE redisson_lock__channel:" + (key.starts_with('{') ? key : '{' + key + '}'));
    ann_.AskWords({"SETNX", key, "v"});
    ann_.Ask("DEL " + key);
    EXPECT_TRUE(bob_.Receive().starts_with("*3\r\n$7\r\nmessage")) << key;
    bob_.Ask("UNSUBSCRIBE");
  }
}

TEST_F(RedisNamesTest, ASemaphoreWithTheLongestNameIsDeletedAndALongerNameIsRefused) {
  const std::string key(504, 'n');
  EXPECT_EQ(ann_.Ask(CallOf(semaphores::SetIfAbsent, "1 " + key + " 5")), kOne);
  EXPECT_EQ(ann_.AskWords({"DEL", key, '{' + key + "}:timeout"}), kOne);
  EXPECT_TRUE(ann_.Ask(CallOf(semaphores::SetIfAbsent, "1 n" + key + " 5"))
                  .starts_with("-ERR a semaphore's name is too long"));
}

}  // namespace
}  // namespace lockservice::doors::redis
