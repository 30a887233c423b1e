#include "net/deputy.h"

#include <gtest/gtest.h>

#include <chrono>
#include <future>
#include <string>
#include <thread>

#include "net/runtime.h"
#include "tests/net/loopback.h"

namespace paxos::net::deputy_test {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;

TEST(DeputyTest, AnErrandRunsOnTheLoopsThreadWhenTheTurnsBytesHaveLeft) {
  Runtime runtime({.errand_patience = hours{1}});
  Ends ends(runtime, ConnectedTcpSockets());
  std::thread::id runner;
  runtime.Post([&] {
    runtime.RunErrand([&] {
      runner = std::this_thread::get_id();
      EXPECT_EQ(ends.a->queued_bytes(), 0U);
      runtime.Stop();
    });
    ends.a->Send(FrameType::kClientRequest, 0, Bytes("ping"));
  });
  runtime.Run();
  EXPECT_EQ(runner, std::this_thread::get_id());
}

// Each errand lasts until a timer of the loop has fired.
TEST(DeputyTest, TurnsGoOnDuringALongErrandAndComeBackAfterIt) {
  Runtime runtime({.errand_patience = milliseconds{1}});
  Timer timer(runtime);
  for (int round = 0; round < 10; ++round) {
    std::promise<std::thread::id> fired;
    std::thread::id stand_in;
    runtime.RunErrand([&] { stand_in = fired.get_future().get(); });
    timer.SetAfter({}, [&] { fired.set_value(std::this_thread::get_id()); });
    runtime.RunErrand([&] { runtime.Post([&] { runtime.Stop(); }); });
    runtime.Run();
    EXPECT_NE(stand_in, std::this_thread::get_id());
    EXPECT_NE(stand_in, std::thread::id());
  }
}

TEST(DeputyTest, AStopDuringAnErrandEndsTheRunAfterIt) {
  Runtime runtime({.errand_patience = milliseconds{1}});
  std::promise<void> stopped;
  bool is_over = false;
  runtime.RunErrand([&] {
    stopped.get_future().get();
    is_over = true;
  });
  runtime.Post([&] {
    runtime.Stop();
    stopped.set_value();
  });
  runtime.Run();
  EXPECT_TRUE(is_over);
}

}  // namespace
}  // namespace paxos::net::deputy_test
