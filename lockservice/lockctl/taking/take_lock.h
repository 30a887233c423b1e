// Taking a lock from the command line, with a word to the user about what it waits for.
#pragma once

#include <optional>

#include "lockservice/lockctl/cluster.h"
#include "lockservice/lockctl/signals.h"

namespace lockservice {

// What became of it: the grant, or the exit code of having none (which has been explained).
struct Acquisition {
  std::optional<Taken> granted{};
  int exit_code = 0;
  bool is_unanswered = false;  // no server said who was first: the grant or the end of the wait
  bool is_too_early = false;   // the servers are not upgraded, which has not been explained
};

// Opens a session and takes the lock in it, within `flags.wait` whether servers answer or not; at
// its end they have a second to say who was first. If there is no grant, or a signal comes first
// (exit code 128 + signal), the session is closed: it leaves the queue, and gives back what may
// have been granted meanwhile. A durable grant is confirmed (S18).
Acquisition OpenAndTakeLock(Cluster& cluster, AcquireFlags flags, const SignalDesk& desk);

// For a grant that nobody has used: closes its session. A durable lock is as it was before.
void AbandonGrant(Cluster& cluster, const AcquireFlags& flags, const Taken& taken);

// Those of NAME; none without permits.
std::vector<std::uint32_t> PlacesOf(const Taken& taken);

// Nobody waits long for servers that do not answer; what the session holds ends with its TTL then.
// False: no server has confirmed it.
bool CloseSession(Cluster& cluster);

}  // namespace lockservice
