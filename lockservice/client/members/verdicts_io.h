// Asks the members of a cluster for their verdicts, which only each of them knows.
#pragma once

#include <map>

#include "lockservice/client/members_io.h"

namespace lockservice::detail {

using MemberVerdicts = std::map<paxos::NodeId, paxos::ServerVerdict>;

// Asks the members and the call's endpoints, all at once and once each, for a few seconds at most.
// A server that does not answer is left out.
MemberVerdicts AskVerdicts(const MembersCall& call, const MembersResult& cluster);

// [C3] kConflict, with the advice, if any member knows of a fork. Dropping the other side would
// hide the fork, and fencing tokens could go back. kUnavailable if the leader, whose listing
// `cluster` is, answers neither at its own address nor at one of the call's endpoints.
paxos::Status CheckHasNoFork(const MembersCall& call, MembersResult cluster);

}  // namespace lockservice::detail
