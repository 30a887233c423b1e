#include "lockservice/client/holdings.h"

#include <gtest/gtest.h>

namespace lockservice::client_holdings_test {
namespace {

class HoldingsTest : public testing::Test {
 protected:
  Holdings holdings;
  const HoldingKey door{"door", OwnerId(1)};
};

TEST_F(HoldingsTest, S10_AGrantOfTheSameTokenIsOneAcquireMore) {
  holdings.OnGranted(door, Token(7));
  holdings.OnGranted(door, Token(7));
  EXPECT_EQ(holdings.all().at(door), (Holding{Token(7), 2}));
}

TEST_F(HoldingsTest, S04_AHigherTokenEndsTheGrantBefore) {
  holdings.OnGranted(door, Token(7));
  holdings.OnGranted(door, Token(7));
  holdings.OnGranted(door, Token(9));
  EXPECT_EQ(holdings.all().at(door), (Holding{Token(9), 1}));
}

TEST_F(HoldingsTest, S04_ALateGrantOfALowerTokenChangesNothing) {
  holdings.OnGranted(door, Token(9));
  holdings.OnGranted(door, Token(7));
  EXPECT_EQ(holdings.all().at(door), (Holding{Token(9), 1}));
}

}  // namespace
}  // namespace lockservice::client_holdings_test
