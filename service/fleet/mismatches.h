// Compares what hosts have with what their register says.
#pragma once

#include <string>
#include <vector>

#include "net/service/survey.h"

namespace paxos::service::detail {

// A group that has a name, and has not ended.
struct LivingInstance {
  InstanceKey key{};
  InstanceRecord record{};               // without homes if neither register nor replica tells them
  std::vector<const HostInfo*> hosts{};  // that answer, and have a directory of it
};
// Those in the register, and those that hosts have.
std::vector<LivingInstance> LivingInstancesOf(const FleetSurvey& survey, const std::string& name);
// All instances of the name were deleted, and there is one.
bool IsDeleted(const FleetSurvey& survey, const std::string& group);

// Sorts the hosts, and works out the groups and how they differ from `known`.
FleetSurvey SurveyOf(std::vector<HostInfo> hosts, Register known = {});
// Fills Survey::mismatches, and HostInfo::is_in_use of hosts that have lost their groups.
void CompareWithRegister(FleetSurvey& survey);
// The first of the mismatches, and how many there are. Only that of `only`, unless that is empty.
Status CheckMatchesRegister(const Survey& survey, const std::string& only = {});
// kConflict. Twins may be of two installations, which a command must not join by the way.
Status CheckHasNoTwins(const FleetSurvey& survey);
// kConflict. Hosts that were empty are apart until the command that founds their first groups has
// ended. So they pass if `founded` names all their groups, as when that command is run again.
Status CheckIsOneFleet(const FleetSurvey& survey, const std::vector<std::string>& founded = {});
// kConflict: a name would stand for two groups or hosts, or would retire a host that is in use.
Status CheckCanMergeFleets(const FleetSurvey& survey);

// "a, b, c"
std::string ListOfNames(const std::vector<std::string>& names);

}  // namespace paxos::service::detail
