// What a real etcd cannot show: time, breaks, other doors and users, and what reaches the log. The
// scripts in this folder compare the shapes of the answers with etcd's.
#include "lockservice/doors/encodings.h"
#include "lockservice/doors/etcd/call.h"
#include "lockservice/doors/etcd/messages.h"
#include "lockservice/doors/etcd/mounts.h"
#include "tests/lockservice/doors/leasing/mount_fixture.h"

namespace lockservice::doors::etcd::calls_test {

using http::HttpResponse;
using leasing::ValueOf;
using std::chrono::seconds;

std::string Bytes(const std::string& bytes) { return '"' + EncodeBase64(bytes) + '"'; }
std::string KeyField(const std::string& key) { return R"("key":)" + Bytes(key); }
std::string IdOnly(const std::string& id) { return R"({"ID":")" + id + R"("})"; }

std::string TakeTxn(const std::string& lease, const std::string& value,
                    const std::string& name = "a") {
  const std::string key = KeyField(name);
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
  HttpResponse Put(const std::string& key, const std::string& value,
                   const std::string& lease = "0") {
    return Post("kv/put",
                "{" + KeyField(key) + R"(,"value":)" + Bytes(value) + R"(,"lease":)" + lease + "}");
  }
  std::string TokenOf(const std::string& name) {
    return ShortText(ViewOf(name).holder.value_or(Holder{}).token);
  }
  // The next grant of "a" follows one that has expired.
  void Dispute() {
    ASSERT_TRUE(Succeeds(TakeTxn(Lease(1), "late")));
    Pass(seconds{5});
  }
  // The leader of the election "a".
  std::string Oldest() {
    const HttpResponse response = Post("election/leader", R"({"name":)" + Bytes("a") + "}");
    return DecodeBase64(ValueOf(response, "key")).value_or("");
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
  EXPECT_EQ(ValueOf(taken, "revision"), TokenOf("a"));
  EXPECT_EQ(ValueOf(Get("a"), "create_revision"), TokenOf("a"));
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

TEST_F(EtcdDoorTest, FreesADisputedKeyByRevisionOrLeaseButNotByVersion) {
  Dispute();
  const std::string lease = Lease();
  ASSERT_TRUE(Succeeds(TakeTxn(lease, "v")));
  EXPECT_EQ(Post("kv/txn", FreeTxn(R"("target":"VERSION","version":1)")).status, 501);
  EXPECT_FALSE(Succeeds(FreeTxn(R"("target":"MOD","mod_revision":99)")));
  EXPECT_TRUE(Succeeds(FreeTxn(R"("target":1,"createRevision":)" + TokenOf("a"))));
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
  for (int i = 0; i < 50; ++i) Pass(seconds{10});
  Unlock(key);
  ASSERT_EQ(waiter.response.value().status, 200);
  Pass(seconds{61});
  EXPECT_FALSE(ViewOf("a").is_free);
  Pass(seconds{7});
  EXPECT_TRUE(ViewOf("a").is_free);
}

TEST_F(EtcdDoorTest, ACampaignWithoutALeaseLeadsForAMinuteFromItsAnswer) {
  const std::string key = LockKey(Lease(1000));
  const auto& candidate = Send("POST", "/v3/election/campaign", R"({"name":"YQ=="})");
  for (int i = 0; i < 11; ++i) Pass(seconds{10});
  Unlock(key);
  ASSERT_EQ(candidate.response.value_or(HttpResponse{0}).status, 200);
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

TEST_F(EtcdDoorTest, SaysWhatItDoesAndWarnsWhenAskedForMore) {
  for (const auto& [call, body] : std::map<std::string, std::string>{
           {"kv/compaction", "{}"}, {"auth/user/add", "{}"}, {"lease/grant", R"({"ID":7})"}}) {
    const HttpResponse response = Post(call, body);
    EXPECT_EQ(response.status, 501) << call;
    EXPECT_NE(response.body.find("a lock service"), std::string::npos);
  }
  EXPECT_EQ(warnings_.size(), 3U);
}

TEST_F(EtcdDoorTest, U1_ALockFromBelowTheLevelIsShownAndFreedAfterTheUpgrade) {
  gateway_.levels.machine = kRenewalsLevel;
  const std::string lease = Lease();
  const Tenant tenant{Door::kEtcd};
  const LeaseId id = gateway_.table.LeasesOf(tenant).back();
  gateway_.Native(LeaseCall{tenant, TakeInLease{id, TakeOfName("a", "v")}});
  gateway_.Native(LeaseCall{tenant, TakeInLease{id, TakeOfName("b", kLockNote)}});
  const std::string key = OwnerKey{"b", std::stoll(lease)}.Text();
  gateway_.levels.machine = kLockTableLevel;
  EXPECT_EQ(ValueOf(Get("a"), "value"), EncodeBase64("v"));
  EXPECT_FALSE(Succeeds(TakeTxn(Lease(), "w")));
  EXPECT_EQ(ValueOf(Get(key), "lease"), lease);
  EXPECT_FALSE(Succeeds(FreeTxn(ValueIs("w"))));
  EXPECT_TRUE(Succeeds(FreeTxn(ValueIs("v"))));
  Unlock(key);
  EXPECT_TRUE(ViewOf("a").is_free && ViewOf("b").is_free);
}

TEST_F(EtcdDoorTest, WithoutRoomForKeysLocksWorkUntilTheReserveIsUsedUp) {
  LockTable small({.values_max = 1});
  gateway_.table.Swap(small);
  ASSERT_EQ(Put("full", "").status, 200);
  EXPECT_EQ(Put("more", "").status, 429);
  const std::string lease = Lease();
  EXPECT_TRUE(Succeeds(TakeTxn(lease, "v")));
  EXPECT_TRUE(Succeeds(FreeTxn(ValueIs("v"))));
  Unlock(LockKey(lease));
  for (const char* key : {"b", "c", "d"})
    EXPECT_TRUE(Succeeds(TakeTxn(lease, "v", key)));  // the reserve
  EXPECT_TRUE(Succeeds(TakeTxn(lease, "v")));
  EXPECT_TRUE(Succeeds(FreeTxn(ValueIs("v"))));
  for (const char* call : {"lock/lock", "election/campaign"}) {
    for (const std::string& id : {lease, std::string("0")}) {
      EXPECT_EQ(Post(call, R"({"name":"YQ==","lease":)" + id + "}").status, 500) << call << id;
      EXPECT_TRUE(ViewOf("a").is_free);
    }
  }
}

TEST_F(EtcdDoorTest, AGrantWhoseKeyIsRefusedForGoodIsGivenBack) {
  const std::string request = R"({"name":"YQ==","lease":)" + Lease() + "}";
  gateway_.failure_of_edits = {paxos::ErrorCode::kInvalidArgument, "it is too large"};
  for (const char* call : {"lock/lock", "election/campaign"}) {
    EXPECT_EQ(Post(call, request).status, 400) << call;
    EXPECT_TRUE(ViewOf("a").is_free) << call;
  }
}

TEST_F(EtcdDoorTest, S34_ARecipeWaitsBehindAPlaceholderWhileAnotherDoorHasItsLock) {
  const Token token = std::get<Granted>(gateway_.Native(Acquire{"a"}).value()).token;
  const std::string lease = Lease();
  const std::string key = "a/" + lease;
  ASSERT_TRUE(Succeeds(TakeTxn(lease, "", key)));
  const HttpResponse all =
      Post("kv/range", R"({"key":"YQ==","range_end":"Yg==","sort_target":"CREATE"})");
  const std::string first = DecodeBase64(ValueOf(all, "key")).value_or("");
  EXPECT_TRUE(first.starts_with("a/waits-")) << first;
  EXPECT_EQ(Unlock(first).status, 400);
  EXPECT_EQ(Oldest(), "");
  gateway_.Native(Release{.name = "a", .token = token});
  EXPECT_EQ(Oldest(), key);
  EXPECT_FALSE(Succeeds(TakeTxn(Lease(), "v")));
  Unlock(key);
  EXPECT_TRUE(ViewOf("a").is_free);
}

TEST_F(EtcdDoorTest, S34_ADisputedKeyGetsAnotherLeaseOnlyAfterAComparison) {
  Dispute();
  ASSERT_TRUE(Succeeds(TakeTxn(Lease(10), "v")));
  const std::string token = TokenOf("a");
  const std::string next = Lease(100);
  EXPECT_EQ(Put("a", "late", next).status, 501);
  EXPECT_EQ(Put("a", "v").status, 501);
  EXPECT_EQ(Post("kv/deleterange", R"({"key":"YQ==","range_end":"AA=="})").status, 501);
  EXPECT_TRUE(Succeeds(R"({"compare":[{"key":"YQ==","target":"MOD","mod_revision":)" + token +
                       R"(}],"success":[{"request_put":{"key":"YQ==","lease":)" + next + "}}]}"));
  Pass(seconds{20});
  EXPECT_EQ(TokenOf("a"), token);
}

TEST_F(EtcdDoorTest, APutWithTheHoldersValueMovesADisputedKey) {
  Dispute();
  const std::string first = Lease(100);
  ASSERT_TRUE(Succeeds(TakeTxn(first, "v")));
  const std::string token = TokenOf("a");
  EXPECT_EQ(Put("a", "v", Lease(5)).status, 200);
  Post("lease/revoke", IdOnly(first));
  EXPECT_EQ(TokenOf("a"), token);
  EXPECT_EQ(gateway_.disputes().CountOf(Door::kEtcd), 0U);
}

TEST_F(EtcdDoorTest, AHolderThatPutsItsKeyAgainAfterARefusalIsNotRefusedAgain) {
  Dispute();
  const std::string lease = Lease(100);
  ASSERT_TRUE(Succeeds(TakeTxn(lease, "v")));
  for (const int status : {501, 200}) {
    EXPECT_EQ(Put("a", "v", lease).status, 200);
    EXPECT_EQ(Post("kv/deleterange", "{" + KeyField("a") + "}").status, status);
  }
}

TEST_F(EtcdDoorTest, ARefusedDeleteOfARangeEndsWithItsLock) {
  Dispute();
  for (const int status : {501, 200}) {
    ASSERT_TRUE(Succeeds(TakeTxn(Lease(1), "v")));
    EXPECT_EQ(Post("kv/deleterange", R"({"key":"AA==","range_end":"AA=="})").status, status);
    Pass(seconds{5});
  }
}

TEST_F(EtcdDoorTest, TheOperatorCanLetADisputedKeyBeDeletedButNoBrokenOne) {
  gateway_.disputes().OnlyWarn();
  Dispute();
  ASSERT_TRUE(Succeeds(TakeTxn(Lease(), "v")));
  EXPECT_EQ(ValueOf(Post("kv/deleterange", "{" + KeyField("a") + "}"), "deleted"), "1");
  EXPECT_EQ(gateway_.disputes().CountOf(Door::kEtcd), 1U);
  Dispute();
  ASSERT_TRUE(Succeeds(TakeTxn(Lease(), "v")));
  gateway_.Native(Break{"a", "why"});
  EXPECT_EQ(Post("kv/deleterange", R"({"key":"AA==","range_end":"AA=="})").status, 501);
}

TEST_F(EtcdDoorTest, ALockWaitsForOlderLocksBelowItsNameButNotForYoungerOnes) {
  const std::string older = Lease();
  Wait(older, "a/1");
  const auto& waiter = Wait(Lease());
  EXPECT_EQ(Wait(Lease(), "a/2").response.value().status, 200);
  EXPECT_FALSE(waiter.response);
  Post("lease/revoke", IdOnly(older));
  EXPECT_EQ(waiter.response.value().status, 200);
}

TEST_F(EtcdDoorTest, TwoCallsOfOneLeaseAgreeOnAYoungerLockBelowTheirName) {
  const std::string holder = LockKey(Lease());
  const std::string older = Lease();
  const std::string shared = Lease();
  Wait(older, "a/1");
  const auto& first = Wait(shared);
  Post("lease/revoke", IdOnly(older));
  const auto& second = Wait(shared);
  Wait(Lease(), "a/2");
  Unlock(holder);
  EXPECT_EQ(first.response.value().status, 200);
  EXPECT_EQ(second.response.value().status, 200);
  EXPECT_FALSE(ViewOf("a").is_free);
}

TEST_F(EtcdDoorTest, S34_AKeyDoesNotStayWithoutItsLock) {
  EXPECT_EQ(Put(LockKey(Lease()), "no lease").status, 501);
  EXPECT_FALSE(ViewOf("a").is_free);
}

TEST_F(EtcdDoorTest, EveryWayToPutAnAbsentKeyWithALeaseTakesItsLock) {
  const std::string put = R"({"request_put":{"key":"YQ==","lease":)" + Lease() + "}}";
  const std::string in_else =
      R"({"compare":[{"key":"YQ==","result":"GREATER"}],"failure":[)" + put + "]}";
  const Token token = std::get<Granted>(gateway_.Native(Acquire{"a"}).value()).token;
  EXPECT_TRUE(Succeeds(in_else));
  gateway_.Native(Release{.name = "a", .token = token});
  EXPECT_FALSE(Succeeds(in_else));
  EXPECT_FALSE(ViewOf("a").is_free);
  const std::string of_two = R"({"compare":[{"key":"YQ=="},{"key":"Yg=="}],"success":[)" + put +
                             R"(,{"request_put":{"key":"Yg==","lease":5}}]})";
  EXPECT_EQ(Post("kv/txn", of_two).status, 400);
}

TEST_F(EtcdDoorTest, ALeaseThatHasALockByATxnDoesNotWaitForIt) {
  const std::string lease = Lease();
  ASSERT_TRUE(Succeeds(TakeTxn(lease, "v")));
  const auto& again = Wait(lease);
  Pass(seconds{1});
  Unlock(*DecodeBase64(ValueOf(again.response.value(), "key")));
  EXPECT_TRUE(Succeeds(FreeTxn(ValueIs("v"))));
  EXPECT_TRUE(ViewOf("a").is_free);
}

TEST_F(EtcdDoorTest, ALeaderWhoseNewValueHasNoRoomStaysInOffice) {
  LockTable small({.value_bytes_max = 20});
  gateway_.table.Swap(small);
  const std::string campaign = R"({"name":"YQ==","lease":)" + Lease();
  ASSERT_EQ(Post("election/campaign", campaign + "}").status, 200);
  EXPECT_EQ(Post("election/campaign", campaign + R"(,"value":"YmV5b25kIHRoZSByZXNlcnZl"})").status,
            500);
  EXPECT_FALSE(ViewOf("a").is_free);
}

TEST_F(EtcdDoorTest, RefusesAWriteThatRestsOnTheLockOfAnotherDoor) {
  gateway_.Native(Acquire{.name = "a", .note = "v"});
  const std::string write = R"({"compare":[{"key":"YQ==",)" + ValueIs("v") +
                            R"(}],"success":[{"request_put":{"key":"Yg=="}}]})";
  EXPECT_EQ(ValueOf(Post("kv/txn", write), "code"), "9");
}

TEST_F(EtcdDoorTest, ABrokenHolderWritesNothingInTheNameOfItsLock) {
  ASSERT_TRUE(Succeeds(TakeTxn(Lease(), "v")));
  const std::string write = R"({"compare":[{"key":"YQ==",)" + ValueIs("v") +
                            R"(}],"success":[{"request_put":{"key":"Yg=="}}]})";
  EXPECT_TRUE(Succeeds(write));
  gateway_.Native(Break{"a"});
  EXPECT_FALSE(Succeeds(write));
  EXPECT_EQ(ValueOf(Get("b"), "version"), "1");
}

TEST_F(EtcdDoorTest, TakesALockWhoseKeyAConsulClientHasLeft) {
  const PutKey left{"a", "old", 7, LeaseId{}, KeyKind::kOutlivesLease};
  gateway_.Native(LeaseCall{{Door::kConsul}, EditKeys{.steps = {left}}});
  EXPECT_EQ(ValueOf(Get("a"), "count"), "");
  EXPECT_TRUE(Succeeds(TakeTxn(Lease(), "v")));
  EXPECT_EQ(ValueOf(Get("a"), "create_revision"), TokenOf("a"));
}

TEST_F(EtcdDoorTest, S33_SharesKeysWithNativeValuesAndRespectsTheirLocks) {
  gateway_.Native(Transact{.writes = {PutValue{"a", "native"}}});
  gateway_.Native(Acquire{"a"});
  EXPECT_EQ(ValueOf(Get("a"), "value"), EncodeBase64("native"));
  EXPECT_EQ(ValueOf(Put("a", "mine"), "code"), "9");
}

TEST_F(EtcdDoorTest, ReadsThePastAsFarAsItsHistoryReaches) {
  LockTable small({.key_events_max = 2});
  gateway_.table.Swap(small);
  const auto at = [this](const HttpResponse& put) {
    return Post("kv/range", R"({"key":"YQ==","revision":)" + ValueOf(put, "revision") + "}");
  };
  const std::array puts{Put("a", "1"), Put("a", "2"), Put("a", "3"), Put("a", "4")};
  EXPECT_EQ(ValueOf(at(puts[1]), "value"), EncodeBase64("2"));
  EXPECT_TRUE(ValueOf(at(puts[0]), "error").ends_with("has been compacted"));
}

TEST_F(EtcdDoorTest, ComparesWithNegativeNumbers) {
  for (const auto& [result, is_met] :
       {std::pair{"GREATER", true}, {"LESS", false}, {"EQUAL", false}, {"NOT_EQUAL", true}}) {
    EXPECT_EQ(Succeeds(R"({"compare":[{"key":"YQ==","version":-1,"result":")" +
                       std::string(result) + "\"}]}"),
              is_met)
        << result;
  }
}

TEST_F(EtcdDoorTest, ListsTheMembersOnceTheyHaveSaidTheirAddresses) {
  gateway_.members = {{paxos::NodeId{1}, "n1"}, {.node = paxos::NodeId{2}, .trouble = "down"}};
  const auto& list = Send("POST", "/v3/cluster/member/list");
  EXPECT_FALSE(list.response);
  gateway_.members[0].status = {.http_url = "http://n1:7280"};
  Pass(seconds{1});
  EXPECT_NE(list.response.value().body.find(R"("clientURLs":["http://n1:7280"])"),
            std::string::npos);
}

TEST_F(EtcdDoorTest, RefusesWhatIsMalformedOrTooLarge) {
  for (const char* body : {"{", "[]", R"({"TTL":1.5})", R"({"TTL":"9223372036854775808"})"})
    EXPECT_EQ(Post("lease/grant", body).status, 400) << body;
  for (const char* body :
       {R"({"compare":[{"key":"!"}]})", R"({"compare":[{"key":1}]})", R"({"compare":{}})",
        R"({"compare":[{"target":5}]})", R"({"success":[7]})", R"({"success":[{}]})"})
    EXPECT_EQ(Post("kv/txn", body).status, 400) << body;
  EXPECT_EQ(Post("lease/timetolive", R"({"keys":1})").status, 400);
  EXPECT_EQ(Post("lease/grant", std::string(kBodyBytesMax, ' ') + "{}").status, 400);
  EXPECT_EQ(Post("lease/grant", R"({"TTL":9223372036854775807})").status, 400);
  EXPECT_EQ(Get(std::string(kNameBytesMax + 1, 'a')).status, 400);
  EXPECT_EQ(Post("kv/txn", TakeTxn(Lease(), std::string(kNoteBytesMax + 1, 'a'))).status, 400);
}

TEST_F(EtcdDoorTest, RefusesAKeyThatStandsTwice) {
  EXPECT_EQ(Post("lease/grant", R"({"TTL":5,"TTL":60})").status, 400);
  EXPECT_EQ(Post("kv/txn", R"({"compare":[{"key":"YQ==","key":"Yg=="}]})").status, 400);
  EXPECT_EQ(Post("kv/range", R"({"key":"YQ==","range_end":"","rangeEnd":"Yg=="})").status, 400);
  EXPECT_EQ(gateway_.table.lease_count(), 0U);
}

TEST_F(EtcdDoorTest, LocksOnlyANameThatLeavesRoomForItsKey) {
  const std::string name(kNameBytesMax - std::string_view("/7fffffffffffffff").size(), 'n');
  EXPECT_EQ(Wait(Lease(), name + "n").response.value().status, 400);
  EXPECT_TRUE(ViewOf(name + "n").is_free);
  const std::string key = *DecodeBase64(ValueOf(Wait(Lease(), name).response.value(), "key"));
  Unlock(key);
  EXPECT_TRUE(ViewOf(name).is_free);
  EXPECT_EQ(Unlock(key).status, 200);
}

TEST_F(EtcdDoorTest, AServiceMovesAndDeletesItsOwnKey) {
  ASSERT_TRUE(Succeeds(TakeTxn(Lease(), "v")));
  EXPECT_EQ(Put("a", "v", Lease()).status, 200);
  EXPECT_EQ(ValueOf(Post("kv/deleterange", "{" + KeyField("a") + "}"), "deleted"), "1");
  EXPECT_TRUE(ViewOf("a").is_free);
}

TEST_F(EtcdDoorTest, LockMakesNoKeyOfItsName) {
  LockKey(Lease());
  EXPECT_EQ(ValueOf(Get("a"), "key"), "");
  EXPECT_FALSE(Succeeds(FreeTxn(R"("target":"MOD","mod_revision":)" + TokenOf("a"))));
  EXPECT_EQ(ValueOf(Post("kv/txn", TakeTxn(Lease(), "v")), "code"), "9");
  EXPECT_FALSE(ViewOf("a").is_free);
}

TEST_F(EtcdDoorTest, LockWaitsForARivalThatCameBeforeItOrWhileItWaited) {
  const std::string key = LockKey(Lease());
  const auto& earlier = Wait(Lease());
  Put("a/rival", "", Lease());
  auto& later = Wait(Lease());
  Unlock(key);
  EXPECT_FALSE(earlier.response || later.response);
  later.HangUp();
  Unlock("a/rival");
  EXPECT_EQ(earlier.response.value_or(HttpResponse{0}).status, 200);
}

TEST_F(EtcdDoorTest, ALockWithoutALeaseHasAKeyAndWaitsForARival) {
  const std::string key = LockKey("0");
  EXPECT_NE(gateway_.feed().store.Find(KeySpace::kFlat, key), nullptr);
  const auto& waiter = Wait("0");
  Put("a/rival", "", Lease());
  Unlock(key);
  EXPECT_FALSE(waiter.response);
  Unlock("a/rival");
  EXPECT_EQ(waiter.response.value_or(HttpResponse{0}).status, 200);
}

TEST_F(EtcdDoorTest, RivalsThatKeepComingStarveNeitherLockNorCampaign) {
  for (const std::string call : {"lock/lock", "election/campaign"}) {
    Put(call + "/0", "");
    const auto& waiter =
        Send("POST", "/v3/" + call, R"({"name":)" + Bytes(call) + R"(,"lease":)" + Lease() + "}");
    for (const int rival : {1, 2}) {
      EXPECT_FALSE(waiter.response);
      Put(call + '/' + std::to_string(rival), "");
      Unlock(call + '/' + std::to_string(rival - 1));
    }
    EXPECT_EQ(waiter.response.value_or(HttpResponse{0}).status, 200);
  }
}

TEST_F(EtcdDoorTest, ALockThatWaitsWithItsKeyDeletesItWhenItsClientGoes) {
  Put("a/0", "");
  Wait(Lease());
  Put("a/1", "");
  Unlock("a/0");
  EXPECT_FALSE(ViewOf("a").is_free);
  DropExchanges();
  EXPECT_TRUE(ViewOf("a").is_free);
}

TEST_F(EtcdDoorTest, ARefusalExcusesOnlyTheNextGrantAndAnEmptyValueProvesNothing) {
  for (int crash = 0; crash < 2; ++crash) {
    Dispute();
    ASSERT_TRUE(Succeeds(TakeTxn(Lease(1), "")));
    EXPECT_EQ(Put("a", "", Lease()).status, 501);
    Pass(seconds{5});
  }
}

}  // namespace lockservice::doors::etcd::calls_test
