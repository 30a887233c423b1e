#include "paxos/status/log_fill.h"

#include <gtest/gtest.h>

namespace paxos::detail::log_fill_test {
namespace {

constexpr std::uint64_t kGiB = std::uint64_t{1} << 30;

TEST(LogFillTest, SizesAreToldAsPeopleSayThem) {
  EXPECT_EQ(SizeText(512), "512 bytes");
  EXPECT_EQ(SizeText(4096), "4 KiB");
  EXPECT_EQ(SizeText(16 * kGiB), "16 GiB");
  EXPECT_EQ(SizeText(13 * kGiB + kGiB / 2), "13.5 GiB");
}

TEST(LogFillTest, WarnsFrom80PercentOnInSteps) {
  LogFill watch(100 * kGiB, "--log-max");
  EXPECT_EQ(watch.Notice(79 * kGiB), std::nullopt);
  EXPECT_TRUE(watch.Notice(80 * kGiB)->starts_with("the log is 80 % full (80 GiB of 100 GiB)"));
  EXPECT_EQ(watch.Notice(84 * kGiB), std::nullopt);
  EXPECT_TRUE(watch.Notice(91 * kGiB)->starts_with("the log is 90 % full"));
  EXPECT_TRUE(watch.Notice(106 * kGiB)->starts_with("the log is 100 % full"));
  EXPECT_EQ(watch.Notice(107 * kGiB), std::nullopt);
}

TEST(LogFillTest, ALimitNearTheLargestNumberIsNoProblem) {
  LogFill watch(~std::uint64_t{0}, "--log-max");
  EXPECT_EQ(watch.Notice(~std::uint64_t{0} / 2), std::nullopt);
  EXPECT_TRUE(watch.Notice(~std::uint64_t{0} / 10 * 9).has_value());
}

}  // namespace
}  // namespace paxos::detail::log_fill_test
