// What very many sessions or locks cost the servers:
//
//   sessions   each holds a lock and is kept alive: the leader's share of a core
//   expiry     each holds a lock, and all expire at once: the latency of other clients
//   locks      each has a note: the memory of a server
//   replace    each has a note, and a follower loses its disk: the time until it votes again, and
//              the latency of other clients
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "tests/rig/cluster.h"
#include "tests/rig/load/load.h"

namespace bench {

struct MassOptions {
  std::string what{};
  std::uint32_t count = 0;
  rig::LoadOptions load{};     // its rate is that of the other clients of `expiry` and `replace`
  paxos::Duration measured{};  // by `sessions`, and before each replacement
  std::function<bool()> is_interrupted = [] { return false; };
  std::uint32_t repeat = 1;  // replacements
  // The new server yields the processors until it votes, as if it had a machine of its own.
  bool has_idle_joiner = false;
};

// The result line. The cluster must be new.
paxos::Result<std::string> MeasureMass(paxos::net::Runtime& runtime, rig::Cluster& cluster,
                                       const MassOptions& options);
// The fields of that line for `replace`.
paxos::Result<std::string> MeasureReplacements(paxos::net::Runtime& runtime, rig::Cluster& cluster,
                                               const MassOptions& options);

}  // namespace bench
