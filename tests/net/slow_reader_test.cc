// A reader that is slow is not one that hangs.
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <memory>
#include <string>

#include "tests/net/loopback.h"

namespace paxos::net::slow_reader_test {
namespace {

using std::chrono::milliseconds;

// One end is a connection that has more to say than the kernel takes, the other a plain socket that
// is read in small steps.
class SlowReaderTest : public testing::Test {
 protected:
  SlowReaderTest()
      : sockets_(ConnectedTcpSockets()),
        connection_(runtime_, sockets_.first, {.write_stall_max = kStallMax}),
        read_(runtime_) {
    connection_.SetHandler(recorder_);
    connection_.Admit(FrameLimits());
  }
  ~SlowReaderTest() override { ::close(sockets_.second); }

  void FillQueue() {
    while (connection_.queued_bytes() < kFull) {
      ASSERT_TRUE(connection_.Send(FrameType::kClientResponse, 0,
                                   Bytes(std::string(kFramePayloadBytesMax / 4, 'x'))));
    }
  }

  void ReadABit() {
    std::string bytes(kStepBytes, '\0');
    const ssize_t got = ::recv(sockets_.second, bytes.data(), bytes.size(), MSG_DONTWAIT);
    if (got > 0) received_ += static_cast<std::size_t>(got);
    read_.SetAfter(kStallMax / 20, [this] { ReadABit(); });
  }

  bool Run(const std::function<bool()>& done) { return runtime_.RunUntil(done, kLong); }

  static constexpr Duration kStallMax = std::chrono::seconds{1};
  static constexpr std::size_t kStepBytes = 32 * 1024;
  static constexpr std::size_t kFull = 7 * kFramePayloadBytesMax;

  Runtime runtime_;
  Recorder recorder_;
  std::pair<int, int> sockets_;
  Connection connection_;
  Timer read_;
  std::size_t received_ = 0;
};

// The kernel says that it takes more only when a good part of its buffer is free, which takes this
// reader longer than a reader may hang.
TEST_F(SlowReaderTest, IsNotCutOffWhileItReadsAndIsWhenItStops) {
  FillQueue();
  ReadABit();
  EXPECT_TRUE(Run([&] { return received_ >= 40 * kStepBytes || !recorder_.closed.empty(); }));
  EXPECT_TRUE(recorder_.closed.empty()) << recorder_.closed[0].ToString();
  read_.Cancel();
  EXPECT_TRUE(Run([&] { return !recorder_.closed.empty(); }));
  EXPECT_EQ(recorder_.closed[0].code(), ErrorCode::kTimeout);
}

// Two descriptors of one socket: both are told that there is something, and one finds nothing.
TEST(IdleReadTest, AWakeUpWithNothingToReadIsNotTheLast) {
  Runtime runtime;
  const auto [mine, theirs] = ConnectedTcpSockets();
  std::array<Recorder, 2> recorders;
  std::array<std::unique_ptr<Connection>, 2> ends;
  for (std::size_t i = 0; i < 2; ++i) {
    ends[i] =
        std::make_unique<Connection>(runtime, i == 0 ? mine : ::dup(mine), ConnectionOptions{});
    ends[i]->SetHandler(recorders[i]);
    ends[i]->Admit(FrameLimits());
  }
  std::string frame;
  AppendFrame(FrameType::kClientRequest, 0, Bytes("hello"), &frame);
  const auto received = [&](std::size_t i) { return !recorders[i].frames.empty(); };
  SendBytes(theirs, frame);
  ASSERT_TRUE(runtime.RunUntil([&] { return received(0) || received(1); }, kLong));
  const std::size_t late = received(0) ? 1 : 0;
  ends[1 - late].reset();
  SendBytes(theirs, frame);
  EXPECT_TRUE(runtime.RunUntil([&] { return received(late); }, kLong));
  ::close(theirs);
}

}  // namespace
}  // namespace paxos::net::slow_reader_test
