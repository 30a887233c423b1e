#include "paxos/session/client_validity.h"

#include <gtest/gtest.h>

#include <chrono>

namespace paxos::session_client_validity_test {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class ClientValidityTest : public testing::Test {
 protected:
  ClientValidityTest() { validity.Begin(SessionId(5), seconds{10}); }

  ClientValidity validity{ClockDrift{}, milliseconds{10}};
  const Instant begin{seconds{1000}};
};

TEST_F(ClientValidityTest, S01_NothingIsBelievedBeforeTheFirstProofOfLife) {
  EXPECT_EQ(validity.state(begin), SessionState::kJeopardy);
}

TEST_F(ClientValidityTest, S01_AProofOfLifeIsGoodForTheTtlLessDriftAndEpsilon) {
  validity.Acknowledge(begin);
  EXPECT_EQ(validity.valid_until(), begin + milliseconds{9'890});
  EXPECT_EQ(validity.state(validity.valid_until() - Duration{1}), SessionState::kSafe);
  EXPECT_EQ(validity.state(validity.valid_until()), SessionState::kJeopardy);
}

TEST_F(ClientValidityTest, S15_EachChangeIsToldOnce) {
  validity.Acknowledge(begin);
  EXPECT_EQ(validity.TakeChange(begin),
            (StateChange{SessionId(5), SessionState::kNone, SessionState::kSafe}));
  EXPECT_EQ(validity.TakeChange(begin), std::nullopt);
  EXPECT_EQ(validity.next_change(), validity.valid_until());
}

TEST_F(ClientValidityTest, S15_NoProofOfLifeBringsALostSessionBack) {
  validity.Acknowledge(begin);
  validity.Lose();
  validity.Acknowledge(begin + seconds{1});
  EXPECT_EQ(validity.state(begin), SessionState::kLost);
}

}  // namespace
}  // namespace paxos::session_client_validity_test
