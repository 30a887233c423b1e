// Which calls of a door tell the table where their client comes from: those that open a lease
// (objects/origin.h), and those that may end another client's hold (objects/force.h).
#pragma once

#include <cstddef>

#include "lockservice/access/caller.h"
#include "lockservice/server/server.h"

namespace lockservice::doors {

// True: the call, which has about `bytes`, must be traced. It may get another action for that.
bool PrepareForTracing(const Server& server, const Caller& caller, LeaseCall& call,
                       std::size_t bytes);
Operation TracedTo(const Caller& caller, LeaseCall&& call);

}  // namespace lockservice::doors
