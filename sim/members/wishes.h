// What an operator wants of the members of a cluster, drawn from what they are at that moment.
#pragma once

#include <optional>

#include "paxos/base/random.h"
#include "paxos/members/change.h"
#include "sim/members/member_log.h"

namespace paxos::sim {

class Cluster;

// A node with its name and addresses: all are "n7".
MemberInfo SimulatedMember(NodeId node);

// Mostly something that can be done: to replace, add or remove a voter, to take back a learner, or
// to change a priority. Now and then an id that was removed is to come back, or to go again.
MemberChange DrawWish(Cluster& cluster, Random& random);

// A machine that was never a member and has not been started; none if all are used.
std::optional<NodeId> UnusedMachine(const Cluster& cluster);

// Who votes once the change is done.
NodeSet VotersAfter(const MemberChange& change, NodeSet voters);

NodeId DrawFrom(const NodeSet& nodes, Random& random);

}  // namespace paxos::sim
