// The simulator for the shipped programs: docs/internals/real-simulator.md.
#include "sim/machine/banks.h"
#include "sim/real/machine_deployment.h"
#include "sim/real/realsim/ledgers.h"
#include "sim/real/realsim/locks.h"
#include "sim/real/run.h"
#include "sim/tools/command_line.h"

int main(int argc, char** argv) {
  using namespace paxos::sim;
  using namespace paxos::sim::real;
  const WorkloadKind hosts =
      RealKind("hosts", [](World& world) { return MakeHosts(world, DrawLedger(world.plan)); });
  WorkloadKind services = RealKind(
      "services", [](World& world) { return MakeServices(world, DrawLedger(world.plan)); });
  services.percent = 20;
  WorkloadKind fleet =
      RealKind("fleet", [](World& world) { return MakeFleet(world, DrawLedger(world.plan)); });
  fleet.percent = 15;
  WorkloadKind locks = RealKind("locks", MakeLockServers);
  locks.percent = 15;
  WorkloadKind versions = RealKind("versions", [](World& world) {
    const bool has_hosts = world.plan.chance.Of(Subject::kShare, 1).Chance(1, 2);
    return (has_hosts ? MakeHosts : MakeServices)(world, banks::DrawUpgrade(world.plan.chance));
  });
  versions.percent = 10;
  const auto any_program = [](World& world) {
    const std::uint64_t kind = world.plan.chance.Of(Subject::kShare, 1).Below(3);
    if (kind == 0) return MakeLockServers(world);
    return (kind == 1 ? MakeHosts : MakeServices)(world, DrawLedger(world.plan));
  };
  WorkloadKind disasters = RealKind("disasters", [any_program](World& world) {
    world.has_disasters = true;
    return any_program(world);
  });
  disasters.percent = 10;
  WorkloadKind sole = RealKind("sole", [any_program](World& world) {
    world.has_sole_voter = true;
    return any_program(world);
  });
  sole.percent = 5;
  return RunCommandLine(Workloads("realsim", {hosts, services, locks, fleet, versions, disasters,
                                              sole, NarrowKind()}),
                        {argv + 1, argv + argc});
}
