#include "lockservice/server/quorum_watch.h"

#include <gtest/gtest.h>

namespace lockservice::quorum_watch_test {

using namespace std::chrono_literals;
using detail::QuorumWatch;

class QuorumWatchTest : public testing::Test {
 protected:
  static QuorumWatch::Leader Node(std::uint32_t id) { return {paxos::NodeId(id)}; }

  // Whether it is cut off at that time. The state was last confirmed at `confirmed_`.
  bool At(paxos::Duration time, std::optional<QuorumWatch::Leader> leader = {}) {
    const auto age = confirmed_ ? std::optional(time - *confirmed_) : std::nullopt;
    next_ = watch_.Observe(paxos::Instant{} + time, age, leader);
    return watch_.is_cut_off();
  }

  QuorumWatch watch_{paxos::Duration{1s}};
  std::optional<paxos::Duration> confirmed_ = paxos::Duration{};
  paxos::Instant next_{};
};

TEST_F(QuorumWatchTest, IsCutOffAfterThreeSecondsAndUntilTheNextConfirmation) {
  EXPECT_FALSE(At(0s, Node(1)));
  EXPECT_EQ(next_, paxos::Instant{} + 1500ms);
  EXPECT_FALSE(At(1500ms));
  EXPECT_EQ(next_, paxos::Instant{} + 3s);
  EXPECT_FALSE(At(2999ms));
  EXPECT_TRUE(At(3s));
  EXPECT_TRUE(At(60s));
  confirmed_ = 61s;
  EXPECT_FALSE(At(61s, Node(1)));
}

TEST_F(QuorumWatchTest, AnElectionCutsNobodyOff) {
  At(990ms, Node(1));
  EXPECT_FALSE(At(1500ms));
  EXPECT_FALSE(At(2900ms, Node(2)));
  EXPECT_FALSE(At(3900ms, Node(2))) << "the next check may be a second away";
}

TEST_F(QuorumWatchTest, HearingALeaderNowAndThenIsNotEnough) {
  At(0s, Node(1));
  At(1500ms);
  At(2s, Node(1));
  At(2500ms);
  EXPECT_TRUE(At(3s, Node(1)));
}

TEST_F(QuorumWatchTest, AProcessThatWasPausedHasTimeToAsk) {
  At(0s, Node(1));
  EXPECT_FALSE(At(60s, Node(1)));
  EXPECT_TRUE(At(61500ms, Node(1)));
}

TEST_F(QuorumWatchTest, AServerThatStartsAloneIsCutOff) {
  confirmed_.reset();
  EXPECT_FALSE(At(0s));
  EXPECT_TRUE(At(1500ms));
}

TEST_F(QuorumWatchTest, AServerThatMakesNoChecksIsNeverCutOff) {
  watch_ = QuorumWatch(std::nullopt);
  At(60s);
  EXPECT_FALSE(At(120s));
}

}  // namespace lockservice::quorum_watch_test
