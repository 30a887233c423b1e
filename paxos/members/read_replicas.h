// [M2] What the other members do about read replicas, so that one that is dead holds nothing up.
// Quorums need none of this, since they count only voters.
#pragma once

#include "paxos/members/followers.h"
#include "paxos/members/plan.h"
#include "paxos/view/replica_view.h"

namespace paxos::detail {

bool AddsReadReplica(const MemberChange& change);
// It has no name and no addresses. To clients up to 0.3 a read replica looks like a learner, and
// repeating its AddMember must not give it a vote.
bool IsPromotion(const MemberInfo& wanted);

// Whether `node` is a read replica that is not connected, or has long been silent to this leader.
// `followers` is null unless this node leads.
bool IsAbsentReadReplica(const ReplicaView& view, const Followers* followers, NodeId node);

// All members but the absent read replicas.
Membership AwaitedMembers(const ReplicaView& view, const Followers* followers);

}  // namespace paxos::detail
