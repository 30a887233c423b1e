#include "net/runtime.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/buffer.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/strand.hpp>
#include <csignal>
#include <memory>
#include <optional>
#include <stdexcept>
#include <thread>
#include <utility>
#include <vector>

#include "net/loop/descriptors.h"
#include "net/loop/inbox.h"
#include "tests/net/loopback.h"

namespace paxos::net::runtime_test {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;

class CountingTurns : public TurnHandler {
 public:
  explicit CountingTurns(Runtime& runtime) : runtime_(runtime) { runtime_.AddTurnHandler(*this); }
  ~CountingTurns() override { runtime_.RemoveTurnHandler(*this); }

  Instant OnTurn(Instant /*now*/) override {
    ++turns;
    return wakeup;
  }

  int turns = 0;
  Instant wakeup = kNever;

 private:
  Runtime& runtime_;
};

TEST(RuntimeTest, WhatWasFlushedEarlyIsNotFlushedAgainAtTheEndOfTheTurn) {
  struct Writes final : Flushable {
    void Flush() override { ++count; }
    int count = 0;
  };
  Runtime runtime;
  const std::vector early{std::make_shared<Writes>(), std::make_shared<Writes>()};
  const auto late = std::make_shared<Writes>();
  runtime.Post([&] {
    for (const auto& writes : early) runtime.FlushAtTurnEnd(writes);
    runtime.Flush();
    for (const auto& writes : early) EXPECT_EQ(writes->count, 1);
    runtime.FlushAtTurnEnd(late);
    runtime.Stop();
  });
  runtime.Run();
  for (const auto& writes : early) EXPECT_EQ(writes->count, 1);
  EXPECT_EQ(late->count, 1);
}

TEST(RuntimeTest, NowNeverGoesBack) {
  Instant last = Now();
  for (int i = 0; i < 1000; ++i) {
    const Instant now = Now();
    ASSERT_GE(now, last);
    last = now;
  }
}

TEST(RuntimeTest, RunsWhatAnotherThreadPostsInOrder) {
  Runtime runtime;
  std::vector<int> seen;
  std::thread poster([&] {
    for (int i = 0; i < 100; ++i) runtime.Post([&seen, i] { seen.push_back(i); });
  });
  EXPECT_TRUE(runtime.RunUntil([&] { return seen.size() == 100; }, kLong));
  poster.join();
  for (int i = 0; i < 100; ++i) EXPECT_EQ(seen[static_cast<std::size_t>(i)], i);
}

TEST(RuntimeTest, HandlesEverythingThatIsReadyInOneTurn) {
  Runtime runtime;
  CountingTurns turns(runtime);
  int seen = 0;
  for (int i = 0; i < 50; ++i) runtime.Post([&] { ++seen; });
  EXPECT_TRUE(runtime.RunUntil([&] { return seen > 0; }, kLong));
  EXPECT_EQ(seen, 50);
  EXPECT_EQ(turns.turns, 2);  // one before the first wait
}

TEST(RuntimeTest, EndsATurnAfterSoManyEvents) {
  Runtime runtime({.turn_events_max = 10});
  CountingTurns turns(runtime);
  int seen = 0;
  for (int i = 0; i < 50; ++i) runtime.Post([&] { ++seen; });
  EXPECT_TRUE(runtime.RunUntil([&] { return seen == 50; }, kLong));
  EXPECT_EQ(turns.turns, 6);  // one before the first wait
}

TEST(RuntimeTest, WakesWhenATurnHandlerAsks) {
  Runtime runtime;
  CountingTurns turns(runtime);
  const Instant asked = Now() + milliseconds(20);
  turns.wakeup = asked;
  EXPECT_TRUE(runtime.RunUntil([&] { return turns.turns > 0 && Now() >= asked; }, kLong));
  EXPECT_LE(turns.turns, 4);  // it slept in between
}

// The kernel's timer goes by another clock, so it is looked at before its time; but not often.
TEST(RuntimeTest, ALongWaitTakesFewLooksAtTheClock) {
  Runtime runtime;
  CountingTurns turns(runtime);
  const Instant asked = Now() + milliseconds(600);
  turns.wakeup = asked;
  EXPECT_TRUE(runtime.RunUntil([&] { return Now() >= asked; }, kLong));
  EXPECT_LE(turns.turns, 6);
}

TEST(RuntimeTest, FiresTimersInOrderOfTheirTimes) {
  Runtime runtime;
  std::vector<int> fired;
  Timer late(runtime);
  Timer early(runtime);
  Timer past(runtime);
  const Instant now = Now();
  late.Set(now + milliseconds(4), [&] { fired.push_back(3); });
  early.Set(now + milliseconds(2), [&] { fired.push_back(2); });
  past.Set(now - hours(1), [&] { fired.push_back(1); });
  EXPECT_TRUE(runtime.RunUntil([&] { return fired.size() == 3; }, kLong));
  EXPECT_EQ(fired, (std::vector<int>{1, 2, 3}));
  EXPECT_FALSE(late.is_set());
}

TEST(RuntimeTest, FiresATimerNeverBeforeItsTime) {
  Runtime runtime;
  Timer timer(runtime);
  const Instant when = Now() + milliseconds(5);
  Instant fired{};
  timer.Set(when, [&] { fired = Now(); });
  EXPECT_TRUE(runtime.RunUntil([&] { return fired != Instant{}; }, kLong));
  EXPECT_GE(fired, when);
}

TEST(RuntimeTest, ATimerThatWasCancelledOrDestroyedDoesNotFire) {
  Runtime runtime;
  bool fired = false;
  Timer cancelled(runtime);
  cancelled.SetAfter(Duration{0}, [&] { fired = true; });
  cancelled.Cancel();
  auto destroyed = std::make_unique<Timer>(runtime);
  destroyed->SetAfter(Duration{0}, [&] { fired = true; });
  destroyed.reset();
  EXPECT_FALSE(runtime.RunUntil([&] { return fired; }, milliseconds(5)));
}

TEST(RuntimeTest, ATimerMaySetItselfAgain) {
  Runtime runtime;
  Timer timer(runtime);
  int fired = 0;
  std::function<void()> again = [&] {
    if (++fired < 5) timer.SetAfter(Duration{0}, again);
  };
  timer.SetAfter(Duration{0}, again);
  EXPECT_TRUE(runtime.RunUntil([&] { return fired == 5; }, kLong));
}

TEST(RuntimeTest, StopsFromAnotherThreadWhileItSleeps) {
  Runtime runtime;
  std::thread stopper([&] { runtime.Stop(); });
  runtime.Run();
  stopper.join();
  runtime.Post([&] { runtime.Stop(); });
  runtime.Run();  // and runs again afterwards
}

TEST(RuntimeTest, HandsSignalsToTheLoop) {
  Runtime runtime;
  int received = 0;
  runtime.OnSignals({SIGUSR1, SIGTERM}, [&](int signal) { received = signal; });
  ASSERT_EQ(::raise(SIGTERM), 0);
  EXPECT_TRUE(runtime.RunUntil([&] { return received == SIGTERM; }, kLong));
  ASSERT_EQ(::raise(SIGUSR1), 0);
  EXPECT_TRUE(runtime.RunUntil([&] { return received == SIGUSR1; }, kLong));
}

TEST(RuntimeTest, SignalsKeepTheirOrder) {
  Runtime runtime;
  const std::vector sent{SIGWINCH, SIGUSR2, SIGUSR1};
  std::vector<int> received;
  runtime.OnSignals(sent, [&](int signal) { received.push_back(signal); });
  for (const int signal : sent) ASSERT_EQ(::raise(signal), 0);
  ASSERT_TRUE(runtime.RunUntil([&] { return received.size() == sent.size(); }, kLong));
  EXPECT_EQ(received, sent);
}

// A shell may bring timers and sockets of Boost.Asio; what is the loop's own goes on beside them.
TEST(RuntimeTest, RunsAsioObjectsOfOthers) {
  Runtime runtime;
  CountingTurns turns(runtime);
  boost::asio::steady_timer timer(runtime.io(), milliseconds(5));
  bool has_fired = false;
  timer.async_wait([&](const boost::system::error_code& error) { has_fired = !error; });
  EXPECT_TRUE(runtime.RunUntil([&] { return has_fired; }, kLong));
  EXPECT_LE(turns.turns, 6);  // it slept in between

  const auto [mine, theirs] = ConnectedUnixSockets();
  boost::asio::local::stream_protocol::socket socket(runtime.io(),
                                                     boost::asio::local::stream_protocol(), mine);
  char byte = 0;
  socket.async_read_some(boost::asio::buffer(&byte, 1), [](const auto&, std::size_t) {});
  Ends ends(runtime, ConnectedTcpSockets());
  ends.at_b.when_frame = [fd = theirs](Connection&, const Frame&) { SendBytes(fd, "x"); };
  ends.a->Send(FrameType::kClientRequest, 0, Bytes("go"));
  EXPECT_TRUE(runtime.RunUntil([&] { return byte == 'x'; }, kLong));
  ::close(theirs);

  std::thread poster([&] { boost::asio::post(runtime.io(), [&] { has_fired = false; }); });
  EXPECT_TRUE(runtime.RunUntil([&] { return !has_fired; }, kLong));
  poster.join();
}

TEST(RuntimeTest, ASleepingLoopHearsOfTheFirstAsioObject) {
  Runtime runtime;
  std::atomic<bool> is_running = false;
  runtime.Post([&] {
    is_running = true;
    is_running.notify_all();
  });
  bool has_run = false;
  std::thread poster([&] {
    is_running.wait(false);
    boost::asio::post(runtime.io(), [&] { has_run = true; });
  });
  EXPECT_TRUE(runtime.RunUntil([&] { return has_run; }, kLong));
  poster.join();
}

TEST(InboxTest, APostFromAHandlerOfTheLoopNeedsNoWakeUp) {
  boost::asio::io_context io;
  Inbox inbox(io);
  boost::asio::post(io, [&] { inbox.Post([] {}); });
  inbox.GoToSleep();
  io.run_one();
  EXPECT_FALSE(inbox.IsEmpty());
  EXPECT_EQ(io.poll(), 0);
}

TEST(InboxTest, WakesALoopOfAsio) {
  boost::asio::io_context io;
  Inbox inbox(io);
  int ran = 0;
  std::thread poster([&] {
    for (int i = 0; i < 3; ++i) inbox.Post([&] { ++ran; });
  });
  while (ran < 3) {
    inbox.GoToSleep();
    if (inbox.IsEmpty()) io.run_one_for(kLong);
    inbox.Awake();
    inbox.Run(1);
  }
  poster.join();
}

// More in a turn means fewer writes to the disk.
TEST(RuntimeTest, ATurnThatServesSeveralSocketsTakesWhatComesMeanwhile) {
  Runtime runtime;
  CountingTurns counter(runtime);
  const auto [a_near, a_far] = ConnectedUnixSockets();
  const auto [b_near, b_far] = ConnectedUnixSockets();
  const auto [c_near, c_far] = ConnectedUnixSockets();
  int turn_of_a = 0;
  int turn_of_c = 0;
  std::array<detail::Descriptor, 3> watched;
  watched[0].WatchOrThrow(runtime.descriptors(), a_near, [&, to_c = c_far](detail::Ready) {
    turn_of_a = counter.turns + 1;
    SendBytes(to_c, "c");
  });
  watched[1].WatchOrThrow(runtime.descriptors(), b_near, [](detail::Ready) {});
  watched[2].WatchOrThrow(runtime.descriptors(), c_near,
                          [&](detail::Ready) { turn_of_c = counter.turns + 1; });
  for (detail::Descriptor& each : watched) each.Await(detail::Ready::kToRead);
  SendBytes(a_far, "a");
  SendBytes(b_far, "b");
  EXPECT_TRUE(runtime.RunUntil([&] { return turn_of_c > 0; }, kLong));
  EXPECT_EQ(turn_of_c, turn_of_a);
  for (detail::Descriptor& each : watched) each.Forget();
  for (const int fd : {a_near, a_far, b_near, b_far, c_near, c_far}) ::close(fd);
}

TEST(RuntimeTest, DropsWhatIsPendingWhenDestroyed) {
  auto owned = std::make_shared<int>(7);
  const std::weak_ptr<int> watched = owned;
  {
    Runtime runtime;
    runtime.Post([kept = std::move(owned)] { FAIL(); });
  }
  EXPECT_TRUE(watched.expired());
}

TEST(HostedRuntimeTest, DoesNothingUntilItIsStarted) {
  boost::asio::io_context io;
  Runtime runtime(io);
  bool has_run = false;
  runtime.Post([&] { has_run = true; });
  io.poll();
  EXPECT_FALSE(has_run);
  runtime.Start();
  io.poll();
  EXPECT_TRUE(has_run);
}

TEST(HostedRuntimeTest, TheProgramsHandlersMaySendAndSetTimers) {
  boost::asio::io_context io;
  Runtime runtime(io);
  Ends ends(runtime, ConnectedTcpSockets());
  runtime.Start();
  io.poll();
  boost::asio::post(io, [&] { ends.a->Send(FrameType::kClientRequest, 0, Bytes("go")); });
  while (ends.at_b.frames.empty()) ASSERT_EQ(io.run_one_for(kLong), 1U);
  io.poll();
  Timer timer(runtime);
  bool has_fired = false;
  boost::asio::post(io, [&] { timer.SetAfter(milliseconds(2), [&] { has_fired = true; }); });
  while (!has_fired) ASSERT_EQ(io.run_one_for(kLong), 1U);
}

TEST(HostedRuntimeTest, TurnsKeepToTheStrandWhileManyThreadsRun) {
  boost::asio::io_context io;
  const auto strand = boost::asio::make_strand(io);
  std::optional<Runtime> runtime(std::in_place, io);
  std::optional<Ends> ends(std::in_place, *runtime, ConnectedTcpSockets());
  int frames = 0;
  ends->at_a.when_frame = ends->at_b.when_frame = [&](Connection& at, const Frame&) {
    EXPECT_TRUE(strand.running_in_this_thread());
    if (++frames == 1000) return runtime->Stop();
    at.Send(FrameType::kClientRequest, 0, Bytes("again"));
  };
  ends->a->Send(FrameType::kClientRequest, 0, Bytes("go"));
  runtime->StartOn(strand, [&](const std::exception_ptr& /*thrown*/) {
    ends.reset();
    runtime.reset();
  });
  std::vector<std::thread> threads(4);
  for (std::thread& thread : threads) thread = std::thread([&] { io.run(); });
  for (std::thread& thread : threads) thread.join();  // it has left no work
  EXPECT_EQ(frames, 1000);
}

TEST(HostedRuntimeTest, APreferredSocketDoesNotWaitBehindACrowd) {
  boost::asio::io_context io;
  Runtime runtime(io);
  std::array<detail::Descriptor, 200> sockets;
  std::vector<int> fds;
  std::vector<const detail::Descriptor*> served;
  for (detail::Descriptor& socket : sockets) {
    const auto [near, far] = ConnectedUnixSockets();
    fds.insert(fds.end(), {near, far});
    socket.WatchOrThrow(runtime.descriptors(), near,
                        [&](detail::Ready) { served.push_back(&socket); });
    socket.Await(detail::Ready::kToRead);
  }
  sockets.back().Prefer();
  runtime.Start();
  io.poll();
  for (std::size_t far = 1; far < fds.size(); far += 2) SendBytes(fds[far], "x");
  io.poll();
  ASSERT_EQ(served.size(), sockets.size());
  EXPECT_NE(served.back(), &sockets.back());
  for (detail::Descriptor& socket : sockets) socket.Forget();
  for (const int fd : fds) ::close(fd);
}

TEST(HostedRuntimeTest, AnExceptionStopsItAndComesOutOfRun) {
  boost::asio::io_context io;
  Runtime runtime(io);
  runtime.Start();
  runtime.Post([] { throw std::runtime_error("no"); });
  runtime.Post([] { FAIL(); });
  EXPECT_THROW(io.run(), std::runtime_error);
  io.poll();
}

TEST(HostedRuntimeTest, FinishRunsAllThatWasPostedWithoutTheContext) {
  boost::asio::io_context io;
  Runtime runtime(io, {.turn_events_max = 2});
  int ran = 0;
  int ran_at_stop = 0;
  runtime.Start([&](const std::exception_ptr& /*thrown*/) { ran_at_stop = ran; });
  for (int i = 0; i < 5; ++i) runtime.Post([&] { ++ran; });
  io.poll_one();
  for (int i = 0; i < 5; ++i) runtime.Post([&] { ++ran; });
  runtime.Finish();
  EXPECT_EQ(ran_at_stop, 10);
}

TEST(HostedRuntimeTest, HandlersThatOutliveItDoNothing) {
  boost::asio::io_context io;
  {
    Runtime runtime(io);
    Ends ends(runtime, ConnectedTcpSockets());
    runtime.OnSignals({SIGUSR1}, [](int /*signal*/) { FAIL(); });
    runtime.Start();
    io.poll();
    ASSERT_EQ(::raise(SIGUSR1), 0);
    runtime.Post([] { FAIL(); });
  }
  EXPECT_GT(io.run(), 0U);
}

}  // namespace
}  // namespace paxos::net::runtime_test
