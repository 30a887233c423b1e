#include "net/peers/handshake_permit.h"

#include <gtest/gtest.h>

#include <deque>

#include "tests/net/loopback.h"

namespace paxos::net::handshake_permit_test {

class HandshakePermitTest : public testing::Test {
 protected:
  static constexpr std::size_t kMax = detail::HandshakePermit::kAtOnceMax;

  void Ask(Runtime& runtime, const char* address, std::size_t count, Duration term) {
    for (std::size_t i = 0; i < count; ++i)
      permits_.emplace_back(
          runtime, address, [this, n = permits_.size()] { begun_.push_back(n); }, term);
  }
  bool Await(std::size_t count) {
    return runtime_.RunUntil([&] { return begun_.size() == count; }, kLong);
  }

  Runtime runtime_;
  Runtime never_run_;
  std::deque<detail::HandshakePermit> permits_;
  std::vector<std::size_t> begun_;
};

TEST_F(HandshakePermitTest, EachAddressHasItsOwnAndTheNewestWaiterGoesFirst) {
  Ask(runtime_, "a", kMax + 3, std::chrono::hours{1});
  Ask(runtime_, "b", 1, std::chrono::hours{1});
  ASSERT_TRUE(Await(kMax + 1));
  EXPECT_EQ(begun_.back(), kMax + 3);
  permits_.pop_front();
  ASSERT_TRUE(Await(kMax + 2));
  EXPECT_EQ(begun_.back(), kMax + 2);
}

TEST_F(HandshakePermitTest, ALoopThatHangsLosesItsPermits) {
  Ask(never_run_, "a", kMax, milliseconds{20});
  Ask(runtime_, "a", 1, milliseconds{1});
  EXPECT_TRUE(Await(1));
}

}  // namespace paxos::net::handshake_permit_test
