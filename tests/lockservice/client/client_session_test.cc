#include "lockservice/client/client_session.h"

#include <gtest/gtest.h>

#include <chrono>

namespace lockservice::client_client_session_test {
namespace {

class ClientSessionTest : public testing::Test {
 protected:
  static constexpr std::chrono::seconds kTtl{10};

  ClientSession session{paxos::ClockDrift{}, paxos::Duration{0}};
  const HoldingKey door{"door", OwnerId(1)};
};

TEST_F(ClientSessionTest, WhatItHoldsEndsWithTheSession) {
  for (const auto end : {&ClientSession::Lose, &ClientSession::Close}) {
    session.Begin(paxos::SessionId(5), kTtl);
    session.OnGranted(door, Token(7));
    ASSERT_EQ(session.holdings().at(door), (Holding{Token(7), 1}));
    (session.*end)();
    EXPECT_FALSE(session.IsOpen());
    EXPECT_TRUE(session.holdings().empty());
  }
}

TEST_F(ClientSessionTest, S10_OnlyInASessionOpenedHereIsASurplusReleaseKnown) {
  session.Begin(paxos::SessionId(5), kTtl);
  session.OnGranted(door, Token(7));
  session.OnReleasing(door, Token(7));
  EXPECT_TRUE(session.HasGivenBack(door, Token(7)));
  session.Adopt(paxos::SessionId(5), kTtl);
  session.OnGranted(door, Token(7));
  session.OnReleasing(door, Token(7));
  EXPECT_FALSE(session.HasGivenBack(door, Token(7)));
}

}  // namespace
}  // namespace lockservice::client_client_session_test
