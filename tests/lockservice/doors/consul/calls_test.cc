// What a real Consul cannot show: time, breaks, other doors and users, and what reaches the log.
// The scripts in this folder check the shapes of the answers.
#include "lockservice/doors/consul/mounts.h"
#include "lockservice/doors/consul/session.h"
#include "tests/lockservice/doors/leasing/mount_fixture.h"

namespace lockservice::doors::consul::calls_test {

using http::HttpResponse;
using leasing::ValueOf;
using std::chrono::milliseconds;
using std::chrono::seconds;

std::string IndexOf(const HttpResponse& response) {
  return std::string(http::Find(response.headers, "X-Consul-Index").value());
}

class ConsulDoorTest : public leasing::MountFixture {
 protected:
  ConsulDoorTest() : MountFixture(CallsMount()) {}

  std::string Create(const std::string& body = R"({"TTL":"10s","LockDelay":"5s"})") {
    return ValueOf(Ask("PUT", "/v1/session/create", body), "ID");
  }
  std::string Holder(const std::string& key = "a") {
    std::string session = Create();
    EXPECT_EQ(Put(key + "?acquire=" + session).body, "true");
    return session;
  }
  // Its hold of "a" has no key, since the log was at `level`.
  std::string OldHolder(std::uint32_t level) {
    gateway_.levels.machine = level;
    std::string session = Create();
    const Tenant tenant{Door::kConsul};
    const Take take{.claims = {Claim{"a"}}, .terms = {.lock_delay = seconds{5}}};
    gateway_.Native(LeaseCall{tenant, TakeInLease{gateway_.table.LeasesOf(tenant).back(), take}});
    EXPECT_FALSE(ViewOf("a").is_free);
    gateway_.levels.machine = kLockTableLevel;
    gateway_.Advance({});
    return session;
  }
  HttpResponse Put(const std::string& target, const std::string& value = "") {
    return Ask("PUT", "/v1/kv/" + target, value);
  }
  HttpResponse Delete(const std::string& target) { return Ask("DELETE", "/v1/kv/" + target); }
  HttpResponse Get(const std::string& target = "a") { return Ask("GET", "/v1/kv/" + target); }
  HttpResponse Renew(const std::string& id) { return Ask("PUT", "/v1/session/renew/" + id); }
  HttpResponse Destroy(const std::string& id) { return Ask("PUT", "/v1/session/destroy/" + id); }
  leasing::FakeExchange& Watch(const std::string& key = "a") {
    return Send("GET", "/v1/kv/" + key + "?wait=15s&index=" + IndexOf(Get(key)));
  }
};

TEST_F(ConsulDoorTest, ACallForAnotherDatacenterOrNamespaceTouchesNoKey) {
  EXPECT_EQ(Put("a?dc=dc1&ns=default&partition=", "ours").body, "true");
  for (const auto& [other, status] :
       {std::pair("dc=us", 500), {"datacenter=us", 500}, {"ns=team", 400}, {"partition=b", 400}}) {
    const std::string target = std::string("a?") + other;
    for (const HttpResponse& response : {Put(target, "theirs"), Get(target), Delete(target)})
      EXPECT_EQ(response.status, status) << other;
  }
  EXPECT_EQ(Ask("PUT", "/v1/txn", R"([{"KV":{"Verb":"delete","Key":"a","Namespace":"b"}}])").status,
            400);
  EXPECT_EQ(Get("a?raw&dc=").body, "ours");
}

TEST_F(ConsulDoorTest, ALongListingIsMadeInPiecesFromOneIndex) {
  for (int i = 0; i < 6; ++i) Put("k/" + std::to_string(i), std::string(30'000, 'v'));
  const HttpResponse undisturbed = Get("k/?recurse");
  EXPECT_GT(std::exchange(gateway_.yields, 0), 2);
  gateway_.after_yield = [&] {
    if (gateway_.yields == 2) gateway_.Native(Transact{.writes = {PutValue{"k/5", "new"}}});
  };
  const HttpResponse listed = Get("k/?recurse");
  EXPECT_TRUE(listed.body == undisturbed.body);
  EXPECT_EQ(IndexOf(listed), IndexOf(undisturbed));
}

TEST_F(ConsulDoorTest, RefusesASessionWithoutATtlWhileThereAreVeryManyLeases) {
  gateway_.shown.leases = 99'999;
  EXPECT_NE(Create("{}"), "");
  gateway_.shown.leases = 100'000;
  const HttpResponse refusal = Ask("PUT", "/v1/session/create", "{}");
  EXPECT_EQ(refusal.status, 500);
  EXPECT_TRUE(refusal.body.ends_with("give it a TTL")) << refusal.body;
  EXPECT_EQ(gateway_.table.lease_count(), 1U);
  EXPECT_NE(Create(R"({"TTL":"10s"})"), "");
}

TEST_F(ConsulDoorTest, KeepsALockForMoreThanTheTtlAndThenForTheLockDelay) {
  const std::string session = Holder();
  Pass(seconds{12});
  EXPECT_EQ(ValueOf(Get(), "Session"), session);
  Pass(seconds{1});
  EXPECT_EQ(Renew(session).status, 404);
  EXPECT_EQ(Get().status, 200);
  EXPECT_EQ(ValueOf(Get(), "Session"), "");
  EXPECT_EQ(Put("a?acquire=" + Create()).body, "false");
  Pass(seconds{6});
  EXPECT_EQ(Put("a?acquire=" + Create()).body, "true");
}

TEST_F(ConsulDoorTest, ADestroyedSessionLooksEndedAtOnceAndItsLocksGetTheLockDelay) {
  const std::string session = Holder();
  Put("b?acquire=" + session);
  EXPECT_EQ(Destroy(session).body, "true");
  EXPECT_EQ(Renew(session).status, 404);
  EXPECT_EQ(Put("c?acquire=" + session).status, 500);
  EXPECT_EQ(ValueOf(Get("b"), "Session"), "");
  Pass(milliseconds{10});
  Pass(seconds{4});
  EXPECT_FALSE(ViewOf("a").is_free || ViewOf("b").is_free);
  Pass(seconds{2});
  EXPECT_TRUE(ViewOf("a").is_free && ViewOf("b").is_free);
}

// Another server may have been asked at once, and the client may come from there.
TEST_F(ConsulDoorTest, TheIndexOfAnAbsentKeyCountsTheEndOfALockDelayHoweverLateItIsAsked) {
  LockTable small({.key_events_max = 2});
  gateway_.table.Swap(small);
  Put("a?acquire=" + Create(R"({"TTL":"10s","LockDelay":"5s","Behavior":"delete"})"));
  Pass(seconds{14});
  const std::uint64_t in_delay = std::stoull(IndexOf(Get()));
  Pass(seconds{6});
  for (int i = 0; i < 9; ++i) Put("b", "anything");
  EXPECT_GT(std::stoull(IndexOf(Get())), in_delay);
}

TEST_F(ConsulDoorTest, ARecursiveDeleteRightAfterADestroyKeepsTheLockDelay) {
  Destroy(Holder());
  const auto& deletion = Send("DELETE", "/v1/kv/a?recurse");
  Pass(milliseconds{20});
  EXPECT_EQ(deletion.response.value_or(HttpResponse{0}).body, "true");
  EXPECT_EQ(Get().status, 404);
  EXPECT_FALSE(ViewOf("a").is_free);
}

TEST_F(ConsulDoorTest, ASessionWithoutATtlLastsUntilItIsDestroyed) {
  const std::string session = Create("");
  Put("a?acquire=" + session);
  EXPECT_EQ(warnings_.size(), 1);
  Pass(std::chrono::days{1000});
  EXPECT_EQ(Renew(session).status, 200);
  Destroy(session);
  Pass(milliseconds{10});
  Pass(seconds{16});
  EXPECT_TRUE(ViewOf("a").is_free);
}

TEST_F(ConsulDoorTest, WritesNothingForAPollOrAReleaseInVain) {
  const std::string holder = Holder();
  const std::string other = Create();
  const std::uint64_t calls = gateway_.counted.calls;
  EXPECT_EQ(Put("a?acquire=" + other).body, "false");
  EXPECT_EQ(Put("a?acquire=" + holder).body, "true");
  EXPECT_EQ(Put("a?release=" + other).body, "false");
  EXPECT_EQ(gateway_.counted.calls, calls);
}

TEST_F(ConsulDoorTest, AHoldersNewValueAndFlagsKeepItsTokenAndWakeABlockingQuery) {
  const std::string session = Holder();
  const HttpResponse before = Get();
  const auto& watch = Watch();
  EXPECT_EQ(Put("a?flags=3&acquire=" + session, "new").body, "true");
  const HttpResponse after = watch.response.value_or(HttpResponse{});
  EXPECT_EQ(ValueOf(after, "Value"), "bmV3");
  EXPECT_EQ(ValueOf(after, "Flags"), "3");
  EXPECT_EQ(ValueOf(after, "Session"), session);
  EXPECT_EQ(ValueOf(after, "LockIndex"), ValueOf(before, "LockIndex"));
  EXPECT_GT(std::stoull(ValueOf(after, "ModifyIndex")),
            std::stoull(ValueOf(before, "ModifyIndex")));
}

TEST_F(ConsulDoorTest, AnExpiredSessionLeavesItsKeyOrDeletesItAsItsBehaviorSays) {
  for (const std::string behavior : {"release", "delete"}) {
    const std::string session = Create(R"({"TTL":"10s","Behavior":")" + behavior + "\"}");
    Put(std::string(behavior).append("?flags=7&acquire=").append(session), "mine");
  }
  const auto& watch = Watch("delete");
  Pass(seconds{13});
  EXPECT_EQ(watch.response.value_or(HttpResponse{}).status, 404);
  EXPECT_EQ(Put("delete?acquire=" + Create()).body, "false");
  Pass(seconds{16});
  EXPECT_EQ(Get("release?raw").body, "mine");
  EXPECT_EQ(ValueOf(Get("release"), "Flags"), "7");
  EXPECT_EQ(ValueOf(Get("release"), "Session"), "");
  EXPECT_EQ(gateway_.table.value_count(), 1U);
}

TEST_F(ConsulDoorTest, TheKeysOfADestroyedSessionAreGoneBeforeItsLeaseHasExpired) {
  const std::string deleting = Create(R"({"TTL":"10s","Behavior":"delete"})");
  Put("b?acquire=" + deleting);
  Destroy(deleting);
  EXPECT_EQ(Get("b").status, 404);
  Destroy(Holder());
  EXPECT_EQ(Get().status, 200);
  const auto& deletion = Send("DELETE", "/v1/kv/a");
  Pass(milliseconds{20});
  EXPECT_EQ(deletion.response.value().body, "true");
  EXPECT_EQ(Get().status, 404);
  EXPECT_FALSE(ViewOf("a").is_free);
}

TEST_F(ConsulDoorTest, ADeleteWithCasSparesAKeyThatWasWrittenSinceItWasRead) {
  const std::string session = Holder();
  const std::string held = ValueOf(Get(), "ModifyIndex");
  Put("a?release=" + session, "last");
  for (const std::string& cas : {held, std::string("0"), std::string("999999")})
    EXPECT_EQ(Delete("a?cas=" + cas).body, "false") << cas;
  const std::string released = ValueOf(Get(), "ModifyIndex");
  Holder("other");
  EXPECT_EQ(Delete("a?cas=" + released).body, "true");
  EXPECT_EQ(Get().status, 404);
}

TEST_F(ConsulDoorTest, S33_SharesKeysWithNativeValuesAndRespectsTheirLocks) {
  gateway_.Native(Transact{.writes = {PutValue{"a", "native"}}});
  EXPECT_EQ(Get("a?raw").body, "native");
  EXPECT_EQ(Put("a", "mine").body, "true");
  gateway_.Native(Acquire{"a"});
  EXPECT_EQ(Put("a", "late").status, 409);
  EXPECT_EQ(Delete("a?recurse").status, 409);
  EXPECT_EQ(std::get<ValueView>(gateway_.table.Answer(GetValue{"a"})).bytes, "mine");
}

TEST_F(ConsulDoorTest, U1_AHoldFromBelowTheLevelOfKeysNeverChangesANativeValue) {
  gateway_.levels.machine = kRenewalsLevel;
  gateway_.Native(Transact{.writes = {PutValue{"a", "native"}}});
  const std::string session = OldHolder(kRenewalsLevel);
  EXPECT_EQ(Put("a?acquire=" + session, "new").status, 409);
  EXPECT_EQ(ValueOf(Get(), "Session"), session);
  EXPECT_TRUE(Put("a?release=" + session, "last").body.starts_with("The key is released, but"));
  EXPECT_TRUE(ViewOf("a").is_free);
  EXPECT_EQ(std::get<ValueView>(gateway_.table.Answer(GetValue{"a"})).bytes, "native");
}

TEST_F(ConsulDoorTest, WithoutRoomForKeysLocksWorkAndNewValuesAreRefused) {
  LockTable small({.values_max = 1, .value_bytes_max = 4});
  gateway_.table.Swap(small);
  const std::string session = Holder();
  EXPECT_EQ(Put("b?acquire=" + session, "mine").body, "true");
  EXPECT_EQ(Get("b?raw").body, "mine");
  EXPECT_EQ(Put("b?release=" + session, "mine").body, "true");
  EXPECT_EQ(warnings_.size(), 2);
  EXPECT_EQ(Put("a?acquire=" + session, "too long").status, 429);
  EXPECT_FALSE(ViewOf("a").is_free);
  EXPECT_EQ(Put("a?release=" + session, "too long").status, 429);
  EXPECT_TRUE(ViewOf("a").is_free);
}

TEST_F(ConsulDoorTest, AReleaseSaysThatItsValueIsNotSavedAlsoIfTheAcquireHadThatValue) {
  LockTable small({.value_bytes_max = 8});
  gateway_.table.Swap(small);
  const std::string session = Holder();
  EXPECT_EQ(Put("a?release=" + session, "v").body, "true");
  EXPECT_EQ(Put("a?acquire=" + session, "much too long").body, "true");
  EXPECT_EQ(Put("a?release=" + session, "much too long").status, 429);
  EXPECT_EQ(Get("a?raw").body, "v");
}

TEST_F(ConsulDoorTest, U1_AHoldFromBelowTheLevelGetsANewValueAfterTheUpgrade) {
  const std::string session = OldHolder(kLeasesLevel);
  EXPECT_EQ(Put("a?acquire=" + session, "new").body, "true");
  Destroy(session);
  EXPECT_EQ(Get("a?raw").body, "new");
}

TEST_F(ConsulDoorTest, RefusesAKeyThatStandsTwiceInAnyCase) {
  for (const char* body : {R"({"TTL":"10s","TTL":"20s"})", R"({"TTL":"10s","ttl":"20s"})"}) {
    const HttpResponse refusal = Ask("PUT", "/v1/session/create", body);
    EXPECT_EQ(refusal.status, 400);
    EXPECT_NE(refusal.body.find("stands twice"), std::string::npos) << refusal.body;
  }
}

TEST_F(ConsulDoorTest, ShowsANativeLockAsALockWithASessionThatNobodyCanUse) {
  gateway_.Native(Acquire{"a"});
  const HttpResponse key = Get();
  EXPECT_EQ(ValueOf(key, "Flags"), "3304740253564472344");
  EXPECT_EQ(ValueOf(key, "LockIndex"), ShortText(ViewOf("a").holder->token));
  const std::string session = ValueOf(key, "Session");
  ASSERT_EQ(session.size(), 36);
  EXPECT_EQ(Put("a?release=" + session).body, "false");
  EXPECT_EQ(Put("a?acquire=" + session).status, 500);
  Destroy(session);
  EXPECT_FALSE(ViewOf("a").is_free);
}

TEST_F(ConsulDoorTest, ADeleteFreesALockOnlyIfItHasSeenThatHolder) {
  Put("a?release=" + Holder());
  const std::string before = ValueOf(Get(), "ModifyIndex");
  Holder();
  const std::string index = ValueOf(Get(), "ModifyIndex");
  EXPECT_EQ(Delete("a?cas=" + before).body, "false");
  EXPECT_EQ(Delete("a").status, 501);
  const auto& of_all = Send("DELETE", "/v1/kv/?recurse");
  Pass(milliseconds{20});
  EXPECT_EQ(of_all.response.value_or(HttpResponse{0}).status, 501);
  EXPECT_EQ(Delete("a?cas=x").status, 400);
  EXPECT_EQ(
      Ask("PUT", "/v1/txn", R"([{"KV":{"Verb":"delete-cas","Key":"a","Index":)" + before + "}}]")
          .status,
      409);
  EXPECT_FALSE(ViewOf("a").is_free);
  EXPECT_EQ(Delete("a?cas=" + index).body, "true");
  EXPECT_TRUE(ViewOf("a").is_free);
}

TEST_F(ConsulDoorTest, NoDeleteFreesALockThatIsBroken) {
  Holder();
  gateway_.Native(Break{"a"});
  EXPECT_EQ(Delete("a?cas=" + ValueOf(Get(), "ModifyIndex")).body, "false");
  EXPECT_FALSE(ViewOf("a").is_free);
  EXPECT_NE(ValueOf(Get("a?recurse"), "Session"), "");
}

TEST_F(ConsulDoorTest, AContenderOfASemaphoreDeletesItsOwnKeyAndThatEndsAListing) {
  const std::string session = Create();
  Put("s/" + session + "?acquire=" + session);
  const HttpResponse listing = Get("s/?recurse");
  EXPECT_EQ(ValueOf(listing, "Session"), session);
  const auto& watch = Send("GET", "/v1/kv/s/?recurse&index=" + IndexOf(listing));
  Put("other");
  EXPECT_FALSE(watch.response);
  EXPECT_EQ(Delete("s/" + session).body, "true");
  EXPECT_EQ(watch.response.value().status, 404);
}

TEST_F(ConsulDoorTest, WaitsFromAModifyIndexWhoseEventsAreForgotten) {
  LockTable small({.events_max = 2});
  gateway_.table.Swap(small);
  for (const char* key : {"a", "b", "c", "d", "e"}) Put(key);
  const auto& watch = Send("GET", "/v1/kv/a?raw&index=" + ValueOf(Get(), "ModifyIndex"));
  EXPECT_FALSE(watch.response);
  Put("a", "new");
  EXPECT_EQ(watch.response.value().body, "new");
}

TEST_F(ConsulDoorTest, ASessionOfPatroniLastsTwiceItsTtl) {
  program_ = "Patroni/3.0.2 Python/3.11.2 Linux";
  const std::string session = Holder();
  Pass(seconds{21});
  EXPECT_EQ(ValueOf(Get(), "Session"), session);
}

TEST_F(ConsulDoorTest, AnIdOfAnotherClusterFindsNoSession) {
  SessionUuid uuid = SessionUuid::Parse(Holder()).value();
  ++uuid.nonce;
  EXPECT_EQ(Renew(uuid.Text()).status, 404);
  EXPECT_EQ(Put("a?acquire=" + uuid.Text()).status, 500);
  EXPECT_EQ(Put("a?release=" + uuid.Text()).body, "false");
  Destroy(uuid.Text());
  EXPECT_NE(ValueOf(Get(), "Session"), "");
}

TEST_F(ConsulDoorTest, AnotherUserMaySeeASessionButNotActOnIt) {
  const std::string session = Holder();
  user_ = "other";
  EXPECT_EQ(ValueOf(Ask("GET", "/v1/session/info/" + session), "ID"), session);
  EXPECT_EQ(Put("a?acquire=" + session).status, 403);
  EXPECT_EQ(Put("a?release=" + session).status, 403);
  EXPECT_EQ(Renew(session).status, 403);
  EXPECT_EQ(Destroy(session).status, 403);
}

TEST_F(ConsulDoorTest, ABlockingQueryWaitsForItsKeyOrItsTime) {
  const auto& idle = Watch("idle");
  const auto& watch = Watch();
  Holder("other");
  Pass(seconds{6});
  EXPECT_FALSE(watch.response);
  const std::string session = Holder();
  EXPECT_EQ(ValueOf(watch.response.value(), "Session"), session);
  Pass(seconds{8});
  EXPECT_FALSE(idle.response);
  Pass(seconds{1});
  EXPECT_EQ(idle.response.value().status, 404);
}

TEST_F(ConsulDoorTest, AnswersAtOnceIfTheIndexIsBehindAChangeOrAheadOfTheLog) {
  const std::string before = IndexOf(Get());
  Holder();
  EXPECT_EQ(Get("a?index=" + before).status, 200);
  EXPECT_EQ(Get("a?index=999999").status, 200);
  EXPECT_EQ(Get("a?index=" + ValueOf(Get(), "ModifyIndex")).status, 0);
}

TEST_F(ConsulDoorTest, ABreakMakesAllLocksOfTheSessionLookLostButKeepsOthersOut) {
  const std::string session = Holder();
  Put("b?acquire=" + session);
  const auto& broken = Watch();
  const auto& other = Watch("b");
  const auto& info = Send("GET", "/v1/session/info/" + session + "?index=1");
  gateway_.Native(Break{"a"});
  gateway_.Deliver();
  EXPECT_EQ(ValueOf(broken.response.value(), "Session"), "");
  Pass(milliseconds{500});
  EXPECT_EQ(ValueOf(other.response.value(), "Session"), "");
  EXPECT_EQ(info.response.value().body, "[]");
  EXPECT_EQ(Renew(session).status, 404);
  EXPECT_EQ(Put("a?acquire=" + session).status, 500);
  Destroy(session);
  EXPECT_EQ(Put("a?acquire=" + Create()).body, "false");
  EXPECT_EQ(Put("a?release=" + session).body, "false");
  EXPECT_TRUE(ViewOf("a").is_free);
}

TEST_F(ConsulDoorTest, ShowsAKeyWithoutASessionAfterABreakAtOnce) {
  Holder();
  const auto& watch = Watch();
  gateway_.Native(Break{.name = "a", .at_once = true});
  gateway_.Deliver();
  EXPECT_EQ(watch.response.value().status, 200);
  EXPECT_EQ(ValueOf(*watch.response, "Session"), "");
}

TEST_F(ConsulDoorTest, AnswersTroubleWithTheStatusThatClientsRepeat) {
  const std::string session = Create();
  gateway_.failure = {paxos::ErrorCode::kUnavailable, "why"};
  EXPECT_EQ(Get().status, 500);
  EXPECT_EQ(Renew(session).body, "No cluster leader: why");
}

TEST_F(ConsulDoorTest, DoesNotSayThatNothingWasDoneAfterItsFirstStep) {
  const auto& create = Begin("PUT", "/v1/session/create", R"({"TTL":"10s"})");
  gateway_.failure = {paxos::ErrorCode::kUnavailable, "nothing was done"};
  Pass(std::chrono::seconds{3});  // so the session is renewed before its client hears of it
  gateway_.Deliver();
  EXPECT_NE(create.response.value().body.find("the outcome is unknown"), std::string::npos);
}

TEST_F(ConsulDoorTest, SaysWhatItDoesWhenAskedForMore) {
  for (const HttpResponse& response :
       {Ask("PUT", "/v1/txn", R"([{"Node":{"Verb":"get"}}])"), Ask("GET", "/v1/health/service/web"),
        Ask("PUT", "/v1/catalog/register", R"({"Service":{}})")}) {
    EXPECT_EQ(response.status, 501);
    EXPECT_NE(response.body.find("a lock service"), std::string::npos);
  }
}

TEST_F(ConsulDoorTest, KeepsNoCommandLineOfConsulLock) {
  const std::string command = "job --password 'secret' at '" + std::string(300, 'x');
  const std::string id = Create(R"({"Name":"Consul lock for ')" + command + R"(' at 'jobs/a'"})");
  const std::string shown = Ask("GET", "/v1/session/info/" + id).body;
  EXPECT_NE(shown.find(R"("Name":"Consul lock at 'jobs/a'")"), std::string::npos) << shown;
}

TEST_F(ConsulDoorTest, TakesTheLongestTextsAndRefusesLongerOnes) {
  const std::string text(256, 'x');
  const std::string ttl = std::string(254, '0') + "9s";
  EXPECT_NE(Create(R"({"Name":")" + text + R"(","Node":")" + text + R"(","TTL":")" + ttl + "\"}"),
            "");
  EXPECT_EQ(Ask("PUT", "/v1/session/create", R"({"Name":"x)" + text + "\"}").status, 400);
  EXPECT_EQ(Get(std::string(kNameBytesMax + 1, 'a')).status, 400);
  for (const char* body :
       {"", "{}", "[1]", R"([{"KV":{"Index":-1}}])", R"([{"KV":{"Value":"!"}}])"})
    EXPECT_EQ(Ask("PUT", "/v1/txn", body).status, 400) << body;
  EXPECT_EQ(Ask("PUT", "/v1/kv/a?acquire=" + Create(), std::string(kNoteBytesMax + 1, 'a')).status,
            400);
}

TEST(GoDurationTest, ReadsWhatGoWrites) {
  EXPECT_EQ(ParseGoDuration("0"), seconds{0});
  EXPECT_EQ(ParseGoDuration("15000ms"), seconds{15});
  EXPECT_EQ(ParseGoDuration("1h1m30.25s"), milliseconds{3'690'250});
  for (const char* text : {"", "15", "s", "-1s", "1.2.3s", "1d", "99999999999999999999h"})
    EXPECT_EQ(ParseGoDuration(text), std::nullopt) << text;
}

TEST_F(ConsulDoorTest, ARefusedDeleteDoesNotMakeTheNextGrantDisputed) {
  const auto hold = [&] {
    Put("a?acquire=" + Create(R"({"TTL":"10s","LockDelay":"0s","Behavior":"delete"})"));
  };
  hold();
  Pass(seconds{20});
  hold();
  EXPECT_EQ(Delete("a").status, 501);
  Pass(seconds{20});
  hold();
  EXPECT_EQ(Delete("a").body, "true");
  EXPECT_TRUE(ViewOf("a").is_free);
}

TEST_F(ConsulDoorTest, TheOperatorCanLetADisputedKeyBeDeleted) {
  gateway_.disputes().OnlyWarn();
  const std::string session = Create(R"({"TTL":"60s"})");
  for (const char* way : {"a", "a?recurse"}) {
    for (const char* verb : {"a?acquire=", "a?release=", "a?acquire="}) Put(verb + session);
    Delete(way);
    Pass(seconds{1});
    EXPECT_TRUE(ViewOf("a").is_free) << way;
  }
  EXPECT_EQ(gateway_.disputes().CountOf(Door::kConsul), 2U);
}

TEST_F(ConsulDoorTest, AnIndexMovesOnlyWithAChange) {
  Put("k/a", "v");
  Put("k/b", "v");
  const auto indexes = [&] {
    return IndexOf(Get("k/a")) + IndexOf(Get("k/?keys")) + IndexOf(Get("none"));
  };
  const std::string before = indexes();
  Put("other", "v");
  Put("k/a", "v");
  EXPECT_EQ(indexes(), before);
  Delete("k/b");
  EXPECT_NE(indexes(), before);
}

TEST_F(ConsulDoorTest, ATransactionLocksChecksAndUnlocksOnlyForItsSession) {
  const auto txn = [&](const std::string& verb, const std::string& session) {
    return Ask("PUT", "/v1/txn",
               R"([{"KV":{"Key":"a","Verb":")" + verb + R"(","Session":")" + session + R"("}}])")
        .status;
  };
  const std::string own = Create();
  const std::string other = Create();
  EXPECT_EQ(txn("lock", own), 200);
  for (const char* verb : {"lock", "check-session", "unlock"}) {
    EXPECT_EQ(txn(verb, other), 409) << verb;
    EXPECT_EQ(txn(verb, own), 200) << verb;
  }
  EXPECT_EQ(txn("lock", other), 200);
  gateway_.Native(Break{"a", "why"});
  EXPECT_EQ(txn("check-session", other), 409);
}

TEST_F(ConsulDoorTest, ListsSessionsAndKnowsNoOthers) {
  const std::string session = Create();
  EXPECT_EQ(ValueOf(Ask("GET", "/v1/session/list"), "ID"), session);
  EXPECT_EQ(Ask("GET", "/v1/session/node/another").body, "[]");
  EXPECT_EQ(Renew("no-uuid").status, 404);
}

TEST_F(ConsulDoorTest, NoTransactionFreesALockThatIsBroken) {
  Holder();
  gateway_.Native(Break{"a", "why"});
  const auto& txn = Send(
      "PUT", "/v1/txn",
      R"([{"KV":{"Verb":"delete-cas","Key":"a","Index":)" + ValueOf(Get(), "ModifyIndex") + "}}]");
  Pass(milliseconds{20});
  EXPECT_EQ(txn.response.value_or(HttpResponse{0}).status, 409);
  EXPECT_FALSE(ViewOf("a").is_free);
}

TEST_F(ConsulDoorTest, AWatchersIndexGrowsWhenAnotherDoorReleases) {
  gateway_.Native(Acquire{"a"});
  const auto held = std::stoull(IndexOf(Get()));
  const auto& watch = Watch();
  gateway_.Native(Release{.name = "a", .token = Token{1}});
  Pass(seconds{1});
  EXPECT_GT(std::stoull(IndexOf(watch.response.value_or(Get()))), held);
}

TEST_F(ConsulDoorTest, AKeyThatARefusedHolderLeavesBehindDisputesNothing) {
  Holder();
  Pass(seconds{20});
  Pass(seconds{20});
  const std::string refused = Holder();
  EXPECT_EQ(Delete("a").status, 501);
  Renew(refused);
  ASSERT_TRUE(gateway_.table.Restore(gateway_.table.Snapshot()).ok());
  Pass(seconds{20});
  Pass(seconds{20});
  Holder();
  EXPECT_EQ(Delete("a").body, "true");
}

TEST_F(ConsulDoorTest, TheIndexRisesWhenAnotherDoorsHolderLeaves) {
  const std::string session = Holder();
  gateway_.Native(Take{{Claim{"a"}}});
  Put("a?release=" + session);
  const std::string held = IndexOf(Get());
  gateway_.Native(Give{{Claim{"a"}}, {}, ViewOf("a").holder.value().token});
  EXPECT_GT(std::stoi(IndexOf(Get())), std::stoi(held));
  EXPECT_EQ(Get("a?wait=15s&index=" + held).status, 200);
  EXPECT_FALSE(Watch().response);
}

}  // namespace lockservice::doors::consul::calls_test
