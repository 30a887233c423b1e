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

TEST(SystemCallsTest, AMessageCostsOneWaitAndNoRegistration) {
  Runtime runtime;
  Ends ends(runtime, ConnectedTcpSockets());
  ends.at_b.when_frame = [](Connection& b, const Frame&) { b.Send(kType, 0, Bytes("pong")); };
  ends.at_a.when_frame = [](Connection& a, const Frame&) { a.Send(kType, 0, Bytes("ping")); };
  ends.a->Send(kType, 0, Bytes("ping"));
  ASSERT_TRUE(runtime.RunUntil([&] { return ends.at_a.frames.size() == 10; }, kLong));
  const int registrations = g_registrations;
  const int waits = g_waits;
  ASSERT_TRUE(runtime.RunUntil([&] { return ends.at_a.frames.size() == 110; }, kLong));
  EXPECT_EQ(g_registrations, registrations);
  EXPECT_LE(g_waits - waits, 200);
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
