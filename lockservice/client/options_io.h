// The options of a Session and of its calls (session_io.h).
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "lockservice/client/client.h"
#include "lockservice/client/identity_io.h"

namespace lockservice {

struct SessionOptions {
  ClientOptions client{};  // a seed of 0: drawn

  // The session ends so long after the process was last heard; its locks with it. The servers may
  // raise it.
  std::chrono::milliseconds ttl{10'000};

  // How long to try to reach a server, for what needs only an answer. So long a call also waits
  // for the servers to be upgraded, which a new cluster is just after its first election.
  std::chrono::milliseconds patience{10'000};

  // S15, on the session's thread within 50 ms; must not block, nor call the session.
  std::function<void(const StateChange&)> when_state_changes{};

  // For servers with TLS or with rules; see identity_io.h.
  ClientIdentity identity{};
};

struct LockOptions {
  std::string note{};  // who and why, readable by all
  // Give up after this long; 0 or less: at once if it is not free; none: never.
  std::optional<std::chrono::milliseconds> timeout{};
  // Withdraws the wait.
  std::stop_token cancel{};

  // With the defaults of all that follows, a lock works with servers of every version.
  Mode mode = Mode::kExclusive;
  std::uint32_t permits = 0;  // with Mode::kPermits: so many
  std::uint32_t limit = 0;    // of so many
  bool tree = false;          // S28: "db/t/row" also takes "db" and "db/t", as IS or IX
  std::vector<Claim> also{};  // S22: further names, all under one token or none of them
  Terms terms{};              // a durable owner, a lock-delay, a min-hold, a max-hold
};

// If no server answers, a wait may outlast its timeout by the session's patience or its TTL.
struct WaitOptions {
  // Fail with kTimeout after this long; 0 or less: look once; none: never.
  std::optional<std::chrono::milliseconds> timeout{};
  // Ends the wait with kConflict.
  std::stop_token cancel{};
};

}  // namespace lockservice
