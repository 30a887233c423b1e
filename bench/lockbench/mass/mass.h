// What very many sessions or locks cost the servers:
//
//   sessions   each holds a lock and is kept alive: the leader's share of a core
//   expiry     each holds a lock, and all expire at once: the latency of other clients
//   locks      each has a note: the memory of a server
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "bench/lockbench/cluster.h"
#include "bench/lockbench/load.h"

namespace bench {

struct MassOptions {
  std::string what{};
  std::uint32_t count = 0;
  LoadOptions load{};          // its rate is that of the other clients of `expiry`
  paxos::Duration measured{};  // by `sessions`
  std::function<bool()> is_interrupted = [] { return false; };
};

// The result line. The cluster must be new.
paxos::Result<std::string> MeasureMass(paxos::net::Runtime& runtime, const Cluster& cluster,
                                       const MassOptions& options);

}  // namespace bench
