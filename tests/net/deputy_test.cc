#include "net/loop/deputy.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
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

TEST(DeputyTest, WhatATurnThrowsDuringAnErrandComesOutOfRun) {
  Runtime runtime({.errand_patience = milliseconds{1}});
  std::promise<void> told;
  runtime.RunErrand([&] { told.get_future().get(); });
  runtime.Post([] { throw std::length_error("oops"); });
  EXPECT_THROW(runtime.RunThen([&] { told.set_value(); }), std::length_error);
}

TEST(DeputyTest, AnErrandThatThrowsTakesTheTurnsBack) {
  Runtime runtime({.errand_patience = milliseconds{1}});
  std::promise<void> stood_in;
  runtime.RunErrand([&] {
    stood_in.get_future().get();
    throw std::length_error("oops");
  });
  runtime.Post([&] { stood_in.set_value(); });
  EXPECT_THROW(runtime.Run(), std::length_error);
}

TEST(DeputyTest, AStopIsToldDuringAnErrandAndEndsTheRunAfterIt) {
  Runtime runtime({.errand_patience = milliseconds{1}});
  std::promise<void> told;
  int errands_over = 0;
  runtime.RunErrand([&] {
    told.get_future().get();
    ++errands_over;
  });
  runtime.RunErrand([&] { ++errands_over; });
  runtime.Post([&] { runtime.Stop(); });
  runtime.RunThen([&] { told.set_value(); });
  EXPECT_EQ(errands_over, 1);
  EXPECT_TRUE(runtime.RunUntil([&] { return errands_over == 2; }, kLong));
}

// In a thread of its own, since the signal stays blocked there.
TEST(DeputyTest, ASignalIsLeftToTheDeputy) {
  std::thread([] {
    Runtime runtime({.errand_patience = milliseconds{1}});
    runtime.PrepareForErrands({SIGUSR1});
    std::promise<int> heard;
    runtime.OnSignals({SIGUSR1}, [&](int signal) { heard.set_value(signal); });
    runtime.RunErrand([&] {
      sigset_t blocked;
      ::pthread_sigmask(SIG_BLOCK, nullptr, &blocked);
      EXPECT_EQ(::sigismember(&blocked, SIGUSR1), 1);
      ::kill(::getpid(), SIGUSR1);
      EXPECT_EQ(heard.get_future().get(), SIGUSR1);
      runtime.Stop();
    });
    runtime.Run();
  }).join();
}

}  // namespace
}  // namespace paxos::net::deputy_test
