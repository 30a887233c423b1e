// S19: to its victim a break looks like an expiry. The events of its locks tell the two apart.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "lockservice/lockctl/cluster.h"

namespace lockservice {

struct Breakage {
  std::string name{};
  std::string reason{};
  bool is_at_once = false;  // the lock has passed on without waiting for the session
};

// The events of `name` since the session was opened.
ReadEvents EventsSince(paxos::SessionId session, std::string name);
// Adds what the page says about breaks of the session's holds. The first reason stands.
void NoteBreakage(const EventPage& page, paxos::SessionId session, std::optional<Breakage>& found);

struct BreakageAnswer {
  std::optional<Breakage> found{};
  bool is_unsure = false;  // the servers have not shown all events
};
// Without `names`, it looks through the events of all locks, but only through the first few MiB.
// It says nothing to the user, and finds none at servers that cannot break locks.
BreakageAnswer AskForBreakage(Cluster& cluster, paxos::SessionId session,
                              const std::vector<std::string>& names);

// "was broken (hangs since Monday)"
std::string WasBroken(const Breakage& breakage);

}  // namespace lockservice
