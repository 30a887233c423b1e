// Joins runs of real servers to the commands of tools/.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "sim/real/deployment.h"
#include "sim/tools/workloads.h"

namespace paxos::sim::real {

// Is called in the director of each run.
using MakeDeployment = std::function<std::unique_ptr<Deployment>(World& world)>;

WorkloadKind RealKind(std::string name, MakeDeployment make);
// See narrow.h.
WorkloadKind NarrowKind();

}  // namespace paxos::sim::real
