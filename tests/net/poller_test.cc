#include "net/compat/poller.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

#include "tests/net/loopback.h"

namespace paxos::net::poller_test {
namespace {

constexpr auto kBoth = Poller::Interest::kReadingAndWriting;

// Both ends of a connection; `near` is watched.
struct Pair {
  Pair() : Pair(ConnectedUnixSockets()) {}
  explicit Pair(std::pair<int, int> ends) : near(ends.first), far(ends.second) {}
  ~Pair() {
    ::close(near);
    ::close(far);
  }
  Pair(const Pair&) = delete;
  Pair& operator=(const Pair&) = delete;

  const int near;
  const int far;
};

void Turn(Poller& poller) {
  poller.Collect(Poller::Wait::kNot);
  poller.Dispatch();
}

TEST(PollerTest, NamesASocketWhenBytesComeAndNotWhileTheyWait) {
  Poller poller(8);
  const Pair pair;
  int reads = 0;
  ASSERT_TRUE(
      poller.Watch(pair.near, kBoth, [&](const Readiness& ready) { reads += ready.can_read; }));
  Turn(poller);
  EXPECT_EQ(reads, 0);
  SendBytes(pair.far, "1");
  Turn(poller);
  Turn(poller);
  EXPECT_EQ(reads, 1);
  SendBytes(pair.far, "2");
  Turn(poller);
  EXPECT_EQ(reads, 2);
}

TEST(PollerTest, CallsAgainWhoAsksForIt) {
  Poller poller(8);
  const Pair pair;
  int reads = 0;
  ASSERT_TRUE(poller.Watch(pair.near, kBoth, [&](const Readiness& ready) {
    if (ready.can_read && ++reads < 3) poller.CallAgain();
  }));
  SendBytes(pair.far, "1");
  Turn(poller);
  EXPECT_TRUE(poller.HasMore());
  for (int i = 0; i < 5; ++i) Turn(poller);
  EXPECT_EQ(reads, 3);
  EXPECT_FALSE(poller.HasMore());
}

TEST(PollerTest, CallsOnceInATurnWhoeverAskedForItAndHasNews) {
  Poller poller(8);
  const Pair pair;
  int reads = 0;
  ASSERT_TRUE(poller.Watch(pair.near, kBoth, [&](const Readiness& ready) {
    reads += ready.can_read;
    poller.CallAgain();
  }));
  for (int i = 1; i <= 5; ++i) {
    SendBytes(pair.far, "more");
    Turn(poller);
    EXPECT_EQ(reads, i);
  }
}

TEST(PollerTest, TellsTheEndWithTheLastBytes) {
  Poller poller(8);
  const auto [near, far] = ConnectedTcpSockets();
  bool has_ended = false;
  ASSERT_TRUE(
      poller.Watch(near, kBoth, [&](const Readiness& ready) { has_ended |= ready.has_ended; }));
  SendBytes(far, "last");
  ::close(far);
  poller.Collect(Poller::Wait::kUntilReady);
  poller.Dispatch();
  while (!has_ended) {
    poller.Collect(Poller::Wait::kUntilReady);
    poller.Dispatch();
  }
  poller.Forget(near);
  ::close(near);
}

// The function of one may close the other, which is ready too, and open a socket of the same
// number.
TEST(PollerTest, DoesNotCallWhoWasForgottenInTheSameTurn) {
  Poller poller(8);
  const Pair a;
  const Pair b;
  int calls = 0;
  const auto forget_both = [&, alive = std::make_shared<int>(7)](const Readiness& ready) {
    if (!ready.can_read) return;
    ++calls;
    poller.Forget(a.near);
    poller.Forget(b.near);
    EXPECT_EQ(*alive, 7) << "a function lives until it returns";
  };
  ASSERT_TRUE(poller.Watch(a.near, kBoth, forget_both));
  ASSERT_TRUE(poller.Watch(b.near, kBoth, forget_both));
  SendBytes(a.far, "1");
  SendBytes(b.far, "1");
  Turn(poller);
  EXPECT_EQ(calls, 1);
}

TEST(PollerTest, CallsWhoIsPreferredOnlyInFullTurnsAndUntilItIsForgotten) {
  Poller poller(2);
  const Pair preferred;
  const std::array<Pair, 5> crowd;
  int calls = 0;
  ASSERT_TRUE(poller.Watch(preferred.near, Poller::Interest::kReading,
                           [&](const Readiness& /*ready*/) { ++calls; }));
  poller.Prefer(preferred.near);
  const auto add = [&](const Pair& pair) { poller.WatchOrThrow(pair.near, [](auto&) {}); };
  std::ranges::for_each(crowd, add);
  SendBytes(crowd[0].far, "1");
  Turn(poller);
  EXPECT_EQ(calls, 0);
  for (const Pair& pair : crowd) SendBytes(pair.far, "2");
  Turn(poller);
  EXPECT_EQ(calls, 1);
  poller.Forget(preferred.near);
  Turn(poller);
  EXPECT_EQ(calls, 1);
}

TEST(PollerTest, LosesNoCallOverAnException) {
  Poller poller(8);
  const Pair a;
  const Pair b;
  int calls = 0;
  const auto fail = [&](const Readiness& ready) {
    if (ready.can_read && ++calls > 0) throw std::runtime_error("mine");
  };
  ASSERT_TRUE(poller.Watch(a.near, kBoth, fail));
  ASSERT_TRUE(poller.Watch(b.near, kBoth, fail));
  SendBytes(a.far, "1");
  SendBytes(b.far, "1");
  EXPECT_THROW(Turn(poller), std::runtime_error);
  EXPECT_THROW(Turn(poller), std::runtime_error);
  EXPECT_EQ(calls, 2);
}

}  // namespace
}  // namespace paxos::net::poller_test
