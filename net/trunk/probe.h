// Asks the listener of a trunk whether it still hears the dialer, which its pings do not show.
//
// A probe is a channel for a cluster that no host runs. The loop of the listener's trunks ends it
// at once, in every release, and without the help of a group.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <utility>

#include "net/trunk/trunk.h"

namespace paxos::net::detail {

class Probe {
 public:
  Probe(std::shared_ptr<Trunk> trunk, Duration between_probes)
      : trunk_(std::move(trunk)), between_probes_(between_probes) {}

  // Returns for how long an answer has been awaited. The trunk may have output afterwards.
  Duration OnTick(Duration between_ticks) {
    age_ += between_ticks;
    if (channel_ && channel_->Read().end.ok()) return age_;
    channel_.reset();
    if (age_ < between_probes_) return {};
    age_ = {};
    if (const std::optional<ChannelId> id = trunk_->Open(kTrunkCluster))
      channel_.emplace(trunk_, *id);
    return {};
  }

  // How many of the trunk's channels are not in use by a group.
  [[nodiscard]] std::size_t channels() const { return channel_ ? 1 : 0; }

 private:
  const std::shared_ptr<Trunk> trunk_;
  const Duration between_probes_;
  std::optional<ChannelHandle> channel_;  // until the answer has come
  Duration age_{};                        // of the last probe
};

}  // namespace paxos::net::detail
