// What a directory is to be the disk of: the same for `init` and `restore`.
#pragma once

#include <string>

#include "lockservice/cluster_file/cluster_file.h"
#include "paxos/genesis.h"
#include "paxos/result.h"
#include "storage/identity.h"

namespace lockservice {

struct NewDisk {
  ClusterFile file{};
  paxos::storage::Identity identity{};
  paxos::Genesis genesis{};
};

// For the node of that name. kInvalidArgument: the cluster file has none.
paxos::Result<NewDisk> PlanDisk(const std::string& cluster_file, const std::string& name);

}  // namespace lockservice
