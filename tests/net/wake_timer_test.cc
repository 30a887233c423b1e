#include "net/loop/wake_timer.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <deque>
#include <filesystem>

#include "net/loop/clock.h"

namespace paxos::net::wake_timer_test {

TEST(WakeTimerTest, ManyShareOneDescriptorAndOnlyThoseThatAreDueFire) {
  const auto open_files = [] {
    return std::distance(std::filesystem::directory_iterator("/proc/self/fd"), {});
  };
  boost::asio::io_context io;
  std::deque<detail::WakeTimer> timers;
  std::vector<int> woken;
  const auto add = [&](int i) { timers.emplace_back(io, [&woken, i] { woken.push_back(i); }); };
  add(0);
  const auto before = open_files();
  for (int i = 1; i < 5; ++i) add(i);
  EXPECT_EQ(open_files(), before);

  const Instant now = Now();
  for (auto& timer : timers) timer.Set(now + std::chrono::milliseconds{1});
  timers[0].Set(now + std::chrono::milliseconds{5});
  timers[1].Set(now + std::chrono::hours{1});
  timers[2].Set(kNever);
  timers.pop_back();
  while (!timers[0].has_fired()) io.run_one();
  EXPECT_GE(Now(), timers[0].when());
  timers[3].Set(timers[3].when());
  while (!timers[3].has_fired()) io.run_one();
  timers.clear();
  io.run();                  // runs out of work
  std::ranges::sort(woken);  // a late loop finds two due at once
  EXPECT_EQ(woken, (std::vector{0, 3, 3}));
}

}  // namespace paxos::net::wake_timer_test
