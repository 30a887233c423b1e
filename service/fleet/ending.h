// Ends groups, and retires hosts and users. Each is an entry of the register, which the hosts then
// obey by themselves, also those that hear of it later.
#pragma once

#include <string>

#include "quorate/admin.h"
#include "service/fleet/surveyor.h"

namespace paxos::service::detail {

// Each host with a replica of that name can set it aside.
Status CheckCanEnd(const FleetSurvey& survey, const std::string& group);
// Waits until no host that answers has an ended replica of these names, or one that cannot be read.
Result<FleetSurvey> AwaitSetAside(const Surveyor& surveyor, const AdminClient::Names& groups);

}  // namespace paxos::service::detail
