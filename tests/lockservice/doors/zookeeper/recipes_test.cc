#include "lockservice/doors/zookeeper/recipes.h"

#include <gtest/gtest.h>

namespace lockservice::doors::zookeeper::recipes_test {
namespace {

std::string PlaceholderOf(const std::string& stem) {
  return ClaimOfContender("/" + stem).value_or(KeyClaim{"", "/none"}).placeholder.substr(1);
}

TEST(ZooKeeperRecipesTest, APlaceholderCopiesAHandWrittenStemButNoId) {
  for (const char* stem : {"lock-", "dblock-", "DBlock-", "thread-lock-", "job1-latch-"})
    EXPECT_EQ(PlaceholderOf(stem), stem);
  EXPECT_EQ(PlaceholderOf("node-3fa85f64-5717-lock-"), "node-00000000-0000-lock-");
  EXPECT_EQ(PlaceholderOf("web1-4711-lock-"), "web1-0000-lock-");
  EXPECT_EQ(PlaceholderOf("a1b2c3d4-lock-"), "a0b0c0d0-lock-");
  EXPECT_EQ(PlaceholderOf("0305E82C330Block-"), "000000000000lock-");
  EXPECT_EQ(PlaceholderOf("read-550e8400e29b-lock-"), "write-000000000000-lock-");
  EXPECT_EQ(PlaceholderOf("READ-lock-"), "WRITE-lock-");
  EXPECT_EQ(PlaceholderOf("read-lock-"), "write-lock-");
  EXPECT_EQ(PlaceholderOf("3fa8__rlock__"), "held-at-another-door-__lock__");
}

TEST(ZooKeeperRecipesTest, APlaceholderLacksTheIdOfItsSession) {
  EXPECT_EQ(ClaimOfContender("/a/s2-12-lock-", LeaseId{2})->placeholder, "/a/s0-00-lock-");
  EXPECT_EQ(ClaimOfContender("/a/0xc-lock-", LeaseId{12})->placeholder, "/a/0x0-lock-");
  EXPECT_EQ(ClaimOfContender("/47/x-47-lock-", LeaseId{47})->placeholder, "/47/x-00-lock-");
}

TEST(ZooKeeperRecipesTest, AWordThatOnlyEndsInLockIsNoContender) {
  for (const char* stem : {"block-", "tmp_block-", "dataBlock-", "clock-"})
    EXPECT_EQ(PlaceholderOf(stem), "none") << stem;
}

TEST(ZooKeeperRecipesTest, APlaceholderKeepsWhatThePathOfItsLockHasToo) {
  for (const char* path :
       {"/orders/order-4711/order-4711-lock-", "/4711/pay/order4711lock-", "/order4711/4711-lock-",
        "/order-47/order-47-lock-", "/3fa85f64-5717-abcd/3fa85f64-5717-abcd-lock-",
        "/mark-read/mark-read-lock-"})
    EXPECT_EQ(ClaimOfContender(path, LeaseId{47})->placeholder, path);
  EXPECT_EQ(ClaimOfContender("/4711/4711-pid-47110-lock-")->placeholder,
            "/4711/4711-pid-00000-lock-");
  EXPECT_EQ(ClaimOfContender("/4711/read-4711-lock-")->placeholder, "/4711/write-4711-lock-");
}

TEST(ZooKeeperRecipesTest, AnAliasHasNumbersAndDatesButNoId) {
  const auto alias_of = [](const std::string& stem) {
    return AliasOf({.name = ClaimOfContender(stem, LeaseId{77}).value().placeholder + "0000000000"},
                   {.name = stem + "0000000002", .lease = LeaseId{77}});
  };
  for (const std::string stem : {"/order-1234567890-lock-", "/job-2027-01-01-lock-",
                                 "/db-47110815-edit-lock-", "/orders/77/order-77-lock-"})
    EXPECT_EQ(alias_of(stem), stem + "0000000001");
  for (const char* stem : {"/lock-", "/x-77-lock-", "/3fa85f64-5717-lock-", "/123__lock__"})
    EXPECT_EQ(alias_of(stem), std::nullopt) << stem;
}

}  // namespace
}  // namespace lockservice::doors::zookeeper::recipes_test
