// The calls that read.
#include "tests/lockservice/doors/http/api_rig.h"

namespace lockservice::doors::http::looking_test {

using namespace std::chrono_literals;

class HttpLookingTest : public ApiRig {
 protected:
  std::string Names(const std::string& query) {
    return JsonColumn(Get("locks?" + query), "locks", "name");
  }
  void HoldMany(int count) {
    for (int i = 0; i < count; ++i) rig.gateway.Native(Acquire{std::to_string(10'000 + i)});
  }
  static bool Contains(const std::string& text, const char* part) {
    return text.find(part) != std::string::npos;
  }
};

TEST_F(HttpLookingTest, ShowsAgesAndTheTimeLeft) {
  Hold("name=a&ttl=100");
  rig.Advance(30s);
  rig.gateway.Native(Acquire{.name = "a", .note = "next"});
  rig.Advance(10s);
  const Received lock = Get("lock?name=a");
  EXPECT_EQ(JsonAt<double>(lock, "/holders/0/age_seconds"), 40);
  EXPECT_EQ(JsonAt<double>(lock, "/holders/0/expires_in_seconds"), 61);
  EXPECT_EQ(JsonAt<double>(lock, "/waiters/0/age_seconds"), 10);
  EXPECT_EQ(JsonAt(lock, "/waiters/0/door"), "native");
}

TEST_F(HttpLookingTest, ShowsADeadlock) {
  for (const auto& [name, owner] : {std::pair{"a", 1U}, {"b", 2U}, {"b", 1U}, {"a", 2U}})
    rig.gateway.Native(Acquire{name, OwnerId{owner}});
  EXPECT_EQ(JsonColumn(Get("lock?name=a"), "deadlock", "name"), "a b");
}

TEST_F(HttpLookingTest, FailsWithoutAQuorumUnlessAStaleReadIsAskedFor) {
  Hold("name=a");
  EXPECT_EQ(JsonAt(Get("locks"), "/read/consistency"), "linearizable");
  rig.gateway.failure = {paxos::ErrorCode::kUnavailable, "no leader"};
  for (const std::string call :
       {"lock?name=a", "queue?name=a", "locks?", "history?", "election?name=a", "session?id=1"}) {
    EXPECT_EQ(Get(call).status, 503) << call;
    EXPECT_EQ(Get(call + "&consistency=linearizable").status, 503) << call;
  }
  for (const std::string call : {"lock?name=a", "queue?name=a", "locks?", "history?"}) {
    for (const char* less : {"&consistency=best", "&consistency=stale"})
      EXPECT_EQ(JsonAt(Get(call + less), "/read/consistency"), "stale") << call << less;
  }
  EXPECT_EQ(Names("consistency=best"), "a");
  EXPECT_EQ(Get("check?name=a&token=1").status, 503);
}

TEST_F(HttpLookingTest, S23_AsksAQuorumOnlyIfTheStateMayBeOlderThanMaxAge) {
  rig.gateway.age = 1'999'001us;
  for (const std::string call : {"lock?name=a", "queue?name=a", "locks?", "history?"}) {
    EXPECT_EQ(JsonAt<double>(Get(call + "&max_age=3s"), "/read/age_seconds"), 2) << call;
    EXPECT_EQ(JsonAt(Get(call + "&max_age=1s"), "/read/consistency"), "linearizable") << call;
  }
  rig.gateway.failure = {paxos::ErrorCode::kUnavailable, "no leader"};
  EXPECT_EQ(Get("locks?max_age=3s&consistency=stale").status, 200);
  EXPECT_EQ(Get("locks?max_age=1s").status, 503);
  rig.gateway.age.reset();
  EXPECT_EQ(Get("locks?max_age=1d").status, 503);
}

TEST_F(HttpLookingTest, RefusesAMaxAgeThatMakesNoSense) {
  for (const char* call : {"locks?max_age=soon", "locks?max_age=1s&consistency=linearizable",
                           "check?name=a&token=1&max_age=1s"})
    EXPECT_EQ(Get(call).status, 400) << call;
}

TEST_F(HttpLookingTest, FiltersAndSortsLocks) {
  Hold("name=b/old&note=Nightly+run");
  rig.Advance(5s);
  Hold("name=a/night&mode=shared");
  Hold("name=b/wanted");
  const HttpRig::Client waiter = Begin("POST", "acquire?name=b/wanted&wait=9");
  EXPECT_EQ(Names("prefix=b/"), "b/old b/wanted");
  EXPECT_EQ(Names("search=NIGHT"), "a/night b/old");
  EXPECT_EQ(Names("waiters"), "b/wanted");
  EXPECT_EQ(Names("mode=shared"), "a/night");
  EXPECT_EQ(Names("older_than=5s"), "b/old");
  EXPECT_EQ(Names("sort=age&limit=2"), "b/old a/night");
  EXPECT_EQ(Names("sort=waiters&limit=2"), "b/wanted b/old");
  EXPECT_EQ(JsonAt<int>(Get("locks?sort=age&limit=1"), "/matched"), 3);
}

TEST_F(HttpLookingTest, PutsLocksThatNeverEndAfterThoseWithAQueue) {
  Hold("name=election");
  const HttpRig::Client candidate = Begin("POST", "acquire?name=election&wait=9");
  Hold("name=job");
  rig.Advance(1s);
  rig.gateway.Native(LeaseCall{{Door::kRedis}, OpenLease{kEndless, "", Take{{Claim{"setnx"}}}}});
  const Take durable{.claims = {Claim{"upgrade"}}, .terms = {.durable_owner = "ops"}};
  const OperationReply taken = rig.gateway.Native(durable).value_or(OperationReply{});
  const Token token = std::get<Taken>(taken).token;
  rig.gateway.Native(Confirm{durable.claims, {}, token});
  EXPECT_EQ(Names("sort=stuck"), "election setnx job upgrade");
  rig.gateway.Native(Give{durable.claims, {}, token, true});
  EXPECT_EQ(Names("sort=stuck"), "election setnx upgrade job");
  EXPECT_TRUE(JsonAt<bool>(Get("locks?prefix=upgrade"), "/locks/0/endless"));
  EXPECT_FALSE(Get("locks?prefix=election").Has("endless"));
}

TEST_F(HttpLookingTest, FoldsATreeLockButNoAncestorThatIsWaitedFor) {
  Hold("name=db/t/row&tree");
  rig.gateway.Native(Take{{Claim{"alone", Mode::kIntentShared}}});
  EXPECT_EQ(Names(""), "alone db db/t db/t/row");
  EXPECT_EQ(Names("fold_trees"), "alone db/t/row");
  EXPECT_TRUE(JsonAt<bool>(Get("locks?fold_trees"), "/locks/1/tree"));
  const HttpRig::Client waiter = Begin("POST", "acquire?name=db&wait=9");
  EXPECT_EQ(Names("fold_trees"), "alone db db/t/row");
}

TEST_F(HttpLookingTest, ShowsASessionsLocksPageByPageAlsoWhereItIsNotTheOldestHolder) {
  Hold("name=b&mode=shared");
  Hold("name=other");
  rig.gateway.Native(Take{{Claim{"a"}, Claim{"b", Mode::kShared}, Claim{"c"}}});
  const Received first = Get("session?id=1&limit=2");
  EXPECT_EQ(JsonColumn(first, "locks", "name"), "a b");
  EXPECT_EQ(JsonColumn(first, "locks", "mode"), "exclusive shared");
  const Received second = Get("session?id=1&after=" + JsonAt(first, "/next"));
  EXPECT_EQ(JsonColumn(second, "locks", "name"), "c");
  EXPECT_FALSE(JsonAt<bool>(second, "/more"));
  EXPECT_EQ(Get("session").status, 400);
}

TEST_F(HttpLookingTest, TheClusterIsShownOnceEveryServerWasAsked) {
  rig.gateway.members = {{paxos::NodeId{2}, "n2"}};
  HttpRig::Client first = Begin("GET", "cluster");
  EXPECT_FALSE(first.Take().has_value());
  rig.gateway.members.front().trouble = "no answer";
  rig.gateway.members.front().down_for = 90s;
  rig.Advance(100ms);
  const Received cluster = first.Take().value_or(Received{});
  EXPECT_EQ(JsonAt(cluster, "/servers/0/health"), "down");
  EXPECT_EQ(JsonAt<double>(cluster, "/servers/0/down_seconds"), 90);
}

TEST_F(HttpLookingTest, PagesThroughLocks) {
  HoldMany(600);
  const Received first = Get("locks?limit=300");
  EXPECT_EQ(JsonAt(first, "/next"), "10299");
  const Received second = Get("locks?limit=300&after=10299");
  EXPECT_EQ(JsonAt(second, "/locks/0/name"), "10300");
  EXPECT_EQ(JsonAt(second, "/locks/299/name"), "10599");
  EXPECT_FALSE(JsonAt<bool>(second, "/more"));
}

TEST_F(HttpLookingTest, EndsAPageOfLongNamesEarly) {
  for (int i = 0; i < 200; ++i)
    rig.gateway.Native(Acquire{std::to_string(i) + std::string(500, '\1')});
  const Received page = Get("locks?limit=1000");
  EXPECT_TRUE(JsonAt<bool>(page, "/more"));
  EXPECT_LT(page.body.size(), 540'000);
}

TEST_F(HttpLookingTest, CutsALongNoteBetweenCharacters) {
  rig.gateway.Native(Acquire{.name = "a", .note = std::string(255, 'x') + "\xc3\xa4"});
  EXPECT_EQ(JsonAt(Get("locks"), "/locks/0/holder/note"), std::string(255, 'x'));
  EXPECT_TRUE(JsonAt<bool>(Get("locks"), "/locks/0/holder/note_is_cut"));
}

TEST_F(HttpLookingTest, SearchesInSlicesAcrossTurns) {
  HoldMany(2560);
  HttpRig::Client client = rig.Connect();
  client.wire().unread = RequestText("GET", "/api/v1/locks?search=12559");
  rig.Settle();
  EXPECT_GE(rig.gateway.yields, 10);
  EXPECT_EQ(JsonColumn(*client.Take(), "locks", "name"), "12559");
}

TEST_F(HttpLookingTest, BoundsTheSearchesThatRunAtOnce) {
  std::vector<HttpRig::Client> clients;
  for (int i = 0; i < 129; ++i)
    clients.emplace_back(rig.Connect()).wire().unread = RequestText("GET", "/api/v1/locks");
  rig.Settle();
  EXPECT_EQ(clients[127].Take()->status, 200);
  EXPECT_EQ(clients[128].Take()->status, 503);
  EXPECT_EQ(Get("locks").status, 200);
}

TEST_F(HttpLookingTest, FindsTheNewestEventsBehindManyOthers) {
  Churn("rare");
  Churn("busy", 3000);
  Churn("rare");
  Churn("other", 3000);
  const Received rare = Get("history?name=rare&limit=3");
  EXPECT_EQ(JsonColumn(rare, "events", "change"), "released granted released");
  EXPECT_TRUE(JsonAt<bool>(rare, "/more"));
  const Received rest = Get("history?name=rare&before=" + JsonAt(rare, "/events/2/id"));
  EXPECT_EQ(JsonColumn(rest, "events", "change"), "granted");
  EXPECT_FALSE(JsonAt<bool>(rest, "/more"));

  const Received busy = Get("history?prefix=bu&limit=1000");
  for (const int i : {0, 1, 500, 999})
    EXPECT_EQ(JsonAt<int>(busy, "/events/" + std::to_string(i) + "/token"), 3001 - i / 2);
}

TEST_F(HttpLookingTest, AWatchBeginsAtThePresentAndResumesByItsId) {
  Churn("a/before");
  HttpRig::Client watcher = Begin("GET", "watch?prefix=a/");
  EXPECT_EQ(watcher.Take()->Header("content-type"), "text/event-stream");
  EXPECT_EQ(watcher.TakeChunks(), "retry: 1000\n\nevent: ready\nid: 12\ndata: {}\n\n");
  Churn("a/during");
  Churn("b");
  rig.Settle();
  EXPECT_TRUE(
      watcher.TakeChunks().starts_with("id: 13-0\ndata: {\"id\":\"13-0\",\"name\":\"a/during\""));

  headers = "Last-Event-ID: 13-0\r\n";
  HttpRig::Client again = Begin("GET", "watch?prefix=a/&after=0");
  again.Take();
  const std::string text = again.TakeChunks();
  EXPECT_TRUE(Contains(text, "\"released\""));
  EXPECT_FALSE(Contains(text, "\"granted\""));
}

TEST_F(HttpLookingTest, AWatchReportsAnIdOfAnotherLogAsAGap) {
  HttpRig::Client watcher = Begin("GET", "watch?after=999999");
  Churn("a");
  rig.Settle();
  watcher.Take();
  const std::string text = watcher.TakeChunks();
  EXPECT_TRUE(Contains(text, "event: gap"));
  EXPECT_TRUE(Contains(text, "\"granted\""));
}

TEST_F(HttpLookingTest, AWatchOutlastsALossOfTheQuorum) {
  HttpRig::Client watcher = Begin("GET", "watch");
  watcher.Take();
  rig.gateway.failure = {paxos::ErrorCode::kUnavailable, "no leader"};
  EXPECT_EQ(Get("watch").status, 503);
  for (int i = 0; i < 2; ++i) rig.Advance(10s);
  const std::string meanwhile = watcher.TakeChunks();
  EXPECT_TRUE(Contains(meanwhile, "event: unavailable\ndata: {\"error\""));
  EXPECT_TRUE(Contains(meanwhile, ": alive\n\n"));
  rig.gateway.failure = {};
  Churn("a");
  rig.Advance(1s);
  const std::string afterwards = watcher.TakeChunks();
  EXPECT_TRUE(afterwards.starts_with("event: ready"));
  EXPECT_TRUE(Contains(afterwards, "\"granted\""));
}

TEST_F(HttpLookingTest, ASlowWatcherCostsOnePageAndMissesNothing) {
  HttpRig::Client watcher = Begin("GET", "watch");
  watcher.Take();
  watcher.wire().takes_bytes = false;
  Churn("a", 1000);
  rig.Settle();
  const std::size_t queued = watcher.wire().queued.size();
  EXPECT_LT(queued, 32'000);
  Churn("a", 1000);
  rig.Advance(60s);
  EXPECT_EQ(watcher.wire().queued.size(), queued);
  watcher.wire().takes_bytes = true;
  rig.Settle();
  const std::string text = watcher.TakeChunks();
  int events = 0;
  for (std::size_t at = 0; (at = text.find("\"change\"", at + 1)) != std::string::npos;) ++events;
  EXPECT_EQ(events, 4000);
}

TEST_F(HttpLookingTest, SaysWhyAServerIsNotReady) {
  rig.gateway.shown.status.verdict = {paxos::ServerState::kInDoubt, "the cause", "Do this"};
  const Received response = rig.Ask("GET", "/readyz?verbose");
  EXPECT_EQ(response.status, 503);
  EXPECT_TRUE(response.Has("in_doubt: the cause. Do this"));
  EXPECT_EQ(rig.Ask("GET", "/livez").status, 200);
  rig.gateway.shown.status.verdict = {paxos::ServerState::kOutOfSpace, "the log is full", "", true};
  EXPECT_EQ(rig.Ask("GET", "/healthz").status, 200);
  EXPECT_EQ(rig.Ask("GET", "/leaderz").status, 503);
}

TEST_F(HttpLookingTest, MetricsAddBucketsUpAndEscapeLabels) {
  rig.gateway.shown.status.name = "a\"\n";
  rig.gateway.counted.waits = {2, 0, 3, 0, 0, 0, 0, 0, 1};
  rig.gateway.shown.read_lease = {.is_held = true, .reads = 7};
  const Received metrics = rig.Ask("GET", "/metrics");
  EXPECT_TRUE(metrics.Has(R"(server="a\"\n"} 1)"));
  EXPECT_TRUE(metrics.Has("quorate_read_lease_held 1\n"));
  EXPECT_TRUE(metrics.Has("quorate_read_lease_reads_total 7\n"));
  EXPECT_TRUE(metrics.Has("quorate_wait_seconds_bucket{door=\"http\",le=\"0.025\"} 5\n"));
  EXPECT_TRUE(metrics.Has("quorate_wait_seconds_bucket{door=\"http\",le=\"+Inf\"} 6\n"));
}

// The leader is 1. Voter 2 keeps up, voter 3 has never answered, and learner 4 is to replace it.
paxos::MembersStatus DuringAReplacement(std::uint32_t asked) {
  using paxos::NodeId;
  using paxos::Slot;
  const paxos::MemberInfo learner{
      .node = NodeId{4}, .name = "c\"", .role = paxos::MemberRole::kLearner, .replaces = NodeId{3}};
  return {.node = NodeId{asked},
          .leader = NodeId{1},
          .chosen = Slot{100},
          .version = 7,
          .members = {{{NodeId{1}, "a", "a:1", "a:2", 5}},
                      {{NodeId{2}, "b"}, paxos::MemberHealth{Slot{99}, {}, true}},
                      {{NodeId{3}, "c\""}},
                      {learner, paxos::MemberHealth{Slot{40}, {}, false}}}};
}

TEST_F(HttpLookingTest, ListsTheMembersAndOnlyALeaderSaysHowTheyFollow) {
  rig.gateway.listed = DuringAReplacement(1);
  const Received members = Get("members");
  EXPECT_EQ(JsonColumn(members, "members", "role"), "voter voter voter learner");
  EXPECT_TRUE(JsonAt<bool>(members, "/changing"));
  EXPECT_EQ(JsonAt(members, "/members/0/address"), "a:2");
  EXPECT_EQ(JsonAt<int>(members, "/members/0/priority"), 5);
  EXPECT_FALSE(JsonAt<bool>(members, "/members/2/keeps_up"));
  EXPECT_EQ(JsonAt<int>(members, "/members/3/replaces"), 3);
  EXPECT_EQ(JsonAt<int>(members, "/members/3/lag"), 60);
  rig.gateway.listed = DuringAReplacement(2);
  EXPECT_FALSE(Get("members").Has("keeps_up"));
}

TEST_F(HttpLookingTest, MetricsShowAChangeOfMembersAndALeaderAddsEachOnesLag) {
  rig.gateway.listed = DuringAReplacement(1);
  const Received metrics = rig.Ask("GET", "/metrics");
  for (const std::string sample :
       {"members 4", "voters 3", "learners 1", "configuration_version 7", "members_changing 1",
        "spare_voters 0", R"(member_role{role="voter"} 1)",
        R"(member_keeps_up{member="c\"",member_id="3"} 0)",
        R"(member_lag_slots{member="c\"",member_id="4"} 60)"})
    EXPECT_TRUE(metrics.Has("\nquorate_" + sample + "\n")) << sample;
  rig.gateway.listed = DuringAReplacement(2);
  EXPECT_FALSE(rig.Ask("GET", "/metrics").Has("spare_voters"));
}

}  // namespace lockservice::doors::http::looking_test
