#include "paxos/catch_up/link_window.h"

#include <gtest/gtest.h>

namespace paxos::link_window_test {
namespace {

using namespace std::chrono_literals;

constexpr detail::WindowBounds kBounds{
    .usual_bytes = 800'000, .bytes_max = 8'000'000, .queue_time = 100ms};

// The window after a sender has kept it full for ten round trips.
std::uint64_t Settled(detail::LinkWindow& window, Duration round_trip,
                      std::uint64_t bytes_per_millisecond) {
  window.OnRoundTrip(kBounds, round_trip);
  for (int i = 0; i < 10; ++i) {
    const std::uint64_t bytes = window.bytes(kBounds);
    const Duration queue = std::chrono::microseconds(1000 * bytes / bytes_per_millisecond);
    window.OnAnswer(kBounds, Instant{}, bytes, std::max(round_trip, queue));
  }
  return window.bytes(kBounds);
}

TEST(LinkWindowTest, AFarLinkGetsWhatItDeliversInTwoRoundTrips) {
  detail::LinkWindow window;
  EXPECT_EQ(Settled(window, 200ms, 10'000), 4'000'000U);
  EXPECT_EQ(Settled(window, 200ms, 1'000'000), kBounds.bytes_max);
}

TEST(LinkWindowTest, ANarrowLinkGetsAShortQueue) {
  detail::LinkWindow window;
  EXPECT_EQ(Settled(window, 2ms, 2000), 204'000U);
  EXPECT_EQ(Settled(window, 2ms, 1), kBounds.bytes_min());
}

TEST(LinkWindowTest, ANearLinkGetsTheUsualWindowHoweverWideItIs) {
  detail::LinkWindow window;
  Settled(window, 200ms, 1'000'000);
  EXPECT_EQ(Settled(window, 2ms, 1'000'000), kBounds.usual_bytes);
}

TEST(LinkWindowTest, LittleToSendDoesNotShrinkIt) {
  detail::LinkWindow window;
  Settled(window, 200ms, 10'000);
  window.OnAnswer(kBounds, Instant{}, 100, 210ms);
  EXPECT_EQ(window.bytes(kBounds), 4'000'000U);
}

TEST(LinkWindowTest, AnOutageShrinksItOnlyUntilAnswersArePromptAgain) {
  detail::LinkWindow window;
  Settled(window, 1ms, 1'000'000);
  window.OnAnswer(kBounds, Instant{}, kBounds.usual_bytes, 24h);
  EXPECT_EQ(window.bytes(kBounds), kBounds.bytes_min());
  for (int i = 0; i < 2; ++i) window.OnAnswer(kBounds, Instant{}, window.bytes(kBounds), 1ms);
  EXPECT_EQ(window.bytes(kBounds), kBounds.usual_bytes);
}

}  // namespace
}  // namespace paxos::link_window_test
