// Three servers that run lockd's own command line, and native clients that take turns at a few
// locks. The lock judges of judges/history.h and locks/order.h read what the clients were told.
//
// The history does not record when a client was queued, so overtaking may not show.
#pragma once

#include <memory>

#include "sim/real/deployment.h"

namespace paxos::sim::real {

std::unique_ptr<Deployment> MakeLockServers(World& world);

}  // namespace paxos::sim::real
