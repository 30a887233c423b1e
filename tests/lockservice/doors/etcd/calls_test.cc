// What a real etcd cannot show: time, breaks, other doors and users, and what reaches the log. The
// scripts in this folder compare the shapes of the answers with etcd's.
#include "lockservice/doors/etcd/mounts.h"
#include "lockservice/doors/etcd/request.h"
#include "lockservice/text/encodings.h"
#include "tests/lockservice/doors/leasing/mount_fixture.h"

namespace lockservice::doors::etcd::calls_test {

using http::HttpResponse;
using leasing::ValueOf;
using std::chrono::seconds;

std::string Bytes(const std::string& bytes) { return '"' + EncodeBase64(bytes) + '"'; }
std::string KeyField(const std::string& key) { return R"("key":)" + Bytes(key); }
std::string IdOnly(const std::string& id) { return R"({"ID":")" + id + R"("})"; }

std::string TakeTxn(const std::string& lease, const std::string& value) {
  const std::string key = KeyField("a");
  return R"({"compare":[{"target":"CREATE",)" + key + R"(}],"success":[{"request_put":{)" + key +
         R"(,"value":)" + Bytes(value) + R"(,"lease":)" + lease +
         R"(}}],"failure":[{"request_range":{)" + key + "}}]}";
}

std::string FreeTxn(const std::string& comparison) {
  return R"({"compare":[{)" + comparison + "," + KeyField("a") +
         R"(}],"success":[{"request_delete_range":{)" + KeyField("a") + "}}]}";
}

std::string ValueIs(const std::string& value) {
  return R"("target":"VALUE","value":)" + Bytes(value);
}

class EtcdDoorTest : public leasing::MountFixture {
 protected:
  EtcdDoorTest() : MountFixture(CallsMount()) {}

  HttpResponse Post(const std::string& call, const std::string& body) {
    return Ask("POST", "/v3/" + call, body);
  }
  std::string Lease(int ttl = 10) {
    return ValueOf(Post("lease/grant", R"({"TTL":)" + std::to_string(ttl) + "}"), "ID");
  }
  bool Succeeds(const std::string& txn) {
    return ValueOf(Post("kv/txn", txn), "succeeded") == "true";
  }
  HttpResponse Get(const std::string& key) { return Post("kv/range", "{" + KeyField(key) + "}"); }
  leasing::FakeExchange& Wait(const std::string& lease, const std::string& name = "a") {
    return Send("POST", "/v3/lock/lock",
                R"({"name":)" + Bytes(name) + R"(,"lease":)" + lease + "}");
  }
  std::string LockKey(const std::string& lease) {
    return *DecodeBase64(ValueOf(Wait(lease).response.value(), "key"));
  }
  HttpResponse Unlock(const std::string& key) {
    return Post("lock/unlock", "{" + KeyField(key) + "}");
  }
};

TEST_F(EtcdDoorTest, KeepsALockLongerThanTheTtlThatItReports) {
  const std::string lease = Lease(10);
  ASSERT_TRUE(Succeeds(TakeTxn(lease, "v")));
  Pass(seconds{3});
  const HttpResponse left = Post("lease/timetolive", IdOnly(lease));
  EXPECT_EQ(ValueOf(left, "TTL"), "7");
  EXPECT_EQ(ValueOf(left, "grantedTTL"), "10");
  Pass(seconds{9});
  EXPECT_FALSE(ViewOf("a").is_free);
  Pass(seconds{1});
  EXPECT_TRUE(ViewOf("a").is_free);
  EXPECT_EQ(ValueOf(Post("lease/keepalive", IdOnly(lease)), "TTL"), "");
}

TEST_F(EtcdDoorTest, RenewsAgainBeforeALateAnswer) {
  const auto& grant = Begin("POST", "/v3/lease/grant", R"({"TTL":10})");
  Pass(seconds{5});
  const std::string lease = ValueOf(grant.response.value(), "ID");
  EXPECT_EQ(ValueOf(Post("lease/timetolive", IdOnly(lease)), "TTL"), "10");
  const auto& renewal = Begin("POST", "/v3/lease/keepalive", IdOnly(lease));
  Pass(seconds{5});
  EXPECT_EQ(ValueOf(renewal.response.value(), "TTL"), "10");
  EXPECT_EQ(ValueOf(Post("lease/timetolive", IdOnly(lease)), "TTL"), "10");
}

TEST_F(EtcdDoorTest, DoesNotReportARenewalOrAGrantThatIsOverByNow) {
  const std::string lease = Lease();
  const auto& renewal = Begin("POST", "/v3/lease/keepalive", IdOnly(lease));
  const auto& take = Begin("POST", "/v3/kv/txn", TakeTxn(lease, "v"));
  Pass(seconds{20});
  EXPECT_EQ(ValueOf(renewal.response.value(), "TTL"), "");
  EXPECT_EQ(ValueOf(take.response.value(), "succeeded"), "");
}

TEST_F(EtcdDoorTest, GivesTheTokenAsTheRevision) {
  gateway_.Native(Acquire{"other"});
  const HttpResponse taken = Post("kv/txn", TakeTxn(Lease(), "v"));
  gateway_.Native(Acquire{"later"});
  EXPECT_EQ(ViewOf("a").holder->token, Token{2});
  EXPECT_EQ(ValueOf(taken, "revision"), "2");
  EXPECT_EQ(ValueOf(Get("a"), "create_revision"), "2");
}

TEST_F(EtcdDoorTest, WritesNothingForAPollOrAReleaseInVain) {
  const std::string lease = Lease();
  ASSERT_TRUE(Succeeds(TakeTxn(lease, "v")));
  const std::uint64_t calls = gateway_.counted.calls;
  EXPECT_FALSE(Succeeds(TakeTxn(lease, "w")));
  EXPECT_FALSE(Succeeds(FreeTxn(ValueIs("w"))));
  EXPECT_EQ(gateway_.counted.calls, calls);
}

TEST_F(EtcdDoorTest, ShowsANativeLockAsHeldAndDoesNotFreeItForItsNote) {
  gateway_.Native(Acquire{.name = "a", .note = "theirs"});
  EXPECT_EQ(ValueOf(Get("a"), "value"), EncodeBase64("theirs"));
  EXPECT_FALSE(Succeeds(TakeTxn(Lease(), "v")));
  EXPECT_FALSE(Succeeds(FreeTxn(ValueIs("theirs"))));
  EXPECT_EQ(Post("kv/deleterange", "{" + KeyField("a") + "}").status, 501);
  EXPECT_FALSE(ViewOf("a").is_free);
}

TEST_F(EtcdDoorTest, FreesByRevisionOrLeaseButNotByVersion) {
  const std::string lease = Lease();
  ASSERT_TRUE(Succeeds(TakeTxn(lease, "v")));
  EXPECT_EQ(Post("kv/txn", FreeTxn(R"("target":"VERSION","version":1)")).status, 501);
  EXPECT_FALSE(Succeeds(FreeTxn(R"("target":"MOD","mod_revision":2)")));
  EXPECT_TRUE(Succeeds(FreeTxn(R"("target":1,"createRevision":"1")")));
  ASSERT_TRUE(Succeeds(TakeTxn(lease, "v")));
  EXPECT_FALSE(Succeeds(FreeTxn(R"("target":"LEASE","lease":)" + Lease())));
  EXPECT_TRUE(Succeeds(FreeTxn(R"("target":"LEASE","lease":)" + lease)));
}

TEST_F(EtcdDoorTest, ALateClientDoesNotFreeItsSuccessorsLock) {
  const std::string key = LockKey(Lease(1));
  const auto& successor = Wait(Lease(100));
  Pass(seconds{3});
  ASSERT_EQ(successor.response.value().status, 200);
  EXPECT_EQ(Unlock(key).status, 200);
  EXPECT_EQ(ValueOf(Get(key), "count"), "");
  EXPECT_FALSE(ViewOf("a").is_free);
}

TEST_F(EtcdDoorTest, OneUnlockFreesALockThatWasAskedForTwice) {
  const std::string lease = Lease();
  const std::string key = LockKey(lease);
  EXPECT_EQ(LockKey(lease), key);
  Unlock(key);
  EXPECT_TRUE(ViewOf("a").is_free);
}

TEST_F(EtcdDoorTest, PassesOverWaitersThatHaveHungUpOrExpired) {
  const std::string key = LockKey(Lease(100));
  Wait(Lease(100)).HangUp();
  const auto& expired = Wait(Lease(1));
  const auto& patient = Wait(Lease(100));
  Pass(seconds{3});
  EXPECT_EQ(expired.response.value().status, 500);
  EXPECT_FALSE(patient.response);
  Unlock(key);
  EXPECT_EQ(patient.response.value().status, 200);
}

TEST_F(EtcdDoorTest, LetsTheThreadsOfTwoLeasesWaitForEachOther) {
  const std::string one = Lease();
  const std::string other = Lease();
  Wait(one, "x");
  Wait(other, "y");
  EXPECT_FALSE(Wait(one, "y").response);
  EXPECT_FALSE(Wait(other, "x").response);
}

TEST_F(EtcdDoorTest, ALockWithoutALeaseLastsAMinuteFromItsGrant) {
  const std::string key = LockKey(Lease(1000));
  const auto& waiter = Wait("0");
  Pass(seconds{500});
  Unlock(key);
  ASSERT_EQ(waiter.response.value().status, 200);
  Pass(seconds{61});
  EXPECT_FALSE(ViewOf("a").is_free);
  Pass(seconds{7});
  EXPECT_TRUE(ViewOf("a").is_free);
}

TEST_F(EtcdDoorTest, ABrokenLeaseLooksLostButKeepsOthersOut) {
  const std::string lease = Lease();
  ASSERT_TRUE(Succeeds(TakeTxn(lease, "v")));
  gateway_.Native(Break{"a"});
  EXPECT_EQ(ValueOf(Post("lease/keepalive", IdOnly(lease)), "TTL"), "");
  EXPECT_EQ(ValueOf(Post("lease/timetolive", IdOnly(lease)), "TTL"), "-1");
  EXPECT_EQ(ValueOf(Get("a"), "count"), "");
  EXPECT_EQ(Wait(lease).response.value().status, 500);
  const HttpResponse busy = Post("kv/txn", TakeTxn(Lease(), "w"));
  EXPECT_EQ(ValueOf(busy, "count"), "1");
  EXPECT_EQ(ValueOf(busy, "value"), "");
  EXPECT_FALSE(Succeeds(FreeTxn(ValueIs("v"))));
  EXPECT_TRUE(ViewOf("a").is_free);
}

TEST_F(EtcdDoorTest, DoesNotTellALeaseThatWasBrokenWhileItWaitedOfItsGrant) {
  const std::string key = LockKey(Lease());
  const std::string lease = Lease();
  Wait(lease, "b");
  const auto& waiter = Wait(lease);
  gateway_.Native(Break{"b"});
  Unlock(key);
  EXPECT_EQ(waiter.response.value().status, 500);
}

TEST_F(EtcdDoorTest, AnotherUserCannotActOnALease) {
  const std::string lease = Lease();
  const std::string key = LockKey(lease);
  user_ = "other";
  EXPECT_EQ(Post("lease/keepalive", IdOnly(lease)).status, 403);
  EXPECT_EQ(Post("lease/revoke", IdOnly(lease)).status, 403);
  EXPECT_EQ(Wait(lease).response.value().status, 403);
  EXPECT_EQ(Unlock(key).status, 403);
  EXPECT_FALSE(ViewOf("a").is_free);
}

TEST_F(EtcdDoorTest, AnIdOfAnotherClusterFindsNoLease) {
  const std::string lease = Lease();
  gateway_.shown.cluster = paxos::ClusterId{0x1234'5678'9abc'def0};
  EXPECT_EQ(Post("lease/revoke", IdOnly(lease)).status, 404);
}

TEST_F(EtcdDoorTest, AnswersTroubleWithEtcdsCodes) {
  using paxos::ErrorCode;
  for (const auto& [trouble, status, code] : {std::tuple{ErrorCode::kUnavailable, 503, "14"},
                                              {ErrorCode::kTimeout, 503, "14"},
                                              {ErrorCode::kOverloaded, 429, "8"},
                                              {ErrorCode::kNotPermitted, 403, "7"}}) {
    gateway_.failure = {trouble, "why"};
    const HttpResponse response = Post("lease/keepalive", IdOnly("1"));
    EXPECT_EQ(response.status, status);
    EXPECT_EQ(ValueOf(response, "code"), code);
  }
}

TEST_F(EtcdDoorTest, SaysWhatItDoesWhenAskedForAStore) {
  for (const auto& [call, body] :
       std::map<std::string, std::string>{{"kv/put", "{}"},
                                          {"watch", "{}"},
                                          {"kv/txn", TakeTxn("0", "v")},
                                          {"lease/grant", R"({"ID":7})"},
                                          {"kv/range", R"({"key":"YQ==","range_end":"Yg=="})"}}) {
    const HttpResponse response = Post(call, body);
    EXPECT_EQ(response.status, 501) << call;
    EXPECT_NE(response.body.find("a lock service"), std::string::npos);
  }
}

TEST_F(EtcdDoorTest, RefusesWhatIsMalformedOrTooLarge) {
  for (const char* body : {"{", "[]", R"({"TTL":1.5})", R"({"TTL":"9223372036854775808"})",
                           R"({"key":"!"})", R"({"key":1})", R"({"compare":{}})",
                           R"({"compare":[{"target":5}]})", R"({"success":[7]})", R"({"keys":1})"})
    EXPECT_EQ(Post("lease/grant", body).status, 400) << body;
  EXPECT_EQ(Post("lease/grant", std::string(kBodyBytesMax, ' ') + "{}").status, 400);
  EXPECT_EQ(Post("lease/grant", R"({"TTL":9223372036854775807})").status, 400);
  EXPECT_EQ(Get(std::string(kNameBytesMax + 1, 'a')).status, 400);
  EXPECT_EQ(Post("kv/txn", TakeTxn(Lease(), std::string(kNoteBytesMax + 1, 'a'))).status, 400);
}

TEST_F(EtcdDoorTest, RefusesAKeyThatStandsTwice) {
  for (const char* body : {R"({"TTL":5,"TTL":60})", R"({"compare":[{"key":"YQ==","key":"Yg=="}]})",
                           R"({"range_end":"","rangeEnd":"Yg=="})"})
    EXPECT_EQ(Post("lease/grant", body).status, 400) << body;
  EXPECT_EQ(gateway_.table.lease_count(), 0U);
}

TEST_F(EtcdDoorTest, UnlocksTheLongestName) {
  const std::string name(kNameBytesMax, 'n');
  const std::string key = *DecodeBase64(ValueOf(Wait(Lease(), name).response.value(), "key"));
  Unlock(key);
  EXPECT_TRUE(ViewOf(name).is_free);
  EXPECT_EQ(Unlock(key).status, 200);
}

}  // namespace lockservice::doors::etcd::calls_test
