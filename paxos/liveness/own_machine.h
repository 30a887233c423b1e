// How far this node's state machine lags behind its log (apply/backlog.h), and what the replica
// leaves undone so that the machine can catch up. Liveness only.
#pragma once

#include <cstdint>

#include "paxos/codec/named.h"
#include "paxos/options.h"

namespace paxos::detail {

struct OwnMachine {
  std::uint64_t bytes = 0;
  Instant since = kNever;   // of the oldest slot in the backlog, or of a slice that still runs
  bool is_pausing = false;  // the backlog has a checkpoint, or a switch of databases [K2]

  [[nodiscard]] Duration WaitedFor(Instant now) const {
    return now > since ? now - since : Duration{};
  }
  // The node fetches no more of the log.
  [[nodiscard]] bool HasEnoughWork(const ReplicaOptions& options) const {
    return bytes > options.backlog_bytes_max / 16;
  }
  // It refuses reads, which would take the room that renewals need.
  [[nodiscard]] bool IsHalfFull(const ReplicaOptions& options) const {
    return bytes > options.backlog_bytes_max / 2;
  }
  // A leader refuses users' commands, and a follower tells its leader that it does not keep up.
  [[nodiscard]] bool Lags(const ReplicaOptions& options, Instant now) const {
    return IsHalfFull(options) || WaitedFor(now) >= options.backlog_wait_max;
  }
  // It takes no command, and does not vote.
  [[nodiscard]] bool IsFull(const ReplicaOptions& options) const {
    return bytes >= options.backlog_bytes_max;
  }

  friend bool operator==(const OwnMachine&, const OwnMachine&) = default;
  friend PAXOS_SERIALIZE(OwnMachine, bytes, since, is_pausing);
};

}  // namespace paxos::detail
