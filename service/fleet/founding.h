// Has hosts found groups, empty or with a backup.
#pragma once

#include <vector>

#include "service/fleet/claims.h"
#include "service/fleet/creation_plan.h"

namespace paxos::service::detail {

// Orders each founder to make its directory. If one refuses, the others undo theirs.
Status FoundOnHosts(const Surveyor& surveyor, const FleetSurvey& survey, const Claims& claims,
                    const NewGroup& group);
void UndoOnHosts(const Surveyor& surveyor, const FleetSurvey& survey, const Claims& claims,
                 const NewGroup& group);
// Waits until all founders serve, and enters the groups into the register.
Result<FleetSurvey> AwaitFounding(const Surveyor& surveyor, const std::vector<NewGroup>& groups);

}  // namespace paxos::service::detail
