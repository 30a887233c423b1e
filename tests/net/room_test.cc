#include "net/trunk/room.h"

#include <gtest/gtest.h>

namespace paxos::net::room_test {
namespace {

using paxos::detail::ChannelId;
using paxos::detail::Multiplexer;
using Channels = std::vector<ChannelId>;

constexpr std::size_t kLarge = 100'000;
constexpr std::size_t kSmall = 100;

// Channel 1 has written a large message.
class RoomTest : public testing::Test {
 protected:
  RoomTest() {
    for (int i = 0; i < 4; ++i) channels_.Open(ClusterId{7});
    Write(1, kLarge);
  }
  void Write(ChannelId id, std::size_t bytes) {
    channels_.Write(id, std::string(bytes, 'x'));
    room_.OnWritten(id, bytes, false);
  }
  std::size_t SendAll() {
    std::string wire;
    while (channels_.has_output()) channels_.TakeFrame(&wire);
    return wire.size();
  }

  Multiplexer channels_{Multiplexer::Side::kDialer};
  detail::Room room_{channels_};
};

TEST_F(RoomTest, LargeMessagesGoInTheOrderOfTheirAsking) {
  for (const ChannelId id : Channels{3, 2, 3}) EXPECT_FALSE(room_.Ask(id, kLarge));
  EXPECT_EQ(room_.Grant(), Channels{});
  SendAll();
  EXPECT_FALSE(room_.Ask(4, kLarge));
  for (const ChannelId id : Channels{3, 2, 4}) {
    EXPECT_EQ(room_.Grant(), Channels{id});
    EXPECT_TRUE(room_.Ask(id, kLarge));
    Write(id, kLarge);
    SendAll();
  }
  EXPECT_FALSE(room_.has_line());
}

TEST_F(RoomTest, ALittleMessagePassesTheLineUnlessItsChannelHasMuch) {
  EXPECT_FALSE(room_.Ask(2, kLarge));
  EXPECT_TRUE(room_.Ask(3, kSmall));
  EXPECT_FALSE(room_.Ask(1, kSmall));
}

TEST_F(RoomTest, ItGrowsWithWhatTheTrunkSendsAndShrinksAgain) {
  room_.OnSent(2 * SendAll());
  Write(1, kLarge);
  EXPECT_TRUE(room_.Ask(2, kLarge));
  for (int tick = 0; tick < 2; ++tick) room_.OnTick();
  EXPECT_FALSE(room_.Ask(2, kLarge));
}

TEST_F(RoomTest, AGrantThatIsNotUsedHoldsUpTheNextOnlyUntilATick) {
  for (const ChannelId id : Channels{2, 3, 4}) EXPECT_FALSE(room_.Ask(id, kLarge));
  SendAll();
  EXPECT_EQ(room_.Grant(), Channels{2});
  room_.OnTick();
  EXPECT_EQ(room_.Grant(), Channels{3});
  room_.OnClosed(3);
  EXPECT_EQ(room_.Grant(), Channels{4});
  EXPECT_TRUE(room_.Ask(2, kLarge));
}

TEST_F(RoomTest, ALineMovesOnATrunkThatStaysFull) {
  Write(1, 9 * kLarge);
  for (const ChannelId id : Channels{2, 3, 4}) EXPECT_FALSE(room_.Ask(id, kLarge));
  room_.OnSent(3 * kLarge);
  EXPECT_EQ(room_.Grant(), Channels{});
  room_.OnSent(kLarge);
  EXPECT_EQ(room_.Grant(), Channels{2});
  Write(2, 0);
  EXPECT_EQ(room_.Grant(), Channels{3});
  Write(3, kLarge);
  EXPECT_EQ(room_.Grant(), Channels{});
}

TEST_F(RoomTest, OnAFullTrunkAGrantCountsWithAllThatWasWrittenForIt) {
  Write(1, 9 * kLarge);
  for (const ChannelId id : Channels{2, 3}) EXPECT_FALSE(room_.Ask(id, kLarge));
  room_.OnSent(4 * kLarge);
  EXPECT_EQ(room_.Grant(), Channels{2});
  Write(2, 3 * kLarge);
  room_.OnSent(11 * kLarge);
  for (int tick = 0; tick < 2; ++tick) room_.OnTick();
  EXPECT_EQ(room_.Grant(), Channels{});
  room_.OnSent(kLarge);
  EXPECT_EQ(room_.Grant(), Channels{3});
}

TEST_F(RoomTest, AReaderThatHangsStopsOnlyItsOwnChannel) {
  Write(1, channels_.limits().window_bytes);
  SendAll();
  EXPECT_EQ(channels_.backlog().blocked, kLarge);
  EXPECT_FALSE(room_.Ask(1, kSmall));
  EXPECT_TRUE(room_.Ask(2, kLarge));
  channels_.Close(1);
  EXPECT_EQ(channels_.backlog().blocked, 0U);
}

}  // namespace
}  // namespace paxos::net::room_test
