// The bounds of the HTTP server. docs/reference/limits.md says what a client sees at each one.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include "paxos/time.h"

namespace paxos::net::detail::http {

struct HttpLimits {
  std::size_t head_bytes_max = 16 * 1024;  // the request line and the headers
  std::size_t headers_max = 100;
  std::size_t body_bytes_max = 512 * 1024;  // the longest note fits, however JSON escapes it

  // Calls of gRPC on one connection. Each one that waits for a lock counts.
  std::uint32_t calls_max = 10'000;

  // Requests and responses that are in memory. Each connection has a few bytes of its own, so that
  // small calls are served whatever the others do. What goes beyond comes from the shared bytes.
  std::size_t own_bytes = 8 * 1024;
  std::size_t shared_bytes_max = 64 * 1024 * 1024;

  Duration request_time_max = std::chrono::seconds{10};  // from its first byte to its last
  // While memory is short, a call of gRPC is reset if its client reads less than 64 KiB in so long.
  Duration unread_time_max = std::chrono::seconds{10};
  // Load balancers commonly close after 60 s. If we closed first, one of their requests might fail.
  Duration idle_time_max = std::chrono::seconds{120};
};

}  // namespace paxos::net::detail::http
