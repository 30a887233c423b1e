// Elections, in which native clients take part too.
#include "tests/lockservice/doors/http/api_rig.h"

namespace lockservice::doors::http::election_test {

using HttpElectionTest = ApiRig;

TEST_F(HttpElectionTest, ACandidateFollowsANativeLeader) {
  const auto office = rig.gateway.Native(Acquire{.name = "e", .note = "native"});
  HttpRig::Client candidate = Begin("POST", "acquire?name=e&note=web&wait=1h");
  const Received before = Get("election?name=e");
  EXPECT_EQ(JsonAt(before, "/leader/note"), "native");
  EXPECT_EQ(JsonAt<int>(before, "/waiting"), 1);
  rig.gateway.Native(Release{"e", {}, std::get<Granted>(office.value_or(Granted{})).token});
  rig.Settle();
  EXPECT_EQ(JsonAt<int>(Get("election?name=e"), "/leader/token"),
            JsonAt<int>(candidate.Take().value_or(Received{}), "/token"));
}

TEST_F(HttpElectionTest, NobodyLeadsAfterAResignationEvenDuringAMinHold) {
  Post("release", "name=e" + Hold("name=e&min_hold=1h"));
  const Received election = Get("election?name=e");
  EXPECT_EQ(election.status, 200);
  EXPECT_FALSE(election.Has("leader"));
}

TEST_F(HttpElectionTest, ASharedHolderDoesNotLead) {
  rig.gateway.Native(Take{{Claim{"e", Mode::kShared}}});
  EXPECT_FALSE(Get("election?name=e").Has("leader"));
}

TEST_F(HttpElectionTest, ABrokenHolderLeadsNoMore) {
  Hold("name=e");
  ASSERT_TRUE(Get("election?name=e").Has("leader"));
  rig.gateway.Native(Break{"e"});
  EXPECT_FALSE(Get("election?name=e").Has("leader"));
}

TEST_F(HttpElectionTest, AWriterOfARecipeLeadsAndAReaderDoesNot) {
  const Tenant tenant{Door::kZooKeeper};
  const auto opened = rig.gateway.Native(LeaseCall{tenant, OpenLease{std::chrono::hours{1}}});
  for (const std::string ending : {"__lock__", "__rlock__"}) {
    const PutKey node{.name = "/f" + ending,
                      .lease = std::get<Leased>(opened.value_or(Leased{})).lease,
                      .claim = KeyClaim{ending, "/~"},
                      .is_sequential = true};
    rig.gateway.Native(LeaseCall{tenant, EditKeys{KeySpace::kTree, {node}}});
    ASSERT_EQ(JsonAt<int>(Get("lock?name=" + ending), "/holding"), 1);
    EXPECT_EQ(Get("election?name=" + ending).Has("leader"), ending == "__lock__");
  }
}

TEST_F(HttpElectionTest, ShowsAsMuchOfTheNoteAsOtherObserversSee) {
  Hold("name=e&note=" + std::string(2000, 'n'));
  EXPECT_EQ(JsonAt(Get("election?name=e"), "/leader/note").size(), kBusyNoteBytesMax);
}

TEST_F(HttpElectionTest, AWatchFromItsIndexMissesNoLeader) {
  const int index = JsonAt<int>(Get("election?name=e"), "/read/index");
  Post("release", "name=e" + Hold("name=e&note=brief"));
  HttpRig::Client watcher = Begin("GET", "watch?name=e&after=" + std::to_string(index));
  EXPECT_EQ(watcher.Take().value_or(Received{}).status, 200);
  EXPECT_NE(watcher.TakeChunks().find(R"("detail":"brief")"), std::string::npos);
}

}  // namespace lockservice::doors::http::election_test
