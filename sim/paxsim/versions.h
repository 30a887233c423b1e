// The workload `versions`: a typed bank that is upgraded amid the faults (machine/banks.h).
#pragma once

#include "sim/tools/workloads.h"

namespace paxos::sim {

WorkloadKind VersionsKind();

}  // namespace paxos::sim
