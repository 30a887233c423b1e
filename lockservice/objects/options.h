// The bounds of the lock table.
#pragma once

#include <chrono>
#include <cstddef>

#include "paxos/time.h"

namespace lockservice {

// The same on every node of a cluster: they decide what commands do.
struct LockTableOptions {
  // The holds of all locks, and those that waiters will add. Three quarters of them may be durable
  // or have a min-hold. More: kTooManyLocks.
  std::size_t locks_max = 1'000'000;
  std::size_t locks_per_session_max = 10'000;  // ends in one command; more: kTooManyLocks
  std::size_t waiters_per_lock_max = 100'000;  // more: kTooManyWaiters
  std::size_t waits_per_session_max = 1024;    // more: kTooManyWaiters
  std::size_t waiters_max = 1'000'000;         // of all locks; more: kTooManyWaiters
  // Of all holders and waiters, with their durable owners and places; more: kTooManyLocks.
  // Requests with less than a 65,536th of it still get a further quarter.
  std::size_t note_bytes_max = 256 * 1024 * 1024;

  // Waiters that one command serves, and timers that it fires. Ticks do the rest, but an Acquire
  // is always served at once.
  std::size_t serves_per_command_max = 2000;

  // Of the keys of both spaces. Beyond these three: Denial::kFull, or EditFault::kFull. Locks have
  // a reserve beyond the first and the last (KeyStore::Fits).
  std::size_t values_max = 1'000'000;
  std::size_t values_per_session_max = 10'000;
  std::size_t value_bytes_max = 256 * 1024 * 1024;  // of all values, with their names

  // Beyond these two, the oldest events are forgotten (S13).
  std::size_t events_max = 1'000'000;
  std::size_t event_bytes_max = 64 * 1024 * 1024;  // as they are encoded

  // More: kTooManyLocks, but tenants with less than an eighth of it still get a further quarter.
  // Their users and labels may take `note_bytes_max` of their own.
  std::size_t leases_max = 750'000;
  // As SessionTableOptions::drift, for the deadlines of leases.
  paxos::ClockDrift drift{};
  // Names whose last grant at the Redis door has expired. Beyond it, the oldest are forgotten.
  std::size_t expiry_marks_max = 100'000;
  // Of the texts of all origins. Beyond it, new sessions and leases have none.
  std::size_t origin_bytes_max = std::size_t{128} * 1024 * 1024;

  // Beyond these two, the oldest changes of keys are forgotten (S33). Bytes are KeyRecord::weight.
  std::size_t key_events_max = 50'000;
  std::size_t key_event_bytes_max = std::size_t{16} * 1024 * 1024;
  // What the spans of one edit may cover, and what its results may weigh. More: kTooLarge.
  std::size_t keys_per_edit_max = 20'000;
  std::size_t edit_answer_bytes_max = std::size_t{256} * 1024;
  // If a container went with its last child, a client could lose the parent that it has just found.
  std::chrono::milliseconds container_delay{60'000};
  // Answers that are kept for a LeaveHold that comes again. Beyond it, the oldest are forgotten.
  std::size_t leaves_max = 250'000;
};

}  // namespace lockservice
