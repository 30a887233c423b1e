// The bounds within which a replica's windows follow the link (link_window.h).
//
// A near link gets no deeper window than the usual one, because only a full window makes commands
// gather into batches.
#pragma once

#include <algorithm>
#include <cstdint>

#include "paxos/catch_up/link_window.h"
#include "paxos/options.h"

namespace paxos::detail {

inline WindowBounds BoundsAround(std::uint64_t usual_bytes, const ReplicaOptions& options) {
  return {.usual_bytes = std::min<std::uint64_t>(usual_bytes, options.window_bytes_max),
          .bytes_max = options.window_bytes_max,
          .queue_time = 2 * options.heartbeat_interval};
}

// While one batch is on the wire and one is synced, a third can fill. Small batches do not make a
// near link any narrower. A new leader begins with less: if a burst filled a narrow link with that
// much, its heartbeats would come too late, and so would those of each successor.
inline WindowBounds BoundsOfAccepts(const ReplicaOptions& options) {
  WindowBounds bounds =
      BoundsAround(std::max(3 * options.batch_bytes_max, options.window_bytes_max / 6), options);
  bounds.first_bytes = std::min(bounds.usual_bytes, std::uint64_t{64} << 10);
  return bounds;
}

inline WindowBounds BoundsOfFetches(const ReplicaOptions& options) {
  return BoundsAround(options.fetch_bytes_max, options);
}

// Twice as deep, since no parts go to the state machine or into a Promise.
inline WindowBounds BoundsOfParts(const ReplicaOptions& options) {
  WindowBounds bounds = BoundsAround(options.snapshot_part_bytes, options);
  bounds.bytes_max *= 2;
  return bounds;
}

}  // namespace paxos::detail
