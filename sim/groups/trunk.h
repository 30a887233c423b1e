// A simulated trunk: two real Multiplexers, their pings, and a wire of limited bandwidth in each
// direction. As with TCP, a cut holds frames back and loses none.
//
// It judges each channel: bytes arrive whole, in order and before the end, and no more than a
// window of them is under way or unread.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "paxos/codec/multiplexer.h"
#include "sim/world/event_queue.h"
#include "sim/world/pinger.h"

namespace paxos::sim::detail {

using paxos::detail::ChannelEnd;
using paxos::detail::ChannelId;
using paxos::detail::Multiplexer;

struct WireOptions {
  paxos::detail::TrunkLimits limits{};
  Duration latency{};
  Duration byte_time{};
};

class TrunkEnd;

// One side of a channel. It may be used until it is closed, also after its trunk has broken.
struct TrunkChannel {
  TrunkEnd* end = nullptr;
  ChannelId id = 0;
};

// A machine, as its trunks see it.
struct TrunkSite {
  NodeId id{};
  bool is_frozen = false;
  std::set<NodeId> unheard{};  // the wires from these machines are cut
  std::map<ClusterId, std::function<void(NodeId from, TrunkChannel)>> listeners{};
};

class TrunkEnd {
 public:
  TrunkEnd(EventQueue& queue, const WireOptions& options, Multiplexer::Side side, TrunkSite& site)
      : queue_(queue), options_(options), site_(site), multiplexer_(side, options.limits) {}

  // Neither end may move afterwards.
  void Connect(TrunkEnd& other, Duration first_tick);
  // Ends all channels on this side. The other end is not told.
  void Break();

  // ---- as Multiplexer's
  std::optional<TrunkChannel> Open(ClusterId cluster);
  void Write(ChannelId id, std::string_view bytes);
  Multiplexer::Input Read(ChannelId id);
  void Close(ChannelId id, ChannelEnd why = ChannelEnd::kClosed);
  [[nodiscard]] std::size_t unsent(ChannelId id) const { return multiplexer_.unsent(id); }
  [[nodiscard]] std::size_t channels() const { return multiplexer_.channels(); }

  // `wake` is called when the channel has news or the pings change. It must not call back.
  void Watch(ChannelId id, std::function<void()> wake) { owners_[id] = std::move(wake); }
  [[nodiscard]] PingEar::Pings pings() const { return ear_.pings(); }
  [[nodiscard]] bool is_broken() const { return is_broken_; }
  [[nodiscard]] const TrunkSite& site() const { return site_; }
  [[nodiscard]] TrunkEnd& other() const { return *other_; }

 private:
  // What this side has done with a channel.
  struct Written {
    [[nodiscard]] std::string_view unread() const { return std::string_view(bytes).substr(read); }

    std::string bytes{};
    std::size_t read = 0;      // by the other side
    std::size_t lost_max = 0;  // at the close, for lack of credit
    ChannelEnd end = ChannelEnd::kNone;
  };

  void Tick();
  void SendSoon();
  void Send();
  void JudgeWindows();
  void Receive();
  void OnNews(const Multiplexer::News& news);
  void WakeAll();

  EventQueue& queue_;
  WireOptions options_;
  TrunkSite& site_;
  Multiplexer multiplexer_;
  TrunkEnd* other_ = nullptr;
  PingEar ear_;
  std::map<ChannelId, std::function<void()>> owners_;
  std::map<ChannelId, Written> written_;
  std::deque<std::string> arrived_;
  Time wire_free_{};
  bool sends_soon_ = false;
  bool has_sent_ = false;  // since the last tick
  bool is_broken_ = false;
};

}  // namespace paxos::sim::detail
