// For how long nothing has come on a connection whose other side pings. The kernel does not notice
// if a proxy acknowledges bytes and passes none on.
//
// It is counted in the ticks of its own loop, so a process that was paused or is overloaded does
// not blame the other side. Each byte counts, so a long frame on a narrow link is no silence.
#pragma once

#include <chrono>
#include <cstdint>
#include <utility>

#include "net/connection.h"
#include "paxos/time.h"

namespace paxos::net::detail {

// After so long, either side closes a trunk or a link between peers.
inline constexpr Duration kSilenceMax = std::chrono::seconds{10};

class Silence {
 public:
  // Returns its length.
  Duration OnTick(const Connection& connection, Duration between_ticks) {
    const std::uint64_t received = connection.received_bytes();
    length_ = std::exchange(received_, received) == received ? length_ + between_ticks : Duration{};
    return length_;
  }

 private:
  std::uint64_t received_ = 0;
  Duration length_{};
};

}  // namespace paxos::net::detail
