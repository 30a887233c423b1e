// What a message costs in system calls. Two functions here take the place of the C library's in
// this program, and count.
#include <gtest/gtest.h>
#include <sys/epoll.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <cstdint>
#include <string>

#include "tests/net/loopback.h"

namespace {

std::atomic<int> g_registrations = 0;
std::atomic<int> g_waits = 0;
std::atomic<int> g_sleeps = 0;  // waits that may last

}  // namespace

extern "C" int epoll_ctl(int epoll, int operation, int fd, epoll_event* event) noexcept {
  ++g_registrations;
  return static_cast<int>(::syscall(SYS_epoll_ctl, epoll, operation, fd, event));
}

extern "C" int epoll_wait(int epoll, epoll_event* events, int events_max, int timeout_ms) {
  ++g_waits;
  g_sleeps += timeout_ms != 0 ? 1 : 0;
  constexpr std::size_t kMaskBytes = sizeof(std::uint64_t);
  return static_cast<int>(
      ::syscall(SYS_epoll_pwait, epoll, events, events_max, timeout_ms, nullptr, kMaskBytes));
}

namespace paxos::net::system_calls_test {
namespace {

constexpr FrameType kType = FrameType::kClientRequest;

// Asio registers before each wait, and a turn ends when it finds nothing more.
TEST(SystemCallsTest, AMessageCostsOneRegistrationOneSleepAndOneLook) {
  Runtime runtime;
  Ends ends(runtime, ConnectedTcpSockets());
  ends.at_b.when_frame = [](Connection& b, const Frame&) { b.Send(kType, 0, Bytes("pong")); };
  ends.at_a.when_frame = [](Connection& a, const Frame&) { a.Send(kType, 0, Bytes("ping")); };
  ends.a->Send(kType, 0, Bytes("ping"));
  ASSERT_TRUE(runtime.RunUntil([&] { return ends.at_a.frames.size() == 10; }, kLong));
  const int registrations = g_registrations;
  const int waits = g_waits;
  const int sleeps = g_sleeps;
  ASSERT_TRUE(runtime.RunUntil([&] { return ends.at_a.frames.size() == 110; }, kLong));
  EXPECT_LE(g_registrations - registrations, 200);
  EXPECT_LE(g_sleeps - sleeps, 200);
  EXPECT_LE(g_waits - waits, 400);
}

TEST(SystemCallsTest, ASocketThatOnceWasFullCostsNoMore) {
  Runtime runtime;
  Ends ends(runtime, ConnectedUnixSockets());
  for (int i = 0; i < 30; ++i) ends.a->Send(kType, 0, Bytes(std::string(60'000, 'x')));
  runtime.Flush();
  ASSERT_GT(ends.a->queued_bytes(), 0U);
  ASSERT_TRUE(runtime.RunUntil([&] { return ends.at_b.frames.size() == 30; }, kLong));
  const int waits = g_waits;
  for (std::size_t sent = 1; sent <= 100; ++sent) {
    ends.b->Send(kType, 0, Bytes("ping"));
    ASSERT_TRUE(runtime.RunUntil([&] { return ends.at_a.frames.size() == sent; }, kLong));
    bool has_run = false;
    runtime.Post([&] { has_run = true; });
    ASSERT_TRUE(runtime.RunUntil([&] { return has_run; }, kLong));
  }
  EXPECT_LE(g_waits - waits, 320);
}

TEST(SystemCallsTest, AReaderThatFindsMoreAtOnceDoesNotSleep) {
  Runtime runtime({.read_bytes_max = 4096});
  Ends ends(runtime, ConnectedTcpSockets());
  ends.a->Send(kType, 0, Bytes(std::string(60'000, 'x')));
  const int sleeps = g_sleeps;
  ASSERT_TRUE(runtime.RunUntil([&] { return !ends.at_b.frames.empty(); }, kLong));
  EXPECT_LE(g_sleeps - sleeps, 3);
}

}  // namespace
}  // namespace paxos::net::system_calls_test
