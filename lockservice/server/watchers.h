// The ReadEvents that wait at this server for an event (S13).
#pragma once

#include "lockservice/objects/event_log.h"
#include "paxos/session/watchers.h"

namespace lockservice {

using Watchers = paxos::detail::Watchers<ReadEvents>;

}  // namespace lockservice
