#include "lockservice/access/rules.h"

#include <gtest/gtest.h>

#include <cstdio>
#include <fstream>

#include "lockservice/access/secrets.h"

namespace lockservice::rules_test {
namespace {

using Texts = std::vector<std::string>;

std::string WhyNot(const std::string& text) {
  const auto rules = ParseRules(text);
  return rules.has_value() ? "it is accepted" : rules.error().message();
}

std::string WithUsers(const std::string& users) { return R"({"users": [)" + users + "]}"; }

TEST(RulesTest, ADigestIsThatOfSha256sum) {
  EXPECT_EQ(DigestOfToken("abc"),
            "sha256:ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
}

TEST(RulesTest, NoTwoTokensAreAlike) { EXPECT_NE(*DrawToken(), *DrawToken()); }

TEST(RulesTest, AnEmptyObjectPermitsNothing) { EXPECT_EQ(*ParseRules("{}"), Rules{}); }

TEST(RulesTest, TakesCommentsTrailingCommasAndAByteOrderMark) {
  const auto rules = ParseRules("\xEF\xBB\xBF{ // all\n \"anonymous\": {\"read\": [\"\",],},}");
  EXPECT_EQ(rules->anonymous.read, Texts{""});
}

TEST(RulesTest, TakeAndBreakIncludeReadAndPrefixesWithinOthersAreDropped) {
  const auto rules = ParseRules(WithUsers(
      R"({"name": "ann", "take": ["b/x", "a/", "b/"], "break": ["c"], "read": ["a/1"]})"));
  EXPECT_EQ(rules->users.at("ann").rights, (Rights{{"a/", "b/", "c"}, {"a/", "b/"}, {"c"}}));
}

TEST(RulesTest, EveryUserHasTheRightsOfAnonymousCallers) {
  const auto rules = ParseRules(R"({"anonymous": {"take": ["a/"]}, "users": [{"name": "ann"}]})");
  EXPECT_EQ(rules->users.at("ann").rights, (Rights{{"a/"}, {"a/"}}));
}

TEST(RulesTest, AdministerIncludesEverything) {
  const auto rules = ParseRules(WithUsers(R"({"name": "ann", "administer": true},
                                             {"name": "bob", "administer": false})"));
  EXPECT_EQ(rules->users.at("ann").rights, Rights::All());
  EXPECT_EQ(rules->users.at("bob").rights, Rights{});
}

TEST(RulesTest, AnErrorNamesItsField) {
  EXPECT_EQ(WhyNot("[]"), "the file: must be an object");
  EXPECT_EQ(WhyNot(R"({"user": []})"), "user: is not a field of this file");
  EXPECT_EQ(WhyNot(R"({"anonymous": {"tokens": []}})"),
            "anonymous.tokens: is not a field of this file");
  EXPECT_EQ(WhyNot(WithUsers("{}")), "users[0].name: is missing");
  EXPECT_EQ(WhyNot(WithUsers(R"({"name": "a", "take": "x"})")), "users[0].take: must be a list");
  EXPECT_EQ(WhyNot(WithUsers(R"({"name": "a", "take": ["x", 1]})")),
            "users[0].take[1]: must be a text");
  EXPECT_EQ(WhyNot(WithUsers(R"({"name": "a", "administer": "no"})")),
            "users[0].administer: must be true or false");
  EXPECT_TRUE(WhyNot("").starts_with("the file: is not JSON"));
}

TEST(RulesTest, AKeyThatStandsTwiceIsRefused) {
  const std::string why = WhyNot(WithUsers(R"({"name": "ci", "take": ["a/"], "take": ["b/"]})"));
  EXPECT_TRUE(why.ends_with(R"(the key "take" stands twice in one object)")) << why;
}

TEST(RulesTest, APrefixIsNoPattern) {
  EXPECT_TRUE(WhyNot(R"({"anonymous": {"read": ["a/*"]}})").starts_with("anonymous.read[0]: is a"));
}

TEST(RulesTest, NoUserCanBeTakenForAnotherOrForAServer) {
  const std::string tokens = R"("tokens": [")" + DigestOfToken("t") + "\"]}";
  EXPECT_EQ(WhyNot(WithUsers(R"({"name": "a"}, {"name": "a"})")),
            "users[1].name: is that of an earlier user");
  EXPECT_EQ(WhyNot(WithUsers(R"({"name": "a", )" + tokens + R"(, {"name": "b", )" + tokens)),
            "users[1].tokens[0]: is in this file twice");
  EXPECT_TRUE(WhyNot(WithUsers(R"~({"name": "(server)"})~")).starts_with("users[0].name: must"));
  EXPECT_TRUE(WhyNot(WithUsers(R"({"name": ""})")).starts_with("users[0].name: must"));
}

TEST(RulesTest, ATokenInPlaceOfItsDigestIsRefusedAndNotRepeated) {
  const std::string why = WhyNot(WithUsers(R"({"name": "a", "tokens": ["hunter2"]})"));
  EXPECT_TRUE(why.starts_with("users[0].tokens[0]: must be the digest")) << why;
  EXPECT_EQ(why.find("hunter2"), std::string::npos);
}

TEST(RulesTest, AnErrorInAFileNamesItsLine) {
  const std::string path = testing::TempDir() + DrawToken()->substr(0, 24);
  std::ofstream(path) << "{\"users\": [\n  {\"name\": \"a\",\n   \"brake\": []}]}";
  EXPECT_EQ(
      ReadRules(path).error().message(),
      "access file " + path + ", line 3, column 4: users[0].brake: is not a field of this file");
  std::remove(path.c_str());
  EXPECT_EQ(ReadRules(path).error().code(), paxos::ErrorCode::kNotFound);
}

TEST(RulesTest, ANameLiesWithinThePrefixesThatItBeginsWith) {
  const Texts prefixes{"a/", "b", "d/e"};
  for (const char* name : {"a/", "a/x", "b", "bb", "d/e/f"})
    EXPECT_TRUE(LiesWithin(name, prefixes));
  for (const char* name : {"", "a", "a0", "c", "d/", "e"}) EXPECT_FALSE(LiesWithin(name, prefixes));
}

}  // namespace
}  // namespace lockservice::rules_test
