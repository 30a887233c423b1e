// What `lockd run` goes by, once everything is checked that can be without the disk's log.
#pragma once

#include <cstddef>

#include "lockservice/cluster_file/cluster_file.h"
#include "lockservice/lockd/doors.h"
#include "lockservice/lockd/lockd.h"

namespace lockservice {

struct RunPlan {
  ClusterFile file{};
  ClusterNode self{};
  paxos::net::Address listen_peer{};
  paxos::net::Address listen_client{};
  std::size_t clients_max = 0;  // connected at once; ShareFiles sets it
  DoorPlan doors{};
};

paxos::Result<RunPlan> PlanRun(const ServeFlags& flags);

// Gives the ports for clients equal shares of the `files` that the process may open.
paxos::Status ShareFiles(std::size_t files, RunPlan& plan);

}  // namespace lockservice
