// How servers and clusters are named by people, and the ids that follow from the names.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "paxos/members/configuration.h"
#include "paxos/result.h"

namespace paxos::service {

// "NAME=PEER_ADDRESS,CLIENT_ADDRESS". The member has no id yet.
Result<MemberInfo> ParseServer(std::string_view text);
// "HOST:PORT,HOST:PORT"
Result<std::vector<std::string>> ParseAddresses(std::string_view text);

// The same on each machine, so that founders agree without talking. They must never change.
ClusterId ClusterIdOf(std::string_view cluster);
NodeId FounderIdOf(std::string_view cluster, std::string_view name);
// For a server that joins.
NodeId DrawNodeId();

}  // namespace paxos::service
