// Which names, ids and addresses a member may have. They get into the log, and from there into the
// cluster files of servers that join, so the rules are those of the cluster file.
#pragma once

#include "paxos/members/change.h"
#include "paxos/result.h"

namespace lockservice {

// kInvalidArgument names the field: "peer: needs a port". It does not compare with other members.
paxos::Status ValidateChange(const paxos::MemberChange& change);

}  // namespace lockservice
