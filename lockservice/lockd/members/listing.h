// Members as the core lists them, and as lockd's files do.
#pragma once

#include <string>
#include <vector>

#include "lockservice/cluster_file/cluster_file.h"
#include "paxos/members/change.h"

namespace lockservice {

paxos::MemberInfo MemberOf(const ClusterNode& node);
std::vector<paxos::MemberInfo> MembersOf(const std::vector<ClusterNode>& nodes);

// An address that makes no sense has port 0.
ClusterNode NodeOf(const paxos::MemberInfo& member);
// Those whose addresses make sense.
std::vector<ClusterNode> NodesOf(const paxos::MembersStatus& members);

// Null if there is none.
const paxos::MemberStatus* FindMember(const paxos::MembersStatus& members, paxos::NodeId node);
// By its name or its id. During a replacement two have one name; then this is the voter.
const paxos::MemberStatus* FindMember(const paxos::MembersStatus& members, const std::string& word);

// "n1, n2, n3, n4 (learner)"
std::string NamesOf(const std::vector<paxos::MemberInfo>& members);
std::string NamesOf(const paxos::MembersStatus& members);

}  // namespace lockservice
