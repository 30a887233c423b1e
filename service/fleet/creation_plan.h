// What a `create` has to do, as it follows from a survey alone, on the terms of plans.h.
#pragma once

#include <string>
#include <vector>

#include "service/common/epoch.h"
#include "service/fleet/placement.h"
#include "service/fleet/plans.h"

namespace paxos::service::detail {

struct NewGroup {
  std::string name{};
  std::vector<MemberInfo> founders{};
  Origin origin{};
};

// Of `groups`, those that are missing, or whose founding was interrupted.
Result<std::vector<NewGroup>> PlanCreation(const FleetSurvey& survey,
                                           const AdminClient::Names& groups,
                                           const Placement& placement);
// For a group of the survey that is not founded. Its origin is left empty.
Result<NewGroup> PlanRestOfFounding(const FleetSurvey& survey, const std::string& name);
// The highest that an instance of the name has had.
std::uint64_t LastEpochOf(const FleetSurvey& survey, const std::string& name);
// For a group of the survey: nothing is chosen in it, and its silent founders are no majority.
Status CheckHasNeverServed(const FleetSurvey& survey, const std::string& name);

}  // namespace paxos::service::detail
