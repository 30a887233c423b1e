// The calls that change something, and how parameters reach them.
#include <random>

#include "lockservice/access/secrets.h"
#include "tests/lockservice/doors/http/api_rig.h"

namespace lockservice::doors::http::holding_test {

using namespace std::chrono_literals;
using HttpHoldingTest = ApiRig;

TEST_F(HttpHoldingTest, TakesParametersAsJsonAsAFormOrInTheQuery) {
  EXPECT_EQ(
      JsonAt<double>(Post("acquire", R"( {"name":"a","ttl":2.5,"note":null})"), "/ttl_seconds"),
      2.5);
  EXPECT_EQ(JsonAt<double>(Post("acquire", "name=b&ttl=1m30s"), "/ttl_seconds"), 90);
  EXPECT_EQ(JsonAt<double>(Post("acquire?name=c", ""), "/ttl_seconds"), 30);
  EXPECT_EQ(Post("release", R"({"name":"a","token":"1"})").status, 200);
}

TEST_F(HttpHoldingTest, SaysWhichParameterIsWrong) {
  for (const auto& [body, words] : std::vector<std::pair<std::string, std::string>>{
           {"name=a&tll=3", "no parameter \"tll\"; this call takes name, names, ttl,"},
           {"", "name: is required"},
           {"name=", "empty"},
           {"name=a&name=b", "name: is given more than once"},
           {"name=a&names=b", "not both"},
           {"name=a&name_hex=61", "not both"},
           {"name_hex=6", "name_hex: needs two"},
           {"name=a&ttl=soon", "ttl: \"soon\" is no duration"},
           {"name=a&ttl=0", "ttl: is from"},
           {"name=a&ttl=367d", "ttl: is from"},
           {"name=a&wait=25h", "wait: is at most"},
           {"name=a&mode=read", "mode: is one of exclusive, shared"},
           {"name=a&permits=2", "permits: needs limit"},
           {"name=a&limit=0", "limit: is at least 1"},
           {"name=a&limit=2&mode=shared", "mode: "},
           {"name=a&tree=maybe", "tree: is true or false"},
           {"{\"name\":", "the JSON cannot be read"},
           {R"({"name": "a", "name": "b"})", "stands twice"},
           {"[]", "must be an object"},
           {R"({"name":{}})", "name must be a string"}}) {
    const Received response = Post("acquire", body);
    EXPECT_EQ(response.status, 400) << body;
    EXPECT_NE(JsonAt(response, "/message").find(words), std::string::npos) << response.body;
  }
  EXPECT_TRUE(JsonAt<bool>(Get("lock?name=a"), "/free"));
}

TEST_F(HttpHoldingTest, SaysWhichCallsAndMethodsExist) {
  EXPECT_TRUE(Get("unlock").Has("POST /api/v1/release"));
  EXPECT_EQ(Get("acquire").Header("allow"), "POST");
  EXPECT_EQ(Post("locks", "").status, 405);
  EXPECT_EQ(JsonAt(Get(""), "/calls/0/path"), "/api/v1/acquire");
  EXPECT_EQ(rig.Ask("GET", "/nowhere").status, 404);
}

TEST_F(HttpHoldingTest, ShowsWhoIsInTheWay) {
  Hold("name=a&note=first");
  const Received busy = Post("acquire", "name=a");
  EXPECT_EQ(busy.status, 409);
  EXPECT_EQ(JsonAt(busy, "/holder/note"), "first");
  EXPECT_EQ(JsonAt(busy, "/holder/door"), "http");
}

TEST_F(HttpHoldingTest, ARenewalKeepsALockThatWouldHaveExpired) {
  const std::string kept = "name=a" + Hold("name=a&ttl=10");
  const std::string left = "name=b" + Hold("name=b&ttl=10");
  rig.Advance(9s);
  EXPECT_EQ(JsonAt<double>(Post("renew", kept), "/trust_seconds_from_send"), 9.801);
  rig.Advance(9s);
  EXPECT_EQ(Get("check?" + kept).status, 200);
  EXPECT_EQ(JsonAt(Get("check?" + left), "/standing"), "not_held");
  EXPECT_EQ(Post("renew", left).status, 410);
  EXPECT_EQ(Post("release", left).status, 410);
}

TEST_F(HttpHoldingTest, AServerThatIsStoppedBeforeItAnswersAddsNoTrust) {
  const std::string first = "name=a" + Hold("name=a&ttl=1h");
  HttpRig::Client waiter = Begin("POST", "acquire?name=a&ttl=60&wait=10m");
  rig.gateway.judged = rig.now();
  rig.Advance(100s);
  Post("release", first);
  EXPECT_LT(JsonAt<double>(*waiter.Take(), "/trust_seconds_from_send"), 60);
}

TEST_F(HttpHoldingTest, TrustAfterAWaitCountsFromTheRequestAndEndsBeforeTheLock) {
  const std::string first = "name=a" + Hold("name=a&ttl=1h");
  HttpRig::Client waiter = Begin("POST", "acquire?name=a&ttl=60&wait=10m");
  rig.Advance(100s);
  Post("release", first);
  const Received granted = *waiter.Take();
  // 100 s, less 6 s by which the answer may be late, plus the TTL, less twice 1 %.
  EXPECT_EQ(JsonAt<double>(granted, "/trust_seconds_from_send"), 150.935);
  EXPECT_EQ(JsonAt<double>(granted, "/waited_seconds"), 100);
  rig.Advance(60s);
  EXPECT_EQ(Post("acquire", "name=a").status, 409);
}

TEST_F(HttpHoldingTest, AWaitEndsWithItsTimeOrItsClient) {
  Hold("name=a");
  HttpRig::Client patient = Begin("POST", "acquire?name=a&wait=5&note=patient");
  HttpRig::Client gone = Begin("POST", "acquire?name=a&wait=5&note=gone");
  EXPECT_EQ(JsonColumn(Get("queue?name=a"), "waiters", "note"), "patient gone");
  gone.HangUp();
  EXPECT_EQ(JsonColumn(Get("queue?name=a"), "waiters", "note"), "patient");
  rig.Advance(5s);
  EXPECT_EQ(patient.Take()->status, 409);
}

TEST_F(HttpHoldingTest, TakesAllNamesOrNoneAndReleasesThemTogether) {
  const std::string token = Hold(R"({"names":["a","b"]})");
  EXPECT_EQ(JsonAt(Post("acquire", "names=b&names=c"), "/name"), "b");
  EXPECT_TRUE(JsonAt<bool>(Get("lock?name=c"), "/free"));
  Post("release", "name=b" + token);
  EXPECT_TRUE(JsonAt<bool>(Get("lock?name=a"), "/free"));
}

TEST_F(HttpHoldingTest, HasSharedLocksPermitsAndTrees) {
  Hold("name=s&mode=shared");
  EXPECT_EQ(Post("acquire", "name=s&mode=shared").status, 200);
  EXPECT_EQ(Post("acquire", "name=s").status, 409);
  Hold("name=p&permits=2&limit=3");
  EXPECT_EQ(JsonAt(Post("acquire", "name=p&limit=4"), "/error"), "limit_differs");
  EXPECT_EQ(JsonAt<int>(Post("acquire", "name=p&limit=3"), "/places/0"), 2);
  Hold("name=db/t&tree");
  EXPECT_EQ(Post("acquire", "name=db").status, 409);
}

TEST_F(HttpHoldingTest, ABreakEndsRenewalsAndWaitsForTheTtl) {
  const std::string held = "name=a" + Hold("name=a&ttl=10");
  EXPECT_EQ(Post("break", "name=a").status, 400);
  EXPECT_EQ(Post("break", "name=a&reason=stuck&token=99").status, 404);
  EXPECT_EQ(JsonAt<int>(Post("break", held + "&reason=stuck"), "/holds_left"), 1);
  EXPECT_EQ(Post("renew", held).status, 410);
  EXPECT_EQ(Post("acquire", "name=a").status, 409);
  rig.Advance(11s);
  EXPECT_EQ(Post("acquire", "name=a").status, 200);
}

TEST_F(HttpHoldingTest, ALockWhoseNameIsNotTextCanBeSeenAndBroken) {
  rig.gateway.Native(Acquire{.name = "a\xff", .note = "\xc0"});
  EXPECT_EQ(JsonAt(Get("locks"), "/locks/0/name_hex"), "61ff");
  EXPECT_EQ(JsonAt(Get("lock?name=a%ff"), "/holders/0/note_hex"), "c0");
  EXPECT_EQ(Post("release", "name_hex=61ff&token=1").status, 410);
  EXPECT_EQ(Post("break", R"({"name_hex":"61ff","reason":"r","at_once":true})").status, 200);
  EXPECT_EQ(JsonColumn(Get("locks"), "locks", "name"), "");
}

TEST_F(HttpHoldingTest, TellsWhatWasNotDoneFromWhatIsUnknown) {
  rig.gateway.failure = {paxos::ErrorCode::kUnavailable, "no leader"};
  EXPECT_EQ(Post("acquire", "name=a").Header("retry-after"), "1");
  rig.gateway.failure = {paxos::ErrorCode::kOverloaded, "full"};
  EXPECT_EQ(Post("acquire", "name=a").status, 503);
  rig.gateway.failure = {paxos::ErrorCode::kTimeout, "late"};
  EXPECT_EQ(Post("acquire", "name=a").status, 504);
}

class HttpRulesTest : public ApiRig {
 protected:
  HttpRulesTest() {
    const Rights jobs{.read = {"jobs/"}, .take = {"jobs/"}};
    rig.gateway.access->SetRules(
        {.users = {{"ci", {{DigestOfToken("t-ci")}, false, jobs}},
                   {"ops", {{DigestOfToken("t-ops")}, false, Rights::All()}}}});
  }
  void Become(const std::string& user) { headers = "Authorization: Bearer t-" + user + "\r\n"; }
};

TEST_F(HttpRulesTest, RefusesStrangersWith401AndUsersWith403) {
  for (const auto& [user, status] : {std::pair{"", 401}, {"nobody", 401}, {"ci", 403}}) {
    if (*user != '\0') Become(user);
    EXPECT_EQ(Post("acquire", "name=other").status, status);
    EXPECT_EQ(Post("break", "name=jobs/a&reason=r").status, status);
    for (const char* call :
         {"lock?name=other", "locks", "history", "watch", "watch?after=0", "cluster"})
      EXPECT_EQ(Get(call).status, status) << user << " " << call;
    EXPECT_EQ(rig.Ask("GET", "/metrics", "", headers).status, status);
    EXPECT_EQ(rig.Ask("GET", "/livez", "", headers).status, 200);
  }
}

TEST_F(HttpRulesTest, OnlyItsUserReleasesALock) {
  Become("ci");
  const std::string held = "name=jobs/a" + Hold("name=jobs/a");
  Become("ops");
  EXPECT_EQ(JsonAt(Get("lock?name=jobs/a"), "/holders/0/user"), "ci");
  EXPECT_EQ(Post("release", held).status, 410);
  Become("ci");
  EXPECT_EQ(Post("release", held).status, 200);
}

TEST_F(HttpRulesTest, WhoamiShowsThePrefixes) {
  Become("ci");
  EXPECT_EQ(Get("whoami").body, R"({"user":"ci","anonymous":false,"rights":{"read":["jobs/"],)"
                                R"("take":["jobs/"],"break":[],"administer":false}})"
                                "\n");
}

TEST_F(HttpRulesTest, AWatchEndsWhenItsRightIsTakenAway) {
  Become("ci");
  HttpRig::Client watcher = Begin("GET", "watch?prefix=jobs/");
  EXPECT_EQ(watcher.Take()->status, 200);
  rig.gateway.access->SetRules({});
  rig.Advance(5s);
  Churn("jobs/secret");
  rig.Settle();
  const std::string text = watcher.TakeChunks();
  EXPECT_NE(text.find("event: refused"), std::string::npos);
  EXPECT_EQ(text.find("jobs/secret"), std::string::npos);
}

TEST_F(HttpHoldingTest, AnswersDamagedRequestsWithValidJsonAndKeepsNothing) {
  const std::array requests{
      RequestText("POST", "/api/v1/acquire?ttl=1s",
                  R"({"names":["a/b","c"],"limit":2,"tree":true})"),
      RequestText("POST", "/api/v1/break", "name_hex=63&reason=%ff&at_once=1"),
      RequestText("GET", "/api/v1/history?prefix=a&before=99-1&limit=3"),
      RequestText("GET", "/api/v1/locks?sort=age&search=b", "", "Authorization: Basic YTpi\r\n")};
  std::mt19937 random(1);
  for (int i = 0; i < 2000; ++i) {
    std::string bytes = requests.at(random() % requests.size());
    bytes[random() % bytes.size()] = static_cast<char>(random());
    HttpRig::Client client = rig.Connect();
    client.Send(bytes);
    rig.Advance(10s);
    const Received response = client.Take().value_or(Received{});
    ASSERT_TRUE(response.status == 200 || response.status / 100 == 4) << bytes;
    ASSERT_TRUE(boost::json::parse(response.body).is_object());
    client.HangUp();
  }
  EXPECT_EQ(rig.server.connections(), 0);
}

}  // namespace lockservice::doors::http::holding_test
