// What a directory is to be the disk of: the same for `init` and `restore`.
#pragma once

#include <cstdint>
#include <string>

#include "lockservice/cluster_file/cluster_file.h"
#include "paxos/core/genesis.h"
#include "quorate/result.h"
#include "storage/identity.h"

namespace lockservice {

struct NewDisk {
  ClusterFile file{};
  paxos::storage::Identity identity{};
  paxos::Genesis genesis{};
};

// For a new cluster or node: never 0, never used before (N1), and small enough for every JSON
// reader.
std::uint64_t DrawId();

// For the node of that name. kInvalidArgument: the cluster file has none.
paxos::Result<NewDisk> PlanDisk(const std::string& cluster_file, const std::string& name);

}  // namespace lockservice
