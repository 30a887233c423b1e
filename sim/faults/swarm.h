// What a seed makes of a run. Most classes of faults are on in about half of the seeds, each as
// mild or as harsh as the seed says (on a logarithmic scale), limits are tiny in half of them: two
// rare things meet only if each is common somewhere (swarm testing, Groce et al., ISSTA 2012).
#pragma once

#include <optional>
#include <vector>

#include "paxos/election/pings.h"
#include "paxos/options.h"
#include "sim/faults/clock_swarm.h"
#include "sim/faults/fault.h"
#include "sim/world/chance.h"
#include "sim/world/disk.h"
#include "sim/world/network.h"
#include "sim/world/sockets.h"

namespace paxos::sim {

struct Swarm {
  std::uint64_t seed = 0;
  FaultClasses classes{};
  std::size_t nodes = 3;
  ReplicaOptions replica{};  // self, membership, seed and life are each node's own
  NetworkOptions network{};
  SocketOptions sockets{};
  DiskOptions disk{};
  ClockDrift drift{};                  // what is assumed of clocks
  std::vector<ClockOptions> clocks{};  // one per node
  Duration turn_max{};                 // how long a turn may take
  Duration timer_late_max{};           // how late a timer may be
  Duration noise{};                    // faults end here, and the cluster is healed
  Duration healing_max{};              // within which consensus must work again then
  // Nodes notice that time passes: what nobody answers is given up, and so after the healing one
  // may be deaf, or come back late.
  bool has_timeouts = true;
  std::vector<Fault> faults{};  // in order of time
  // Unfit disks may be a majority: then the cluster must stop.
  bool exceeds_atlas = false;
  // Of the faults that hit single messages only these happen; none: as chance has it.
  std::optional<std::vector<Fault>> strikes{};
  // Machines that may join. Their ids follow those of the `nodes` founders.
  std::size_t spares = 0;
  bool has_two_versions = false;  // as the workload says

  [[nodiscard]] std::size_t machines() const { return nodes + spares; }
};

struct SwarmOptions {
  FaultClasses allowed = FaultClasses::All();
  Duration noise_min = seconds{100};
  Duration noise_max = seconds{190};
  std::optional<std::size_t> nodes{};  // none: 1 to 7
  // How clocks run. What README promises to bear is said again here: were the code's own default
  // smaller, it would show.
  ClockDrift drift{.parts = 1, .per = 100};
};

Swarm DrawSwarm(std::uint64_t seed, const SwarmOptions& options);

inline bool HasPings(const Swarm& swarm) {
  return swarm.classes.Has(FaultClass::kPings) && swarm.network.style == LinkStyle::kStreams &&
         swarm.has_timeouts;
}

// How much later a leader may repeat an Accept in this run, or be missed when it hangs or resigns.
inline Duration RestMax(const Swarm& swarm) {
  return HasPings(swarm) ? paxos::detail::kRestMax : Duration{};
}

// Within which a leader repeats an Accept that a voter on a working link has dropped.
inline Duration TimeToRepeat(const ReplicaOptions& options) {
  return options.retransmit_interval + 2 * options.heartbeat_interval;
}

}  // namespace paxos::sim
