// Runs one simulation: faults strike, then they end and the cluster must recover. Judges all of it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/faults/swarm.h"
#include "sim/judges/violation.h"
#include "sim/world/cluster.h"
#include "sim/world/spectator.h"

namespace paxos::sim {

struct RunReport {
  Swarm swarm{};
  std::uint64_t hash = 0;    // of the trace
  std::uint64_t events = 0;  // run by the queue
  Time end{};
  std::uint64_t commands = 0;  // in G
  std::uint64_t void_entries = 0;
  Cluster::Totals cluster{};
  Network::Totals network{};
  std::vector<Fault> faults{};  // that happened
  std::optional<Violation> violation{};
};

// Runs `swarm` under `workload`, which must be fresh. An exception goes on to the caller; only with
// Workload::audited is a std::exception reported as a violation.
RunReport Simulate(const Swarm& swarm, Workload& workload,
                   const std::vector<Spectator*>& spectators = {});

}  // namespace paxos::sim
