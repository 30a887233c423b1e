#include "net/wire/frame_batch.h"

#include <gtest/gtest.h>

#include <vector>

#include "tests/net/loopback.h"

namespace paxos::net::frame_batch_test {
namespace {

using std::string_literals::operator""s;

constexpr FrameType kRequest = FrameType::kClientRequest;

struct Collected final : FrameSink {
  bool TakeFrame(const Frame& frame) override {
    frames.push_back({frame.type, frame.group, std::string(frame.payload)});
    return true;
  }
  std::vector<ReceivedFrame> frames;
};

std::vector<ReceivedFrame> FramesFor(const std::vector<std::string>& requests) {
  std::string items;
  std::string stream;
  for (const std::string& each : requests) paxos::detail::AppendToBatch(Bytes(each), &items);
  detail::AppendBatchFrames(kRequest, 7, items, &stream);
  Collected read;
  EXPECT_TRUE(FrameInput(FrameLimits{}.SetCap(FrameType::kBatch, paxos::detail::kBatchBytesMax))
                  .Feed(stream, read)
                  .ok());
  return read.frames;
}

TEST(FrameBatchTest, ABatchOfOneIsTheFrameOfEarlierReleases) {
  EXPECT_EQ(FramesFor({"a"}), (std::vector<ReceivedFrame>{{kRequest, 7, "a"}}));
}

TEST(FrameBatchTest, NoBatchIsLongerThanAReaderTakes) {
  EXPECT_EQ(FramesFor(std::vector(5000, ""s)).size(), 2U);
  for (std::size_t less = 0; less < 20; ++less)
    EXPECT_EQ(FramesFor({"", std::string(paxos::detail::kBatchBytesMax - less, 'x')}).size(),
              less < 12 ? 2U : 1U);
}

TEST(FrameBatchTest, NothingOfADamagedBatchIsServed) {
  const std::string good = FramesFor({"ab", "cde"}).at(0).payload;
  const auto with = [&](std::size_t at, char byte) {
    return std::string(good).replace(at, 1, 1, byte);
  };
  const auto limits = FrameLimits{}.SetCap(kRequest, 3);
  Collected read;
  for (const std::string& bad : {""s, good.substr(0, 15), good + '\0', with(0, 2), with(0, 9),
                                 with(1, 1), with(1, 3), with(8, 4), with(11, '\xff'), with(39, 1)})
    EXPECT_EQ(detail::ReadBatchFrame({FrameType::kBatch, 7, bad}, limits, read).code(),
              ErrorCode::kDamaged)
        << ToText(bad);
  EXPECT_TRUE(detail::ReadBatchFrame({FrameType::kBatch, 7, good}, limits, read).ok());
  EXPECT_EQ(read.frames, (std::vector<ReceivedFrame>{{kRequest, 7, "ab"}, {kRequest, 7, "cde"}}));
}

class BatchingConnectionTest : public testing::Test {
 protected:
  BatchingConnectionTest() { ends_.a->SendBatches(); }
  bool Receives(std::size_t frames) {
    return runtime_.RunUntil([&] { return ends_.at_b.frames.size() >= frames; }, kLong);
  }

  Runtime runtime_;
  Ends ends_{runtime_, ConnectedTcpSockets()};
};

TEST_F(BatchingConnectionTest, KeepsOrderTypesAndGroupsUpToItsLastWords) {
  const std::vector<ReceivedFrame> frames{
      {kRequest, 1, "a"}, {kRequest, 1, "b"}, {FrameType::kBackupRequest, 1, "c"},
      {kRequest, 1, "d"}, {kRequest, 2, "e"}, {kRequest, 2, std::string(100'000, 'f')},
      {kRequest, 2, "g"}, {kRequest, 2, "h"}};
  for (const auto& [type, group, payload] : frames)
    EXPECT_TRUE(ends_.a->Send(type, group, Bytes(payload)));
  EXPECT_FALSE(ends_.a->Send(kRequest, 2, Bytes(std::string(kFramePayloadBytesMax + 1, 'x'))));
  ends_.a->CloseAfterFlush({ErrorCode::kUnavailable, "done"});
  ASSERT_TRUE(Receives(frames.size()));
  EXPECT_TRUE(ends_.at_b.frames == frames);
}

TEST_F(BatchingConnectionTest, AServerSendsBatchesOnlyAfterItHasGotOne) {
  const auto header_of_a_response = [&] {
    ends_.b->Send(FrameType::kClientResponse, 0, Bytes(""));
    return ends_.b->queued_bytes();
  };
  ends_.a->Send(kRequest, 0, Bytes("alone"));
  ASSERT_TRUE(Receives(1));
  EXPECT_EQ(header_of_a_response(), kFrameHeaderBytes);
  for (const char* each : {"a", "b"}) ends_.a->Send(kRequest, 0, Bytes(each));
  ASSERT_TRUE(Receives(3));
  EXPECT_EQ(header_of_a_response(), paxos::detail::kItemHeaderBytes);
}

TEST_F(BatchingConnectionTest, AHandlerMayDestroyItInsideABatch) {
  ends_.at_b.when_frame = [&](Connection& /*b*/, const Frame& /*frame*/) { ends_.b.reset(); };
  for (const char* each : {"a", "b"}) ends_.a->Send(kRequest, 0, Bytes(each));
  ASSERT_TRUE(Receives(1));
  EXPECT_EQ(ends_.at_b.frames.size(), 1U);
}

TEST_F(BatchingConnectionTest, AnUnsentBatchCountsTowardsAFullQueue) {
  const Ends small(runtime_, ConnectedTcpSockets(), {.write_bytes_max = 100});
  small.a->SendBatches();
  EXPECT_TRUE(small.a->Send(kRequest, 0, Bytes(std::string(100, 'x'))));
  EXPECT_FALSE(small.a->Send(kRequest, 0, Bytes("more")));
  EXPECT_FALSE(small.a->is_open());
}

}  // namespace
}  // namespace paxos::net::frame_batch_test
