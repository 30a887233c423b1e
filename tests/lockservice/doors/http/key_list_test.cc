// The listing of the keys of both spaces.
#include "lockservice/access/secrets.h"
#include "tests/lockservice/doors/http/api_rig.h"

namespace lockservice::doors::http::key_list_test {

class HttpKeysTest : public ApiRig {
 protected:
  template <class Reply>
  Reply Act(LeaseAction action) {
    const auto reply = rig.gateway.Native(LeaseCall{{Door::kEtcd}, std::move(action)});
    return std::get<Reply>(reply.value_or(LockError::kBadOperation));
  }
  void Write(KeySpace space, PutKey put) {
    EXPECT_EQ(Act<Edited>(EditKeys{space, {std::move(put)}}).fault, EditFault::kNone);
  }
  void Create(KeySpace space, std::initializer_list<const char*> names) {
    for (const char* name : names) Write(space, {.name = name, .lease = LeaseId{}});
  }
  std::string Names(const std::string& query) {
    return JsonColumn(Get("keys?" + query), "keys", "name");
  }

  const LeaseId lease = Act<Leased>(OpenLease{}).lease;
};

TEST_F(HttpKeysTest, ShowsRevisionsAndTheBeginningOfTheValue) {
  Post("put", "name=a&value=1");
  Post("put", "name=a&value=" + std::string(300, 'x'));
  const Received page = Get("keys");
  EXPECT_LT(JsonAt<int>(page, "/keys/0/created_revision"),
            JsonAt<int>(page, "/keys/0/modified_revision"));
  EXPECT_EQ(JsonAt(page, "/keys/0/value"), std::string(256, 'x'));
  EXPECT_TRUE(JsonAt<bool>(page, "/keys/0/value_is_cut"));
  EXPECT_FALSE(page.Has("session") || page.Has("lock"));
}

TEST_F(HttpKeysTest, ShowsAClaimThatWaitsBehindItsPlaceholder) {
  const std::string held = "name=p" + Hold("name=p");
  Write(KeySpace::kFlat, {.name = "p/a", .lease = lease, .claim = KeyClaim{"p", "p/~"}});
  const Received waiting = Get("keys");
  EXPECT_EQ(JsonColumn(waiting, "keys", "kind"), "plain placeholder");
  EXPECT_EQ(JsonColumn(waiting, "keys", "lock"), "p p");
  EXPECT_EQ(JsonAt<std::uint64_t>(waiting, "/keys/0/session"), lease.value());
  EXPECT_EQ(JsonAt<int>(waiting, "/keys/0/token"), 0);
  Post("release", held);
  EXPECT_EQ(JsonAt<int>(Get("keys"), "/keys/0/token"),
            JsonAt<int>(Get("lock?name=p"), "/holders/0/token"));
  EXPECT_EQ(JsonAt(Post("delete", "name=p/a"), "/error"), "write_locked");
}

TEST_F(HttpKeysTest, ListsAPrefixInPages) {
  Create(KeySpace::kFlat, {"a", "p/", "p/1", "p/1/deep", "q"});
  const Received first = Get("keys?prefix=p/&limit=2");
  EXPECT_EQ(JsonColumn(first, "keys", "name"), "p/ p/1");
  EXPECT_EQ(Names("prefix=p/&after=" + JsonAt(first, "/next")), "p/1/deep");
  EXPECT_EQ(Names("prefix=p/&after=a"), "p/ p/1 p/1/deep");
  EXPECT_EQ(Names("prefix=p/&after=pz"), "");
  EXPECT_FALSE(JsonAt<bool>(Get("keys?prefix=p/&limit=3"), "/more"));
}

TEST_F(HttpKeysTest, ListsOneLevelOfTheTree) {
  Create(KeySpace::kTree, {"/a", "/a/x", "/a/y", "/a/y/z", "/b"});
  EXPECT_EQ(Names(""), "");
  EXPECT_EQ(Names("space=tree"), "/a /b");
  EXPECT_EQ(JsonAt<int>(Get("keys?space=tree"), "/keys/0/children"), 2);
  EXPECT_EQ(JsonAt(Get("keys?space=tree&prefix=/a/&limit=1"), "/next"), "/a/x");
  EXPECT_EQ(Names("space=tree&prefix=/a/&after=/a/x"), "/a/y");
  for (const std::string query : {"space=tree&prefix=a", "space=tree&after=/a/x", "space=round"})
    EXPECT_EQ(Get("keys?" + query).status, 400) << query;
}

TEST_F(HttpKeysTest, ShowsAUserOnlyNamesThatItMayRead) {
  Write(KeySpace::kFlat, {.name = "p/a", .lease = lease, .claim = KeyClaim{"secret"}});
  Create(KeySpace::kFlat, {"p/b", "p/c"});
  const Rights rights{.read = {"p/"}};
  rig.gateway.access->SetRules({.users = {{"ci", {{DigestOfToken("t-ci")}, false, rights}}}});
  headers = "Authorization: Bearer t-ci\r\n";
  EXPECT_EQ(Names("prefix=p/&limit=1"), "p/a");
  EXPECT_EQ(Names("prefix=p/&after=p/a"), "p/b p/c");
  EXPECT_FALSE(Get("keys?prefix=p/").Has("secret"));
  EXPECT_EQ(Get("keys?space=tree").status, 403);
}

}  // namespace lockservice::doors::http::key_list_test
