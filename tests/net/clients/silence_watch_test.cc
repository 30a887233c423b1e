#include "net/clients/silence_watch.h"

#include <gtest/gtest.h>

#include <vector>

namespace paxos::net::detail::silence_watch_test {
namespace {

using namespace std::chrono_literals;
using Owed = paxos::detail::Expectation::Owed;
using Times = std::vector<Duration>;

class SilenceWatchTest : public ::testing::Test {
 protected:
  void Owe(Owed owed) {
    expected.owed = owed;
    expected.waits = owed == Owed::kLateReply;
    expected.gathering = owed == Owed::kKeepAlive ? 500ms : 0ms;
    expected.times_out_at = owed == Owed::kAnswers ? now + 1s : now + 3s;
    watch.Advise(now, expected);
  }

  // Asks only when the watch has said to.
  void RunFor(Duration span) {
    for (const Instant end = now + span; !left;) {
      const SilenceWatch::Advice advice = watch.Advise(now, expected);
      if (advice.looks_out && !looked_out) looked_out = now - kStart;
      if (advice.leaves) left = now - kStart;
      if (advice.probes) probes.push_back(now - kStart);
      if (advice.probes && answers_probes) {
        watch.OnProbeAnswered();
        expected.times_out_at = std::max(expected.times_out_at, now + 1s);
        continue;
      }
      now = std::min(advice.next, end);
      if (now == end) return;
    }
  }

  static constexpr Instant kStart{100s};
  Instant now = kStart;
  SilenceWatch watch;
  paxos::detail::Expectation expected{.patience = 1s};
  bool answers_probes = false;
  Times probes;
  std::optional<Duration> looked_out;
  std::optional<Duration> left;
};

TEST_F(SilenceWatchTest, AServerThatOwesNothingMayBeSilent) {
  RunFor(1h);
  EXPECT_TRUE(probes.empty() && !looked_out && !left);
}

TEST_F(SilenceWatchTest, AnUnansweredCallBringsAProbeAndThenALookout) {
  Owe(Owed::kAnswers);
  RunFor(10s);
  EXPECT_EQ(probes, Times{75ms});
  EXPECT_EQ(looked_out, 150ms);
  EXPECT_EQ(left, std::nullopt) << "the call's own time-out decides that";
}

TEST_F(SilenceWatchTest, ASlowLeaderIsProbedOnlyAsOftenAsKeepsCallsFromTimingOut) {
  answers_probes = true;
  Owe(Owed::kAnswers);
  RunFor(2s);
  EXPECT_EQ(probes, (Times{75ms, 575ms, 1075ms, 1575ms}));
  EXPECT_TRUE(!looked_out && !left);
}

TEST_F(SilenceWatchTest, AServerThatAnswersOtherCallsIsNotSilent) {
  Owe(Owed::kAnswers);
  for (int i = 0; i < 18; ++i, watch.OnResponse()) RunFor(50ms);
  EXPECT_EQ(probes, Times{500ms}) << "for the sake of the oldest call";
  EXPECT_EQ(looked_out, std::nullopt);
}

TEST_F(SilenceWatchTest, AKeepAliveMayBeGatheredBeforeTheServerIsProbedAndLeft) {
  Owe(Owed::kKeepAlive);
  RunFor(10s);
  EXPECT_EQ(probes, Times{575ms});
  EXPECT_EQ(left, 1575ms);
}

TEST_F(SilenceWatchTest, AWaitLooksOutAtOnceAndProbesOnlyInItsFirstSeconds) {
  answers_probes = true;
  Owe(Owed::kAnswers);
  Owe(Owed::kLateReply);
  RunFor(1min);
  Owe(Owed::kKeepAlive);
  Owe(Owed::kLateReply);
  RunFor(1min);
  EXPECT_EQ(looked_out, 0s);
  EXPECT_EQ(probes.front(), 225ms);
  EXPECT_LE(probes.back(), 3s);
}

TEST_F(SilenceWatchTest, ADistantServerHasMoreTime) {
  watch = SilenceWatch(400ms);
  Owe(Owed::kAnswers);
  RunFor(1s);
  EXPECT_EQ(probes, Times{475ms});
  EXPECT_EQ(looked_out, 950ms);
}

}  // namespace
}  // namespace paxos::net::detail::silence_watch_test
