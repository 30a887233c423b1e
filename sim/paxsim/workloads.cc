#include "sim/paxsim/workloads.h"

#include "sim/ledger.h"
#include "sim/locks/world.h"
#include "sim/paxsim/service.h"
#include "sim/paxsim/versions.h"

namespace paxos::sim {
namespace {

// A change of members must end without the help of commands, so some of its runs have next to none.
LedgerOptions LedgerOptionsOf(const Swarm& swarm) {
  LedgerOptions options{.reports_stale_reads = true};
  const bool is_idle = Chance(swarm.seed).Of(Subject::kMembers, 3).Chance(1, 3);
  if (swarm.spares > 0 && is_idle) options.skipped = 990'000;
  return options;
}

WorkloadKind LedgerKind() {
  WorkloadKind kind;
  kind.name = "ledger";
  kind.make = [](const Swarm& swarm) {
    return std::make_unique<LedgerWorkload>(LedgerOptionsOf(swarm));
  };
  kind.percent = 20;  // it takes little of the time, and finds consensus bugs fastest
  kind.figures = {{"reads", "reads"}, {"stale_reads", "stale reads"}};
  return kind;
}

}  // namespace

const Workloads& PaxsimWorkloads() {
  static const Workloads workloads(
      "paxsim", {LockKind(), LedgerKind(), DoorKind(), ServiceKind(), VersionsKind()});
  return workloads;
}

}  // namespace paxos::sim
