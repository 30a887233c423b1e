#include "paxos/codec/multiplexer.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "paxos/codec/archive.h"

namespace paxos::detail::multiplexer_test {

constexpr TrunkLimits kLimits{.window_bytes = 1000, .turn_bytes = 20, .channels_max = 4};

struct Forged {
  ChannelId channel = 1;
  std::uint64_t opens = 0;
  std::uint64_t credit = 0;
  std::uint8_t end = 0;
  std::string bytes{};
};
PAXOS_SERIALIZE(Forged, channel, opens, credit, end, bytes);

class MultiplexerTest : public testing::Test {
 protected:
  ChannelId OpenWith(const std::string& bytes) {
    const ChannelId id = dialer_.Open(ClusterId{7}).value();
    dialer_.Write(id, bytes);
    return id;
  }
  void PassFrame(Multiplexer& from, Multiplexer& to) {
    std::string frame;
    from.TakeFrame(&frame);
    EXPECT_LE(frame.size(), kLimits.frame_bytes_max());
    EXPECT_TRUE(to.OnFrame(frame, &news_).ok());
  }
  void PassAll() {
    for (int frames = 0; dialer_.has_output() || listener_.has_output(); ++frames) {
      ASSERT_LT(frames, 1000);
      PassFrame(dialer_, listener_);
      PassFrame(listener_, dialer_);
    }
  }
  bool Takes(const Forged& record) { return listener_.OnFrame(Encode(record), &news_).ok(); }

  Multiplexer dialer_{Multiplexer::Side::kDialer, kLimits};
  Multiplexer listener_{Multiplexer::Side::kListener, kLimits};
  std::vector<Multiplexer::News> news_;
};

TEST_F(MultiplexerTest, BytesArriveBeforeTheEnd) {
  const ChannelId id = OpenWith("more bytes than fit into a single turn");
  dialer_.Close(id, ChannelEnd::kOverloaded);
  PassAll();
  EXPECT_EQ(news_.at(0).opened_for, ClusterId{7});
  const Multiplexer::Input input = listener_.Read(id);
  EXPECT_EQ(input.bytes, "more bytes than fit into a single turn");
  EXPECT_EQ(input.end, ChannelEnd::kOverloaded);
}

TEST_F(MultiplexerTest, AWriterGetsAWindowAheadOfItsReader) {
  const ChannelId id = OpenWith(std::string(2500, 'x'));
  PassAll();
  EXPECT_EQ(dialer_.unsent(id), 1500U);
  EXPECT_EQ(listener_.Read(id).bytes.size(), 1000U);
  PassAll();
  EXPECT_EQ(dialer_.unsent(id), 500U);
}

TEST_F(MultiplexerTest, AShortMessageOvertakesBulk) {
  for (int i = 0; i < 3; ++i) OpenWith(std::string(1000, 'x'));
  PassFrame(dialer_, listener_);
  news_.clear();
  const ChannelId id = OpenWith("beat");
  PassFrame(dialer_, listener_);
  EXPECT_EQ(news_.at(0).channel, id);
}

TEST_F(MultiplexerTest, BulkChannelsGetEqualSharesBesideAReaderThatHangs) {
  OpenWith(std::string(100'000, 'x'));
  std::map<ChannelId, std::size_t> received;
  for (int i = 0; i < 3; ++i) received[OpenWith(std::string(100'000, 'x'))] = 0;
  for (int frames = 0; frames < 300; ++frames) {
    PassFrame(dialer_, listener_);
    for (auto& [id, bytes] : received) bytes += listener_.Read(id).bytes.size();
    PassFrame(listener_, dialer_);
  }
  EXPECT_GT(received.begin()->second, kLimits.window_bytes);
  for (const auto& [id, bytes] : received)
    EXPECT_LE(bytes, received.rbegin()->second + kLimits.turn_bytes);
  for (const auto& [id, bytes] : received)
    EXPECT_GE(bytes + kLimits.turn_bytes, received.rbegin()->second);
}

TEST_F(MultiplexerTest, ACloseDoesNotWaitForCredit) {
  dialer_.Close(OpenWith(std::string(2500, 'x')));
  PassAll();
  EXPECT_EQ(dialer_.channels(), 0U);
}

TEST_F(MultiplexerTest, BothSidesMayCloseAtOnce) {
  const ChannelId id = OpenWith("hello");
  PassAll();
  dialer_.Close(id);
  listener_.Close(id);
  PassAll();
  EXPECT_EQ(dialer_.channels() + listener_.channels(), 0U);
}

TEST_F(MultiplexerTest, AChannelThatIsClosedUnusedIsNeverAnnounced) {
  dialer_.Close(OpenWith(""));
  PassAll();
  EXPECT_TRUE(news_.empty());
}

TEST_F(MultiplexerTest, BothSidesBoundTheirChannels) {
  for (int i = 0; i < 4; ++i) OpenWith("");
  EXPECT_FALSE(dialer_.Open(ClusterId{7}));
  for (ChannelId id = 1; id <= 9; ++id) EXPECT_EQ(Takes({.channel = id, .opens = 7}), id < 9);
}

TEST_F(MultiplexerTest, RefusesAChannelThatIsOpenedTwiceOrByTheListener) {
  EXPECT_TRUE(Takes({.opens = 7}));
  EXPECT_FALSE(Takes({.opens = 7}));
  EXPECT_FALSE(dialer_.OnFrame(Encode(Forged{.opens = 7}), &news_).ok());
}

TEST_F(MultiplexerTest, RefusesBytesAndCreditBeyondTheWindow) {
  EXPECT_TRUE(Takes({.opens = 7, .bytes = std::string(1000, 'x')}));
  EXPECT_FALSE(Takes({.bytes = "x"}));
  EXPECT_FALSE(Takes({.credit = 1}));
  EXPECT_FALSE(Takes({.credit = ~std::uint64_t{0}}));
}

TEST_F(MultiplexerTest, RefusesARecordThatIsCutShortOrHasAnUnknownEnd) {
  const std::string frame = Encode(Forged{.opens = 7, .bytes = "hello"});
  for (std::size_t size = 1; size < frame.size(); ++size)
    EXPECT_EQ(listener_.OnFrame(frame.substr(0, size), &news_).code(), ErrorCode::kDamaged);
  EXPECT_FALSE(Takes({.opens = 7, .end = 99}));
  EXPECT_EQ(listener_.channels(), 0U);
}

TEST_F(MultiplexerTest, BulkGoesOnWhileShortMessagesFillEachFrame) {
  dialer_ = Multiplexer(Multiplexer::Side::kDialer, {kLimits.window_bytes, kLimits.turn_bytes});
  const ChannelId bulk = OpenWith(std::string(1000, 'x'));
  PassFrame(dialer_, listener_);
  const std::size_t before = dialer_.unsent(bulk);
  for (int i = 0; i < 6; ++i) OpenWith(std::string(kLimits.turn_bytes, 'y'));
  PassFrame(dialer_, listener_);
  EXPECT_LT(dialer_.unsent(bulk), before);
}

TEST_F(MultiplexerTest, CreditThatComesWithBytesWakesTheWriter) {
  const ChannelId id = OpenWith(std::string(1500, 'x'));
  PassAll();
  listener_.Read(id);
  listener_.Write(id, "answer");
  PassAll();
  EXPECT_EQ(dialer_.unsent(id), 0U);
}

}  // namespace paxos::detail::multiplexer_test
