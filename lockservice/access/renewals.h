// A renewal keeps all that its session or lease has, so it needs the right to take all of that.
// These checks go through the names in this server's state, unless the caller may take every name.
#pragma once

#include "lockservice/access/access.h"
#include "lockservice/server/server.h"

namespace lockservice::detail {

// For the holds, waits and keys of a session or a lease.
paxos::Status PermitKeeping(Access& access, const Caller& caller, const Server& server,
                            paxos::SessionId session);

// PermitKeeping for each lease that the operation renews.
paxos::Status PermitRenewals(Access& access, const Caller& caller, const Server& server,
                             const Operation& operation);

}  // namespace lockservice::detail
