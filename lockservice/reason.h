// What a refusal of the lock service means to a caller.
#pragma once

#include "paxos/session/protocol.h"
#include "quorate/result.h"

namespace lockservice::detail {

// The code is kNotPermitted, and then the message lacks kForbidden; or kOverloaded; or
// kInvalidArgument. Whether an earlier sending has taken effect is for the caller to know.
paxos::Status ReadRefusal(const paxos::Refused& refused);

}  // namespace lockservice::detail
