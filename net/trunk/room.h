// One bound on what all channels of a trunk have waiting: about what the trunk has sent in its last
// two ticks. A group asks for room before it builds an Accept, or an answer to a fetch. Nothing
// else asks, so a heartbeat or a vote waits behind little, however many groups are busy.
//
// Whoever finds no room stands in line, and gets a *grant* when it is first and there is room.
// There is one line for little messages and one for large ones, which thus do not hold the little
// up.
//
// Accepts for members beyond a quorum do not ask, and may keep a trunk full for good. So a line
// also gets a quarter of what the trunk sends, room or not.
#pragma once

#include <array>
#include <cstddef>
#include <deque>
#include <map>
#include <vector>

#include "paxos/codec/multiplexer.h"

namespace paxos::net::detail {

class Room {
 public:
  using ChannelId = paxos::detail::ChannelId;

  // `channels` must outlive it.
  explicit Room(const paxos::detail::Multiplexer& channels) : channels_(channels) {}

  // False: the channel waits for a grant, or for credit from its reader.
  bool Ask(ChannelId id, std::size_t bytes);
  // After anything that may have made room. Returns the channels that have got a grant.
  std::vector<ChannelId> Grant();
  [[nodiscard]] bool HasGrant(ChannelId id) const;
  // The channel has written what it had, so its grants no longer take room. It may keep them.
  void OnWritten(ChannelId id, std::size_t bytes, bool keeps_grants);
  void OnClosed(ChannelId id);

  void OnSent(std::size_t bytes);
  // A group that hangs with a grant takes room only until then.
  void OnTick();

  [[nodiscard]] bool IsLittle(ChannelId id, std::size_t bytes) const {
    return channels_.unsent(id) + bytes <= channels_.limits().turn_bytes;
  }
  [[nodiscard]] bool has_line() const {
    return !lines_[kLittle].waiting.empty() || !lines_[kMuch].waiting.empty();
  }

 private:
  enum Size : std::uint8_t { kLittle, kMuch };
  struct Line {
    std::deque<ChannelId> order{};  // also channels that have closed
    // Each with the bytes that it takes.
    std::map<ChannelId, std::size_t> waiting{};
    std::map<ChannelId, std::size_t> granted{};
    std::size_t granted_bytes = 0;
    std::size_t due_after = 0;  // so many more bytes are sent, the first needs no room
  };

  [[nodiscard]] bool HasRoom(Size size) const;

  const paxos::detail::Multiplexer& channels_;
  std::array<Line, 2> lines_;
  std::size_t sent_ = 0;  // since the last tick
  std::size_t sent_before_ = 0;
};

}  // namespace paxos::net::detail
