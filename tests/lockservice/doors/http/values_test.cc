// Values and transactions.
#include "lockservice/access/secrets.h"
#include "tests/lockservice/doors/http/api_rig.h"

namespace lockservice::doors::http::values_test {

using Mistakes = std::vector<std::pair<std::string, std::string>>;

class HttpValuesTest : public ApiRig {
 protected:
  // Gives the version.
  std::string Put(const std::string& parameters) {
    return std::to_string(JsonAt<std::uint64_t>(Post("put", parameters), "/version"));
  }
  // As a native client reads it.
  ValueView Stored(const std::string& name) {
    return std::get<ValueView>(rig.gateway.table.Answer(GetValue{name}));
  }
  void ExpectRefused(const std::string& call, const Mistakes& mistakes) {
    for (const auto& [body, words] : mistakes) {
      const Received response = Post(call, body);
      ASSERT_EQ(response.status, 400) << body;
      EXPECT_NE(JsonAt(response, "/message").find(words), std::string::npos) << response.body;
    }
  }
};

TEST_F(HttpValuesTest, SharesValuesWithNativeClients) {
  rig.gateway.Native(Transact{.writes = {PutValue{"a", "\xff", true}}});
  const Received value = Get("value?name=a");
  EXPECT_EQ(JsonAt(value, "/value_hex"), "ff");
  EXPECT_EQ(JsonAt<int>(value, "/session"), 1);
  const std::string version = Put("name=a&value_hex=00fe");
  EXPECT_EQ(Stored("a").bytes, std::string("\0\xfe", 2));
  EXPECT_EQ(std::to_string(Stored("a").version.value()), version);
}

TEST_F(HttpValuesTest, TellsAnEmptyValueFromNone) {
  Put("name=a&value=");
  EXPECT_EQ(JsonAt(Get("value?name=a"), "/value"), "");
  EXPECT_EQ(JsonAt<int>(Post("delete", "name=a"), "/version"), 0);
  const Received none = Get("value?name=a");
  EXPECT_EQ(none.status, 404);
  EXPECT_EQ(JsonAt(none, "/read/consistency"), "linearizable");
  EXPECT_EQ(Post("delete", "name=a").status, 200);
}

TEST_F(HttpValuesTest, WritesOnlyAtTheVersionThatIsNamed) {
  const std::string version = Put("name=a&value=1&if_version=0");
  const Received late = Post("put", "name=a&value=2&if_version=0");
  EXPECT_EQ(late.status, 409);
  EXPECT_EQ(std::to_string(JsonAt<int>(late, "/version")), version);
  EXPECT_EQ(Post("add", "name=a&if_version=" + version).status, 200);
  EXPECT_EQ(JsonAt(Post("delete", "name=a&if_version=" + version), "/error"), "version_differs");
  EXPECT_EQ(Stored("a").bytes, "2");
}

TEST_F(HttpValuesTest, ALockGuardsItsValueAndThoseThatNameIt) {
  const std::string token = Hold("name=a&note=mine");
  const Received locked = Post("put", "name=a&value=1");
  EXPECT_EQ(JsonAt(locked, "/error"), "write_locked");
  EXPECT_EQ(JsonAt(locked, "/holder/note"), "mine");
  EXPECT_EQ(Post("put", "name=a&value=1" + token).status, 200);
  EXPECT_EQ(Post("put", "name=b&value=1&lock=a" + token).status, 200);
  Post("release", "name=a" + token);
  EXPECT_EQ(Post("put", "name=b&value=2&lock=a" + token).status, 410);
  EXPECT_EQ(Stored("b").bytes, "1");
}

TEST_F(HttpValuesTest, AConditionThatIsNullDoesNotCountAsNone) {
  ExpectRefused("put", {{R"({"name":"a","value":"x","token":null})", "token: is null"},
                        {R"({"name":"a","value":"x","token":[]})", "token: is null"},
                        {R"({"name":"a","value":"x","if_version":null})", "if_version: is null"}});
  ExpectRefused("transact", {{R"({"checks":null,"writes":[]})", "checks: is null"}});
  EXPECT_EQ(Stored("a").version, Version{});
}

TEST_F(HttpValuesTest, AddsOnlyToNumbers) {
  EXPECT_EQ(JsonAt<int>(Post("add", "name=n"), "/sum"), 1);
  EXPECT_EQ(JsonAt<int>(Post("add", R"({"name":"n","amount":-5})"), "/sum"), -4);
  EXPECT_EQ(JsonAt(Post("add", "name=n&amount=-9223372036854775808"), "/error"), "not_a_number");
  Put("name=t&value=text");
  EXPECT_EQ(Post("add", "name=t").status, 409);
}

TEST_F(HttpValuesTest, ListsAPrefixInPages) {
  for (const std::string name : {"a", "p/1", "p/2", "p/3", "q"}) Put("value=v&name=" + name);
  const Received first = Get("values?prefix=p/&limit=2");
  EXPECT_EQ(JsonColumn(first, "values", "name"), "p/1 p/2");
  const Received last = Get("values?prefix=p/&after=" + JsonAt(first, "/next"));
  EXPECT_EQ(JsonColumn(last, "values", "name"), "p/3");
  EXPECT_FALSE(JsonAt<bool>(last, "/more"));
}

TEST_F(HttpValuesTest, APageEndsWhenItsJsonIsLarge) {
  for (const char* name : {"a", "b", "c"})
    rig.gateway.Native(Transact{.writes = {PutValue{name, std::string(kValueBytesMax, '\1')}}});
  EXPECT_EQ(JsonAt(Get("values"), "/next"), "b");
}

TEST_F(HttpValuesTest, ReadsWithoutAQuorumOnlyIfToldTo) {
  Put("name=a&value=1");
  rig.gateway.failure = {paxos::ErrorCode::kUnavailable, "no leader"};
  for (const std::string call : {"value?name=a", "values?prefix=a", "keys?prefix=a"}) {
    EXPECT_EQ(JsonAt(Get(call + "&consistency=best"), "/read/consistency"), "stale");
    EXPECT_EQ(Get(call).status, 503);
  }
  EXPECT_EQ(Post("put", "name=a&value=2").status, 503);
}

TEST_F(HttpValuesTest, U1_ShowsAValueFromBeforeValuesWereKeys) {
  rig.gateway.levels.machine = kLeasesLevel;
  rig.gateway.Native(Transact{.writes = {PutValue{"a", "1"}}});
  rig.gateway.levels.machine = kLockTableLevel;
  EXPECT_EQ(JsonAt(Get("value?name=a"), "/value"), "1");
  EXPECT_EQ(JsonAt(Get("keys"), "/keys/0/name"), "a");
}

TEST_F(HttpValuesTest, SaysWhatIsWrongWithAWrite) {
  ExpectRefused("put", {{"name=a", "value: is required"},
                        {"name=&value=1", "name: has 1 to 512"},
                        {"name=a&value=" + std::string(kValueBytesMax + 1, 'x'), "value: has at"},
                        {"name=a&value=1&lock=b", "lock: needs token"},
                        {"name=a&value=1&lock=&token=1", "lock: has 1 to 512"},
                        {"name=a&value=1&token=0", "token: is at least 1"},
                        {"name=a&value=1&if_version=", "if_version: "}});
  ExpectRefused("add", {{"name=a&amount=1.5", "amount: is a whole number"}});
  ExpectRefused("delete", {{"name=a&value=1", "no parameter \"value\""}});
  EXPECT_EQ(JsonColumn(Get("values"), "values", "name"), "");
}

TEST_F(HttpValuesTest, ATransactionWritesAllUnderOneVersion) {
  Put("name=old&value=1");
  const Received done = Post("transact", R"({"checks":[{"name":"a","version":0}],"writes":[
      {"op":"put","name":"a","value_hex":"ff"}, {"op":"add","name":"n","amount":-2},
      {"op":"delete","name":"old"}, {"op":"add","name":"m"}]})");
  EXPECT_TRUE(done.Has(R"("sums":[-2,1])")) << done.body;
  EXPECT_EQ(Stored("a").version.value(), JsonAt<std::uint64_t>(done, "/version"));
  EXPECT_EQ(JsonColumn(Get("values"), "values", "name"), "a m n");
}

TEST_F(HttpValuesTest, ATransactionSaysWhichPartFailedAndWritesNothing) {
  Hold("name=held");
  Put("name=text&value=x");
  const std::string checks = R"({"checks":[{"name":"a","version":0})";
  const std::string writes = R"(],"writes":[{"op":"add","name":"a"})";
  for (const auto& [body, part] :
       Mistakes{{checks + R"(,{"name":"text","version":0})" + writes, "checks[1] version_differs"},
                {checks + R"(,{"name":"a","token":99})" + writes, "checks[1] lost"},
                {checks + writes + R"(,{"op":"delete","name":"held"})", "writes[1] write_locked"},
                {checks + writes + R"(,{"op":"add","name":"text"})", "writes[1] not_a_number"}}) {
    const Received failed = Post("transact", body + "]}");
    EXPECT_EQ(JsonAt(failed, "/part") + " " + JsonAt(failed, "/error"), part);
  }
  EXPECT_EQ(Get("value?name=a").status, 404);
}

TEST_F(HttpValuesTest, SaysWhatIsWrongWithATransaction) {
  ExpectRefused(
      "transact",
      {{"{}", "give checks, writes or both"},
       {R"({"checks":["a"]})", "checks must be a list of objects"},
       {"checks=a", "checks[0]: the JSON cannot be read"},
       {R"({"checks":[{"name":"a"}]})", "checks[0]: give either version or token"},
       {R"({"checks":[{"name":"a","version":0,"token":1}]})", "checks[0]: give either"},
       {R"({"checks":[{"name":"a","token":1},{"name":"a","token":2}]})", "checks[1]: repeats"},
       {R"({"writes":[{"name":"a"}]})", "writes[0]: op: is required"},
       {R"({"writes":[{"op":"take","name":"a"}]})", "op: is one of put, delete, add"},
       {R"({"writes":[{"op":"add","name":"a","value":1}]})", "value: is only for put"},
       {R"({"writes":[{"op":"add","name":"a","if_version":1}]})", "no parameter \"if_version\""},
       {R"({"writes":[{"op":"add","name":"a"},{"op":"add","name":"a"}]})", "writes[1]: repeats"}});
}

TEST_F(HttpValuesTest, ATransactionHasUpTo1024Parts) {
  std::string body = R"({"writes":[{"op":"add","name":"0"})";
  for (std::size_t i = 1; i < kTransactionPartsMax; ++i)
    body += R"(,{"op":"add","name":")" + std::to_string(i) + "\"}";
  EXPECT_EQ(Post("transact", body + "]}").status, 200);
  ExpectRefused("transact", {{body + R"(,{"op":"add","name":"x"}]})", "at most 1024 parts"}});
}

TEST_F(HttpValuesTest, ReadsAndWritesNeedTheRightsToTheirNames) {
  const Rights rights{.read = {"ro/", "rw/"}, .take = {"rw/"}};
  rig.gateway.access->SetRules({.users = {{"ci", {{DigestOfToken("t-ci")}, false, rights}}}});
  headers = "Authorization: Bearer t-ci\r\n";
  EXPECT_EQ(Post("put", "name=rw/a&value=1").status, 200);
  EXPECT_EQ(Post("put", "name=ro/a&value=1").status, 403);
  EXPECT_EQ(Post("transact", R"({"checks":[{"name":"other","version":0}]})").status, 403);
  EXPECT_EQ(Get("values?prefix=ro/").status, 200);
  for (const char* call : {"value?name=other", "values", "keys", "election?name=other"})
    EXPECT_EQ(Get(call).status, 403) << call;
}

}  // namespace lockservice::doors::http::values_test
