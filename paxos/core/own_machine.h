// How far this node's state machine lags behind its log (apply/backlog.h), and what the replica
// leaves undone so that the machine can catch up. Liveness only.
#pragma once

#include <cstdint>

#include "paxos/base/named.h"
#include "paxos/options.h"

namespace paxos::detail {

// What a follower acknowledges in place of its chosen prefix while it can vote, but would lead
// poorly: its machine is held up, or it is closed to clients. Leaders of earlier releases take it
// for one that is far behind.
inline constexpr Slot kPrefixOfHeldUp{1};

// Whether the node's process accepts the connections of new clients.
enum class Reach : std::uint8_t { kOpen, kClosed };

struct OwnMachine {
  std::uint64_t bytes = 0;
  Instant since = kNever;       // of the oldest slot in the backlog
  bool is_pausing = false;      // the backlog has a checkpoint, or a switch of databases [K2]
  Instant busy_since = kNever;  // when the running slice began
  Duration in_questions{};      // how much of the oldest slot's wait the machine spent on questions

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
  // A leader refuses users' commands.
  [[nodiscard]] bool Lags(const ReplicaOptions& options, Instant now) const {
    return IsHalfFull(options) || WaitedFor(now) >= options.backlog_wait_max;
  }
  // A follower asks its leader for less work. That would not shorten a question.
  [[nodiscard]] bool IsOverworked(const ReplicaOptions& options, Instant now) const {
    return Lags(options, now - in_questions);
  }
  // It would be a poor leader, even if nothing waits.
  [[nodiscard]] bool IsHeldUp(const ReplicaOptions& options, Instant now) const {
    return Lags(options, now) || (now > busy_since && now - busy_since >= options.backlog_wait_max);
  }
  // It takes no command, and does not vote.
  [[nodiscard]] bool IsFull(const ReplicaOptions& options) const {
    return bytes >= options.backlog_bytes_max;
  }

  friend bool operator==(const OwnMachine&, const OwnMachine&) = default;
  friend PAXOS_SERIALIZE(OwnMachine, bytes, since, is_pausing, busy_since, in_questions);
};

}  // namespace paxos::detail
