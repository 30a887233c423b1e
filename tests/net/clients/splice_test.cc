#include "net/clients/splice.h"

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

namespace paxos::net::detail::splice_test {
namespace {

using namespace std::chrono_literals;

// The test has the outer ends of two pairs of sockets, and the splice the inner ones.
class SpliceTest : public ::testing::Test {
 protected:
  SpliceTest() {
    std::array<AcceptedSocket, 2> inner;
    for (std::size_t i = 0; i < 2; ++i) {
      std::array<int, 2> pair{};
      EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair.data()), 0);
      outer.at(i) = pair[0];
      inner.at(i) = {.fd = pair[1], .on_closed = [this] { ++closed; }};
    }
    splice.emplace(runtime, std::move(inner), [this] { splice.reset(); });
  }
  ~SpliceTest() override { ::close(outer[1]); }

  void WriteMore(std::size_t until) {
    while (sent.size() < until) {
      const std::string more(4096, static_cast<char>(sent.size() / 4096));
      const ssize_t taken = ::write(outer[0], more.data(), more.size());
      if (taken <= 0) return;
      sent.append(more, 0, static_cast<std::size_t>(taken));
    }
  }
  // True at the end of the stream.
  bool ReadMore() {
    for (std::array<char, 4096> buffer{};;) {
      const ssize_t got = ::read(outer[1], buffer.data(), buffer.size());
      if (got <= 0) return got == 0;
      received.append(buffer.data(), static_cast<std::size_t>(got));
    }
  }
  template <class Step>
  bool RunUntil(Step step) {
    return runtime.RunUntil(
        [&] {
          runtime.Post([] {});  // the outer ends bring about no turn
          return step();
        },
        1min);
  }

  int closed = 0;
  Runtime runtime;
  std::array<int, 2> outer{};
  std::optional<Splice> splice;
  std::string sent;
  std::string received;
};

TEST_F(SpliceTest, ASlowReaderHoldsTheWriterBackAndLosesNothing) {
  constexpr std::size_t kAll = 8 << 20;
  int turns = 0;
  RunUntil([&] { return WriteMore(kAll), ++turns == 1000; });
  EXPECT_LT(sent.size(), kAll / 4);
  EXPECT_TRUE(RunUntil([&] { return WriteMore(kAll), ReadMore(), received.size() == kAll; }));
  EXPECT_TRUE(received == sent);
  ::close(outer[0]);
}

TEST_F(SpliceTest, TheLastBytesArriveAndBothPlacesAreFreed) {
  WriteMore(8192);
  ::close(outer[0]);
  EXPECT_TRUE(RunUntil([&] { return ReadMore(); }));
  EXPECT_TRUE(received == sent);
  ::shutdown(outer[1], SHUT_WR);
  EXPECT_TRUE(RunUntil([&] { return closed == 2 && !splice; }));
}

}  // namespace
}  // namespace paxos::net::detail::splice_test
