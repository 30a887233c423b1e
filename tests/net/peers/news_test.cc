#include "net/wire/news.h"

#include <gtest/gtest.h>

namespace paxos::net::peers_news_test {
namespace {

using std::chrono::seconds;

constexpr Instant At(int second) { return Instant{seconds{second}}; }

TEST(NewsTest, WhatIsHeardAgainAndAgainIsToldOnce) {
  News news(seconds{30});
  EXPECT_TRUE(news.Hear(At(100), "refused"));
  for (int second = 101; second < 200; ++second) EXPECT_FALSE(news.Hear(At(second), "refused"));
}

TEST(NewsTest, AnotherTextIsNewsAndSoIsOneThatReturnsAfterAWhile) {
  News news(seconds{30});
  EXPECT_TRUE(news.Hear(At(100), "refused"));
  EXPECT_TRUE(news.Hear(At(101), "no answer"));
  EXPECT_FALSE(news.Hear(At(102), "refused"));
  EXPECT_TRUE(news.Hear(At(132), "refused"));
}

TEST(NewsTest, WhatWasForgottenIsNews) {
  News news(seconds{30});
  EXPECT_TRUE(news.Hear(At(100), "refused"));
  news.Forget();
  EXPECT_TRUE(news.Hear(At(101), "refused"));
}

TEST(NewsTest, AFloodOfTextsIsNoNewsUntilTheOldOnesAreForgotten) {
  News news(seconds{30});
  int told = 0;
  for (int i = 0; i < 5000; ++i) told += news.Hear(At(100), std::to_string(i)) ? 1 : 0;
  EXPECT_EQ(told, 1000);
  EXPECT_TRUE(news.Hear(At(130), "another"));
}

TEST(NewsTest, AHostIsTheSameWithEachOfItsPorts) {
  EXPECT_EQ(HostOf("10.0.0.7:40312"), "10.0.0.7");
  EXPECT_EQ(HostOf("[::1]:40312"), "[::1]");
}

}  // namespace
}  // namespace paxos::net::peers_news_test
