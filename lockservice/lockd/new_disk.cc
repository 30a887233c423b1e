#include "lockservice/lockd/new_disk.h"

#include <utility>

#include "net/runtime.h"

namespace lockservice {

std::uint64_t DrawId() {
  const std::uint64_t id = paxos::net::DrawFromSystem() & ((std::uint64_t{1} << 53) - 1);
  return id == 0 ? DrawId() : id;
}

paxos::Result<NewDisk> PlanDisk(const std::string& cluster_file, const std::string& name) {
  paxos::Result<ClusterFile> file = ReadClusterFile(cluster_file);
  if (!file.has_value()) return file.error();
  const ClusterNode* node = file->FindByName(name);
  if (node == nullptr) {
    return paxos::Status(paxos::ErrorCode::kInvalidArgument,
                         "cluster file " + cluster_file + " has no node named " + name);
  }
  const paxos::storage::Identity identity{file->cluster, node->id, node->name, file->genesis()};
  const paxos::Genesis genesis{file->alpha, file->membership()};
  return NewDisk{*std::move(file), identity, genesis};
}

}  // namespace lockservice
