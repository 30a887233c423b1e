// Which names, ids and addresses a member may have. They get into the log, and from there into the
// cluster files of servers that join, so the rules are those of the cluster file.
#pragma once

#include "paxos/members/change.h"
#include "quorate/result.h"

namespace lockservice {

// kInvalidArgument names the field: "peer: needs a port". It does not compare with other members.
paxos::Status ValidateChange(const paxos::MemberChange& change);
// What only the present members show: the member's two addresses would be one, or it would have a
// loopback address in a cluster of several machines. The core looks for names and addresses that
// are taken.
paxos::Status ValidateBeside(const paxos::MemberChange& change,
                             const paxos::Configuration& members);

}  // namespace lockservice
