// Where the loops of many groups meet the loop that has a trunk's socket: a Multiplexer under a
// mutex. Nobody is called back or woken while the mutex is held.
//
//   Channel - ChannelHandle -.
//   Channel - ChannelHandle -+- Trunk - TrunkSocket - Connection
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "net/loop/bell.h"
#include "net/tls/certified.h"
#include "net/trunk/room.h"
#include "paxos/codec/multiplexer.h"
#include "paxos/election/pings.h"

namespace paxos::net::detail {

using paxos::detail::ChannelEnd;
using paxos::detail::ChannelId;
using paxos::detail::kCrowdMark;
using paxos::detail::Multiplexer;
using paxos::detail::Pings;

// A trunk's hello asks for this cluster, which no name gives. Whoever has no trunks refuses it.
inline constexpr ClusterId kTrunkCluster{0xffff'7472'756e'6b01};
// What an administrator asks for, to talk to the host itself and not to one of its groups.
inline constexpr ClusterId kHostCluster{0xffff'0068'6f73'7401};

// How a channel ends whose group has to be dialed without a trunk.
Status NoTrunkThere();

class Trunk {
 public:
  struct OtherSide {
    std::string remote{};
    bool is_encrypted = false;
    std::optional<Certified> certified{};
  };

  explicit Trunk(Multiplexer::Side side) : channels_(side, {}, DrawFromSystem()) {}

  // Also before there is a connection. Give the result to a ChannelHandle.
  std::optional<ChannelId> Open(ClusterId cluster);
  // Later channels need another trunk.
  void Retire() { is_retired_ = true; }
  // The other side is slow to answer, or does not. Later channels need another trunk meanwhile.
  void MarkUnanswered() { is_unanswered_ = true; }
  void MarkAnswered() { is_unanswered_ = false; }
  [[nodiscard]] bool takes_channels() const { return !is_retired_ && !is_unanswered_; }

  // ---- for the socket
  // Before there is a connection: whether its dial finds the other host starting.
  void SetHostStarting(bool is_starting) { is_host_starting_ = is_starting; }
  // `output` is rung when there is a frame to take.
  void OnConnected(OtherSide other, std::shared_ptr<Bell> output);
  // Appends the channels that the other side has opened, and its kCrowdMark.
  Status OnFrame(std::string_view payload, std::vector<Multiplexer::News>* opened);
  [[nodiscard]] bool has_output() const;
  // Returns whether the trunk is crowded, which the frame tells the other side: the socket has been
  // full, large messages wait, or channels stand in line.
  bool TakeFrame(std::string* out, bool was_full);
  void OnTick();
  void OnPings(Pings pings);
  // Each channel ends with `why`, after the bytes that have come for it.
  void Fail(const Status& why);
  [[nodiscard]] std::size_t channels() const;

 private:
  friend class ChannelHandle;

  void RingAll();
  void UnlockAndRing(std::unique_lock<std::mutex>& lock) PAXOS_REQUIRES(mutex_);
  void UnlockAndGrant(std::unique_lock<std::mutex>& lock) PAXOS_REQUIRES(mutex_);

  std::atomic<bool> is_retired_ = false;
  std::atomic<bool> is_unanswered_ = false;
  std::atomic<bool> is_host_starting_ = false;
  std::atomic<bool> holds_too_much_ = false;
  mutable paxos::detail::Mutex mutex_;
  Multiplexer channels_ PAXOS_GUARDED_BY(mutex_);
  Room room_ PAXOS_GUARDED_BY(mutex_){channels_};
  std::map<ChannelId, std::shared_ptr<Bell>> bells_ PAXOS_GUARDED_BY(mutex_);
  std::shared_ptr<Bell> output_ PAXOS_GUARDED_BY(mutex_);
  OtherSide other_ PAXOS_GUARDED_BY(mutex_);
  Pings pings_ PAXOS_GUARDED_BY(mutex_) = Pings::kHeard;
  bool was_crowded_ PAXOS_GUARDED_BY(mutex_) = false;  // at the last frame
  Status failure_ PAXOS_GUARDED_BY(mutex_);
};

// Owns a channel, and closes it when it is destroyed. It may pass from thread to thread.
class ChannelHandle {
 public:
  struct Input {
    std::string bytes{};
    Status end{};  // ok: it goes on
    Pings pings = Pings::kHeard;
    bool has_grant = false;  // until Write
  };

  ChannelHandle(std::shared_ptr<Trunk> trunk, ChannelId id) : trunk_(std::move(trunk)), id_(id) {}
  ~ChannelHandle();
  ChannelHandle(const ChannelHandle&) = delete;
  ChannelHandle& operator=(const ChannelHandle&) = delete;

  // `bell` is rung whenever Read may have something new, and when the dial of the trunk is over.
  void Watch(std::shared_ptr<Bell> bell);
  [[nodiscard]] bool awaits_trunk() const;
  [[nodiscard]] bool is_host_starting() const { return trunk_->is_host_starting_; }
  Input Read();
  // These two are as in Room. Write returns `unsent`.
  bool AskForRoom(std::size_t bytes);
  std::size_t Write(std::string_view bytes, bool keeps_grants = false);
  // The trunk holds as much as a direct link would, and `bytes` are neither little nor granted.
  [[nodiscard]] bool IsOverfull(std::size_t bytes) const;
  [[nodiscard]] std::size_t unsent() const;
  // Known once bytes have come.
  [[nodiscard]] Trunk::OtherSide other_side() const;

  // What the other side is told at the end.
  void SetEnd(ChannelEnd end) { end_ = end; }
  void KeepUntilEnd(std::shared_ptr<void> place) { places_.push_back(std::move(place)); }

 private:
  const std::shared_ptr<Trunk> trunk_;
  const ChannelId id_;
  ChannelEnd end_ = ChannelEnd::kClosed;
  std::vector<std::shared_ptr<void>> places_;
};

}  // namespace paxos::net::detail
