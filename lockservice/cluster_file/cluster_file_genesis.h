// What a cluster that is about to be made or joined must not get wrong. Stricter than Validate,
// which existing files have to pass.
#pragma once

#include <string>
#include <vector>

#include "lockservice/cluster_file/cluster_file.h"
#include "quorate/result.h"

namespace lockservice {

// kInvalidArgument: an address that is no address, is used twice in whatever spelling, or is out of
// reach for some of the others.
paxos::Status CheckNewCluster(const ClusterFile& file);

// What would work, but hardly as meant. A sentence each.
std::vector<std::string> WarningsAboutNewCluster(const ClusterFile& file);

}  // namespace lockservice
