// What a restore has to do, as it follows from a survey and the backups alone.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "service/fleet/creation_plan.h"
#include "service/tools/state_facts.h"

namespace paxos::service::detail {

// What the backups have of one group.
struct BackupToRestore {
  std::optional<StateCandidate> file{};   // none: the group has no backup
  bool is_named = false;                  // the operator has chosen this file
  std::optional<InstanceKey> instance{};  // none: no list says whose it is
  std::vector<std::string> homes{};       // where that instance was
};

// A host that may have a directory of a lost group.
struct Survivor {
  const HostInfo* host = nullptr;
  InstanceKey instance{};
};
// Those with a replica, and after an interrupted restore those that have set theirs aside.
std::vector<Survivor> SurvivorsOf(const FleetSurvey& survey, const std::string& name);
// The groups that have no majority of directories, but a survivor.
std::vector<std::string> LostGroupsWithSurvivors(const FleetSurvey& survey);

struct RestorePlan {
  // Those with an entry in `endings` have no origin yet, since their states are still to be chosen.
  std::vector<NewGroup> groups{};
  std::map<std::string, Register> endings{};  // by group: the instances that it replaces
  std::vector<std::string> kept{};            // groups that are not lost
  std::vector<std::string> deleted{};         // since the backup, and not asked for by name
  std::vector<Status> refusals{};             // each of one group
};

// `survey` knows the register of the backups too. kUnavailable says that a later survey may do.
Result<RestorePlan> PlanRestore(const FleetSurvey& survey,
                                const std::map<std::string, BackupToRestore>& backups,
                                const Restoration& wish);

// In which a group begins whose state ends at `last_index`.
Result<std::uint64_t> EpochOfRestore(const FleetSurvey& survey, const std::string& name,
                                     CommandIndex last_index, const Restoration& wish);

}  // namespace paxos::service::detail
