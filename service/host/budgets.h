// A group's share of its host's memory and disk. The shares are equal and fixed, so no group can
// take another one's.
#pragma once

#include "quorate/host.h"

namespace paxos::service::detail {

// Lowers the group's bounds to its share, and gives it the host's reserve on the disk.
void FitToBudgets(const HostOptions& host, ServiceOptions& group);

}  // namespace paxos::service::detail
