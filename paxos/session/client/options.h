// How a SessionClient (paxos/session/client.h) is set up.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "paxos/time.h"
#include "quorate/result.h"

namespace paxos {

struct SessionClientOptions {
  // Servers' client addresses, at least one; the shell knows what they mean. They are never
  // forgotten, since one may be that of a proxy.
  std::vector<std::string> endpoints{};

  // Nonces and back-off come from it: must differ between clients (draw it).
  std::uint64_t seed = 0;

  // The clock assumptions of S01. `epsilon` covers reading the clock coarsely.
  ClockDrift drift{};
  Duration epsilon = std::chrono::milliseconds{10};

  // A server that does not take the connection, or does not answer a call for this long, is left
  // for the next one. (A name may take longer to look up, and each of its addresses has this time.)
  // Smaller finds a hung server sooner, and leaves a merely slow one. A call that was left without
  // an answer gets twice the time at the next sending, up to eight times, and a long call gets the
  // time once more for each 16 KiB, up to four. If the connection took over a quarter of
  // `answer_timeout` to be made, its calls get that much longer, up to one `answer_timeout`.
  Duration connect_timeout = std::chrono::seconds{1};
  Duration answer_timeout = std::chrono::seconds{1};

  // While a call waits, a server is asked for a sign of life at least this often: a hung one would
  // tell nobody of the reply. Costs the cluster one renewal. A wait that a server has no room to
  // watch is asked about at longer and longer intervals up to this one, a command each: so long may
  // its reply lie unnoticed.
  Duration wait_check_interval = std::chrono::seconds{10};

  // Between attempts that lead nowhere: grows by half each time, and jitters. A long call that a
  // server had no room for waits longer: up to 4 backoff_max for each 16 KiB, and 16 in all.
  Duration backoff_min = std::chrono::milliseconds{20};
  Duration backoff_max = std::chrono::seconds{1};

  // How far seqs may run ahead of the oldest unanswered call; the rest waits here in line. At most
  // SessionTableOptions::calls_per_session_max of the servers.
  std::uint64_t window = 1024;
  // Calls not completed; more complete at once as kOverloaded.
  std::size_t calls_max = 65'536;

  // Whether it also looks for a server at the addresses that were named as the leader's, and at
  // those of SetServers (client/endpoints.h). Otherwise it follows such a hint only once.
  bool learns_endpoints = true;

  [[nodiscard]] Status Validate() const;
};

// What the half must know of the service that it calls.
struct CalledService {
  // The payload of a call that changes nothing: its answer proves the session alive at once, where
  // keep-alives are gathered.
  std::string no_effect{};
  // A call or question with a larger payload is refused here: every server would close the
  // connection over it, one after the other. Let the largest frame be 16 KiB larger: a request has
  // more in it than the payload.
  std::size_t payload_bytes_max = 64 * 1024;
  // While so many bytes of long calls await their answers, the next calls wait in the client. Keep
  // it below the leader's pending_bytes_max, or one client makes the leader refuse calls.
  std::size_t sent_bytes_max = SIZE_MAX;
};

}  // namespace paxos
