// One end of a trunk: many streams of bytes, the *channels*, on one stream of frames. It is pure:
// net/trunk/ gives it a socket, and the simulator a wire.
//
// A frame is a row of records, in the codec's encoding. An empty frame is a ping.
//
//   channel | cluster, or 0 | credit | end | bytes
//
// Only the dialer opens channels, with ascending numbers, by naming a cluster in a channel's first
// record. Either side ends one, and ignores the records that were on their way then. There is no
// channel 0: a record for it says that the sender has more to send than the wire takes.
//
// It promises:
//  - A channel's bytes arrive in order, and before its end.
//  - At most a window of them is on its way or unread. So a reader that hangs holds up no other.
//  - A channel that has little to say does not wait behind those with much, which take turns.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "paxos/base/hash_index.h"
#include "paxos/types.h"
#include "quorate/result.h"

namespace paxos::detail {

using ChannelId = std::uint64_t;
inline constexpr ChannelId kCrowdMark = 0;

enum class ChannelEnd : std::uint8_t {
  kNone,
  kClosed,
  kNoSuchGroup,
  kOverloaded,
  kDialDirectly,  // the group is there, but has a certificate of its own
  kDialAnew,      // certificates have changed or expired since the trunk's handshake
};
constexpr bool IsKnown(ChannelEnd end) { return end <= ChannelEnd::kDialAnew; }

// Both ends must have the same. Only tests change them.
struct TrunkLimits {
  std::size_t window_bytes = std::size_t{1} << 20;  // more than a leader has in flight
  std::size_t turn_bytes = std::size_t{16} << 10;
  std::size_t channels_max = 65536;

  [[nodiscard]] constexpr std::size_t frame_bytes_max() const { return 6 * turn_bytes + 128; }
};

class Multiplexer {
 public:
  enum class Side : std::uint8_t { kDialer, kListener };
  // A channel has got bytes, credit or its end. Or kCrowdMark has come.
  struct News {
    ChannelId channel = 0;
    ClusterId opened_for{};  // not 0: the channel is new, and has to be closed like any other
  };
  struct Input {
    std::string bytes{};
    ChannelEnd end = ChannelEnd::kNone;
  };
  // What waits for the wire.
  struct Backlog {
    std::size_t little = 0;   // of channels for which one turn is enough
    std::size_t much = 0;     // of the others
    std::size_t blocked = 0;  // beyond the channels' credit
  };

  // The dialer chooses the channels' numbers, so it must not know the `seed` of their hashes.
  explicit Multiplexer(Side side, const TrunkLimits& limits = {}, std::uint64_t seed = 0)
      : side_(side), limits_(limits), channels_(seed) {}

  // ---- for the owners of channels, until they call Close
  // For the dialer, with a cluster that is not 0. None: there are too many.
  std::optional<ChannelId> Open(ClusterId cluster);
  // The owner bounds what waits, by `unsent`.
  void Write(ChannelId id, std::string_view bytes);
  // Takes all that has come, for which the writer gets credit.
  Input Read(ChannelId id);
  // What was written still leaves, as far as there is credit.
  void Close(ChannelId id, ChannelEnd why = ChannelEnd::kClosed);
  [[nodiscard]] std::size_t unsent(ChannelId id) const { return At(id).unsent(); }
  // Some of that waits for its reader.
  [[nodiscard]] bool IsBlocked(ChannelId id) const { return At(id).share.blocked > 0; }

  // ---- for the wire
  [[nodiscard]] bool has_output() const { return !brief_.empty() || !bulky_.empty(); }
  // Appends the payload of the next frame. Call it only when the wire has room, since whatever
  // waits there is ahead of all channels.
  void TakeFrame(std::string* out);
  // Before TakeFrame, at most once.
  static void AppendCrowdMark(std::string* out);
  // Appends to `news`. kDamaged: the other side has broken the protocol, and the trunk must end.
  Status OnFrame(std::string_view payload, std::vector<News>* news);

  [[nodiscard]] std::size_t channels() const { return channels_.size(); }
  [[nodiscard]] const Backlog& backlog() const { return backlog_; }
  [[nodiscard]] const TrunkLimits& limits() const { return limits_; }

 private:
  struct Channel {
    [[nodiscard]] std::size_t unsent() const { return out.size() - sent; }

    ClusterId opens{};  // until the first record has left
    std::size_t credit = 0;
    std::string out{};
    std::size_t sent = 0;  // of `out`
    std::string in{};
    std::size_t owed = 0;  // bytes that were read, and not yet credited
    ChannelEnd our_end = ChannelEnd::kNone;
    ChannelEnd their_end = ChannelEnd::kNone;
    bool is_in_line = false;
    Backlog share{};  // of `backlog_`
  };
  struct Record;
  using Line = std::deque<ChannelId>;

  using Key = StrongId<struct ChannelTag>;

  [[nodiscard]] const Channel& At(ChannelId id) const;
  Channel& At(ChannelId id) { return const_cast<Channel&>(std::as_const(*this).At(id)); }
  [[nodiscard]] bool IsCreditDue(const Channel& channel) const;
  void LineUp(Line& line, ChannelId id, Channel& channel);
  void SetShare(Channel& channel, const Backlog& share);
  void TakeTurn(Line& line, std::string* out);
  Status OnRecord(const Record& record, std::vector<News>* news);

  Side side_;
  TrunkLimits limits_;
  HashIndex<Key, Channel> channels_;
  ChannelId last_opened_ = 0;
  Backlog backlog_;
  Line brief_;  // channels that had nothing to send a moment ago
  Line bulky_;  // channels for which a turn was not enough
};

}  // namespace paxos::detail
