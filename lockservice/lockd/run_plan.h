// What `lockd run` goes by, once everything is checked that can be without the disk's log.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "lockservice/cluster_file/join_file.h"
#include "lockservice/lockd/directory/advice.h"
#include "lockservice/lockd/doors.h"
#include "lockservice/lockd/lockd.h"

namespace lockservice {

struct RunPlan {
  std::string directory{};
  paxos::ClusterId cluster{};
  paxos::Genesis genesis{};
  bool has_joined = false;
  std::optional<ClusterFile> founding{};  // none: it has joined
  // This one among them: the founders, or the members when it joined. The log has later ones.
  std::vector<ClusterNode> nodes{};
  ClusterNode self{};
  std::vector<paxos::MemberInfo> moved{};  // addresses that count more than those of the log
  paxos::net::Address listen_peer{};
  paxos::net::Address listen_client{};
  std::size_t clients_max = 0;  // connected at once; ShareFiles sets it and the next
  std::size_t clients_per_address_max = 0;
  DoorPlan doors{};

  [[nodiscard]] bool BeginsWithSnapshot() const {
    return founding && founding->BeginsWithSnapshot();
  }
  [[nodiscard]] Patient patient() const {
    return {directory, self.name, EndpointsOf(nodes, self.id)};
  }
};

// Whether it is a usage error that the flags name no cluster file.
bool LacksClusterFile(const ServeFlags& flags);

paxos::Result<RunPlan> PlanRun(const ServeFlags& flags);
// For a disk that is not made yet.
paxos::Result<RunPlan> PlanRunOfJoiner(const ServeFlags& flags, const JoinFile& joiner);

// Gives the ports for clients equal shares of the `files` that the process may open, or as many
// as the flags ask for.
paxos::Status ShareFiles(const ServeFlags& flags, std::size_t files, RunPlan& plan);

}  // namespace lockservice
