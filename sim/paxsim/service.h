// The workload `service`: a typed machine behind the shipped ApplyScheduler. It has three levels,
// waiting calls, a timer and events. In half of the seeds its state is on disk.
#pragma once

#include "sim/tools/workloads.h"

namespace paxos::sim {

WorkloadKind ServiceKind();

}  // namespace paxos::sim
