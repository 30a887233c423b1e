// Has the states of a running cluster compared (paxos/session/comparison_requests.h). It waits on
// the calling thread.
#pragma once

#include "paxos/compare/comparison.h"
#include "service/tools/download.h"

namespace paxos::service::detail {

// A member has `source.patience` to reach the slot, and ten minutes to save its state. If one was
// busy, all are compared again, twice at most. A fork is told even if nobody leads. Errors say what
// each server answered. kNotPermitted: one has refused.
Result<StateComparison> VerifyStates(const BackupSource& source);

}  // namespace paxos::service::detail
