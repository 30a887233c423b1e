#include "tests/lockservice/doors/table_gateway.h"

#include <gtest/gtest.h>

namespace lockservice::doors::table_gateway_test {

using std::chrono::seconds;

class PendingTest : public testing::Test {
 protected:
  Pending WaitFor(const std::string& name) {
    return gateway_.Call({Door::kHttp},
                         LeaseCall{{}, OpenLease{seconds{5}, "", Take{{Claim{name}}}}},
                         std::nullopt, [this](const auto& /*reply*/) { ++answers_; });
  }
  std::uint64_t Waiting() const {
    return std::get<Totals>(gateway_.table.Answer(GetTotals{})).waiting;
  }

  TableGateway gateway_;
  int answers_ = 0;
};

TEST_F(PendingTest, WithdrawsAWaitWhenItIsReplaced) {
  gateway_.Native(Acquire{"a"});
  Pending pending = WaitFor("a");
  ASSERT_EQ(Waiting(), 1);
  pending = WaitFor("b");
  gateway_.Deliver();
  EXPECT_EQ(Waiting(), 0);
  EXPECT_EQ(answers_, 1);
}

}  // namespace lockservice::doors::table_gateway_test
