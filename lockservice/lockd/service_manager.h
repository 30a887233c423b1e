// What lockd owes to systemd, or whatever else starts it, until it serves.
#pragma once

#include "quorate/result.h"

namespace lockservice {

// Whether SIGHUP came before the loop could take it. `lockd run` and `lockd join` note the signal
// from their first instruction on; by default it would end them.
bool HasEarlyReload();

// Says that the start has succeeded, if $NOTIFY_SOCKET asks for that: see sd_notify(3).
paxos::Status NotifyReady();

}  // namespace lockservice
