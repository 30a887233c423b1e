// How a SessionServer and its parts are set up. A Service has them as ServiceOptions::tuning.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "paxos/options.h"
#include "paxos/time.h"

namespace paxos {

// They decide what commands do. A Service takes them from the log, into which the leader puts them
// once all servers have the same [U3]. Elsewhere, give all nodes the same, for ever.
struct SessionTableOptions {
  ClockDrift drift{};

  // A TTL below the floor is raised to it, above the cap lowered; the reply says so (S17).
  // The floor must leave room for an election and a renewal round.
  std::chrono::milliseconds ttl_min{1000};
  std::chrono::milliseconds ttl_max{24 * 60 * 60 * 1000};

  // More: kTableFull. An idle session takes about 300 bytes.
  std::size_t sessions_max = 200'000;

  // How far a Call's seq may be above answered_below; more: kSeqTooFar. A Cancel has twice the
  // room, so that a session whose calls all wait can still withdraw them. Waits that are named
  // below answered_below do not count: they must never keep a session from giving back what others
  // wait for. How many calls may wait is for the machine inside to bound.
  std::uint64_t calls_per_session_max = 1024;

  // Replies kept for one session, in bytes; with as much or more, new calls get kSeqTooFar.
  std::size_t reply_bytes_per_session_max = 1024 * 1024;
  // Of all sessions; with as much or more, sessions above their share (this / sessions_max) get
  // kSeqTooFar until they say what was answered. The others never notice.
  std::size_t reply_bytes_max = std::size_t{1} << 30;

  // Sessions that one Tick ends at most; and it ends no further one when those that it ends weigh
  // this much (SessionStateMachine::WeightOf). The others wait for the next.
  std::size_t ends_per_tick_max = 500;
  std::size_t weight_per_tick_max = 2000;

  // The newest events that are kept for subscribers, in encoded bytes [E1]. Whoever lags by more is
  // told so. A machine on disk writes all of them at each checkpoint. An event with fields of
  // several machine levels is kept once for each.
  std::size_t event_bytes_max = 1024 * 1024;

  // The first option that makes no sense, and why.
  [[nodiscard]] Status Validate() const;

  friend bool operator==(const SessionTableOptions&, const SessionTableOptions&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, SessionTableOptions& o, unsigned /*version*/) {
    ar& Named("drift_parts", o.drift.parts) & Named("drift_per", o.drift.per) &
        Named("ttl_min", o.ttl_min) & Named("ttl_max", o.ttl_max) &
        Named("sessions_max", o.sessions_max) &
        Named("calls_per_session_max", o.calls_per_session_max) &
        Named("reply_bytes_per_session_max", o.reply_bytes_per_session_max) &
        Named("reply_bytes_max", o.reply_bytes_max) &
        Named("ends_per_tick_max", o.ends_per_tick_max) &
        Named("weight_per_tick_max", o.weight_per_tick_max) &
        Named("event_bytes_max", o.event_bytes_max);
  }
};

struct SessionKeeperOptions {
  // The longest that a keep-alive is gathered.
  Duration renew_period_max = std::chrono::seconds{1};

  // Sessions in one Renew; more make several commands. An id takes at most 10 bytes, so this many
  // fit a batch (ReplicaOptions::batch_bytes_max) of 256 KiB.
  std::size_t sessions_per_renew_max = 16'384;

  // Keep-alives that have no answer yet; more are answered kRetry at once.
  std::size_t keep_alives_max = 400'000;

  // Between two Ticks, so that ending many sessions leaves room for everyone else's commands
  // (S26).
  Duration tick_interval = std::chrono::milliseconds{10};

  // After a command of ours was refused or lost, while still leading.
  Duration retry_interval = std::chrono::milliseconds{50};
};

struct RequestTableOptions {
  // Pending requests of all connections, waiting calls included; more: kOverloaded. A pending
  // request takes about 300 bytes. At least 2.
  std::size_t requests_max = 262'144;
  // Of one connection, so that no client can take all; a session's window is 1,024 calls. At
  // least 2.
  std::size_t requests_per_connection_max = 16'384;
  // A quarter of both is kept from calls that wait, or they could keep out those that they wait
  // for. One that would wait beyond is told kWaitsUnwatched; the state machine keeps it, and its
  // client asks again.
};

struct SessionServerOptions {
  ReplicaOptions replica{};
  SessionTableOptions sessions{};
  SessionKeeperOptions keeper{};
  RequestTableOptions requests{};
  // Where clients reach the nodes, so that NotLeader can name the leader's address. May lack some.
  // The addresses of members that have joined or moved come from the log.
  std::map<NodeId, std::string> client_addresses{};
  // If no client has asked a linearizable read for so long, the server asks one itself, to know the
  // age of its state [R2]. It costs a round of heartbeats, and no write. While a quorum is up, ages
  // then stay below about this time and one heartbeat. None: only the reads of clients tell the
  // age. A Host of over 128 groups stretches the default, to a second for each 128.
  std::optional<Duration> age_check_interval = std::chrono::seconds{1};
  // For a Service: a leader whose state machine has been in one call, question or commit for so
  // long hands over to a server that keeps up.
  Duration machine_stall_max = std::chrono::seconds{10};
  // For a Service: for so long a stop waits for the state to be saved [U2]. 0: it saves nothing.
  Duration stop_time_max = std::chrono::seconds{10};

  // The first option that makes no sense, and why.
  [[nodiscard]] Status Validate() const;
};

}  // namespace paxos
