#include "sim/members/swarm.h"

#include <algorithm>
#include <utility>

#include "sim/faults/program_versions.h"
#include "sim/faults/read_leases.h"

namespace paxos::sim {
namespace {

// With a small alpha a change takes effect while the slots around it are still open.
std::uint32_t DrawAlphaOfChanges(Random& random) {
  const bool is_tiny = random.Chance(1, 2);
  return static_cast<std::uint32_t>(is_tiny ? random.Between(1, 3) : LogUniform(random, 4, 64));
}

// A change needs a leader for a while, which the usual storms seldom leave. So most seeds keep only
// some of their other faults. The changes bring more (ambush.h).
void MakeRoomForChanges(Random& random, std::vector<Fault>& faults) {
  const std::uint64_t one_in = std::uint64_t{1} << random.Below(5);
  std::erase_if(faults, [one_in](const Fault& fault) {
    if (fault.what == FaultClass::kMembers) return false;
    const bool is_partition = fault.what == FaultClass::kPartition;
    return fault.choice % (is_partition ? std::min<std::uint64_t>(one_in, 2) : one_in) != 0;
  });
}

// [U3] Upgrades need streams, which bear less loss, and a change of version is a crash.
void FitToTwoVersions(Swarm& swarm) {
  swarm.has_two_versions = swarm.network.programs_differ = true;
  swarm.classes.Add(FaultClass::kUpgrade);
  swarm.classes.Add(FaultClass::kCrash);
  if (std::exchange(swarm.network.style, LinkStyle::kStreams) != LinkStyle::kStreams)
    swarm.network.link.loss /= 30;
}

}  // namespace

Swarm FittedTo(const Workload& workload, Swarm swarm) {
  if (workload.HasTwoVersions()) FitToTwoVersions(swarm);
  ReplicaOptions& replica = swarm.replica;
  for (std::size_t* bytes :
       {&replica.batch_bytes_max, &replica.window_bytes_max, &replica.pending_bytes_max})
    *bytes = std::max(*bytes, workload.SlotBytesMin());
  const ReadLeaseUse leases = workload.UsesReadLeases();
  if (leases == ReadLeaseUse::kNever ||
      (leases == ReadLeaseUse::kWithGoodClocks && MayReadStale(swarm)))
    swarm.classes.Remove(FaultClass::kReadLeases);
  // [U1] A member that dies before its upgrade would leave the log full for good.
  if (!workload.BearsFullLog() || !workload.KeepsSnapshots() || HasUpgrades(swarm))
    swarm.classes.Remove(FaultClass::kFullLog);
  if (swarm.classes.Has(FaultClass::kFullLog)) {
    Random random = Chance(swarm.seed).Of(Subject::kAim, 1);
    swarm.replica.log_bytes_max = LogUniform(random, 16 * 1024, 64 * 1024);
    swarm.disk.snapshots_fail = true;
    swarm.disk.saves_per_failure = 4;
  }
  if (!workload.BearsSlices()) swarm.classes.Remove(FaultClass::kSlowMachine);
  if (swarm.classes.Has(FaultClass::kSlowMachine) && swarm.classes.Has(FaultClass::kTinyKnobs)) {
    Random random = Chance(swarm.seed).Of(Subject::kSlice);
    swarm.replica.backlog_bytes_max = LogUniform(random, 2 * 1024, 64 * 1024);
    swarm.replica.backlog_wait_max = LogUniform(random, milliseconds{50}, seconds{1});
  }
  if (!workload.ChangesMembers() || !workload.KeepsSnapshots() || !swarm.has_timeouts) {
    swarm.spares = 0;
    std::erase_if(swarm.faults, [](const Fault& fault) {
      return fault.what == FaultClass::kMembers || fault.what == FaultClass::kHandover;
    });
  }
  if (swarm.spares == 0) return swarm;
  Random random = Chance(swarm.seed).Of(Subject::kMembers, 4);
  swarm.replica.alpha = std::min(swarm.replica.alpha, DrawAlphaOfChanges(random));
  const bool are_faults_given = swarm.strikes.has_value();
  if (!are_faults_given) MakeRoomForChanges(random, swarm.faults);
  return swarm;
}

}  // namespace paxos::sim
