#include "paxos/catch_up/fetch_pace.h"

#include <gtest/gtest.h>

namespace paxos::fetch_pace_test {
namespace {

Instant At(int ms) { return Instant{} + milliseconds{ms}; }

// A second request leaves when the first is answered.
detail::FetchPace AfterAnswer(int ms, std::uint64_t bytes) {
  detail::FetchPace pace;
  pace.OnAsked(At(0));
  pace.OnAsked(At(ms / 2));
  pace.OnAnswer(At(ms), bytes, {});
  EXPECT_LE(pace.held_until(), At(ms));
  pace.OnAsked(At(ms));
  return pace;
}

TEST(FetchPaceTest, ARequestIsNotRepeatedWithinTwiceTheTimeOfTheLastAnswer) {
  EXPECT_EQ(AfterAnswer(150, 100).held_until(), At(450));
  EXPECT_EQ(AfterAnswer(2000, 500'000).held_until(), At(6000));
}

TEST(FetchPaceTest, TheAnswerToARepeatedRequestIsNotTakenForAQuickLink) {
  detail::FetchPace pace = AfterAnswer(150, 100);
  pace.OnAnswer(At(160), 100, {});
  pace.OnAsked(At(160));
  EXPECT_EQ(pace.held_until(), At(460));
  pace.OnAnswer(At(170), 100, {});
  pace.OnAsked(At(170));
  EXPECT_EQ(pace.held_until(), At(320));
}

TEST(FetchPaceTest, AnOutageIsNotTakenForASlowLink) {
  EXPECT_EQ(AfterAnswer(60'000, 10).held_until(), At(61'000));
}

TEST(FetchPaceTest, CopiesThatStillArriveAreProgress) {
  detail::FetchPace pace = AfterAnswer(2000, 500'000);
  pace.OnCopy(At(4000));
  EXPECT_EQ(pace.held_until(), At(8000));
}

}  // namespace
}  // namespace paxos::fetch_pace_test
