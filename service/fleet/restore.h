// AdminClient::Restore. docs/internals/fleet.md says why each step can be interrupted.
//
//   1. claim the hosts, and plan          nothing has changed
//   2. choose each group's state          hosts salvage the replicas that are left
//   3. send the states to the founders    each shows that its program can load them
//   4. end the old instances              what is left of them is set aside
//   5. found the new ones, and wait       they enter the register
#pragma once

#include "quorate/admin.h"
#include "service/fleet/surveyor.h"

namespace paxos::service::detail {

Result<AdminClient::Names> RestoreGroups(const Surveyor& surveyor, const Restoration& wish);

}  // namespace paxos::service::detail
