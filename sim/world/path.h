// The distance and the bandwidth of one direction between two nodes. Messages queue up for the
// bandwidth in the order in which they are sent, whatever becomes of them afterwards.
#pragma once

#include <cstdint>

#include "paxos/core/message.h"
#include "sim/world/true_time.h"

namespace paxos::sim::detail {

struct Path {
  Duration delay{};                    // one way, on top of the link's latency
  std::uint64_t bytes_per_second = 0;  // 0: no limit
  Time busy_until{};

  // How much later than on a near and wide link `message` arrives, if it is sent at `now`.
  Duration Carry(Time now, const Message& message);
};

}  // namespace paxos::sim::detail
