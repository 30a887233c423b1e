#include "sim/real/real_servers.h"

#include "sim/real/machine_deployment.h"
#include "sim/real/run.h"

namespace paxos::sim {

int RunRealServersCommandLine(const MachineTest<>& test, int argc, char** argv) {
  const auto kind_of = [](const MachineTest<>& of) {
    return real::RealKind(of.name,
                          [of](real::World& world) { return real::MakeServices(world, of); });
  };
  return detail::RunTestCommandLine({"SimulateRealServers", "50", kind_of}, test, argc, argv);
}

}  // namespace paxos::sim
