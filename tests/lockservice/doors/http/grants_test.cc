// How a request names its locks, and grants that are posted back.
#include "tests/lockservice/doors/http/api_rig.h"

namespace lockservice::doors::http::grants_test {

using HttpGrantsTest = ApiRig;

TEST_F(HttpGrantsTest, RefusesNamesThatAreJoinedByAComma) {
  for (const Received& response :
       {Post("acquire", "names=ann,bob"), Post("acquire?names=ann%2Cbob", ""),
        Post("acquire", "names=eve&names=ann,bob"), Post("acquire", R"({"names":"ann,bob"})"),
        Post("renew", "names=ann,bob&token=1"), Post("release", "names=ann,bob&token=1")}) {
    EXPECT_EQ(response.status, 400);
    EXPECT_TRUE(response.Has("names=a&names=b")) << response.body;
  }
  EXPECT_EQ(JsonColumn(Get("locks"), "locks", "name"), "");
}

TEST_F(HttpGrantsTest, TakesANameWithACommaWhereThatIsPlain) {
  for (const char* body : {"name=a,1", R"({"names":["b,2"]})", "names_hex=632c33"}) Hold(body);
  EXPECT_EQ(JsonColumn(Get("locks"), "locks", "name"), "a,1 b,2 c,3");
}

TEST_F(HttpGrantsTest, TakesEveryKindOfGrantBackAsItWasGiven) {
  for (const char* asked :
       {"name=a", "name=a,b&ttl=100000", "names=b&names=a&ttl=2.5", "name=%ff", "names=a&names=%ff",
        "name=d/t&tree", "name=p&permits=1024&limit=1024"}) {
    const Received grant = Post("acquire", asked);
    const Received renewed = Post("renew", grant.body);
    ASSERT_EQ(renewed.status, 200) << asked << renewed.body;
    EXPECT_EQ(JsonAt<double>(renewed, "/ttl_seconds"), JsonAt<double>(grant, "/ttl_seconds"));
    EXPECT_EQ(Post("renew", renewed.body).status, 200) << asked;
    EXPECT_EQ(Post("release", grant.body).status, 200) << asked;
    EXPECT_EQ(JsonColumn(Get("locks"), "locks", "name"), "") << asked;
  }
}

TEST_F(HttpGrantsTest, RefusesAGrantThatContradictsItself) {
  const std::string token = Hold("name=a");
  for (const std::string names : {"name=b&names=a", "name=b&name_hex=61", "names=b&names_hex=61"})
    EXPECT_EQ(Post("release", names + token).status, 400) << names;
  EXPECT_EQ(Post("acquire", "name=b&ttl_seconds=5").status, 400);
  EXPECT_EQ(JsonAt<double>(Post("renew", "name=a&ttl_seconds=90" + token), "/ttl_seconds"), 90);
}

}  // namespace lockservice::doors::http::grants_test
