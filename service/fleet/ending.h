// Ends groups, and retires hosts and users. Each is an entry of the register, which the hosts then
// obey by themselves, also those that hear of it later.
#pragma once

#include <functional>
#include <string>

#include "quorate/admin.h"
#include "service/fleet/surveyor.h"

namespace paxos::service::detail {

// As in AdminClient.
Result<AdminClient::Names> DeleteGroups(const Surveyor& surveyor, const AdminClient::Names& groups,
                                        const std::string& instance);
Result<AdminClient::Names> AbandonGroup(const Surveyor& surveyor, const std::string& group,
                                        AdminClient::Loss loss);
Result<std::string> RetireHost(const Surveyor& surveyor, const std::string& host,
                               AdminClient::IfUnknown if_unknown);
Result<std::string> RetireUser(const Surveyor& surveyor, const std::string& user,
                               AdminClient::IfUnknown if_unknown);

// Each host with a replica of that name can set it aside.
Status CheckCanEnd(const FleetSurvey& survey, const std::string& group);
// Waits until no host that answers has an ended replica of these names, or one that cannot be read.
Result<FleetSurvey> AwaitSetAside(const Surveyor& surveyor, const AdminClient::Names& groups);

}  // namespace paxos::service::detail
