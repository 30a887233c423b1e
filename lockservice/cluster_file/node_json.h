// A node as the cluster file and the join file have it.
#pragma once

#include <boost/json/value.hpp>
#include <string>

#include "lockservice/cluster_file/cluster_file.h"

namespace lockservice {

// `path` is where it stands in its file, for errors: "nodes[1]".
paxos::Result<ClusterNode> ParseNode(const boost::json::value& value, std::string path);
// On one line.
std::string ToJson(const ClusterNode& node);

}  // namespace lockservice
