// What a restore has to do, as it follows from a survey and the backups alone.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "net/service/fleet/creation_plan.h"

namespace paxos::service::detail {

// A backup whose file is whole.
struct BackupToRestore {
  std::string file{};
  std::uint32_t checksum = 0;
  CommandIndex last_index{};
  std::optional<InstanceKey> instance{};  // none: no list says whose it is
  std::vector<std::string> homes{};       // where that instance was
};

struct RestorePlan {
  std::vector<NewGroup> groups{};
  std::map<std::string, Register> endings{};  // by group: the instances that it replaces
  std::vector<std::string> kept{};            // groups that are not lost
  std::vector<std::string> deleted{};         // since the backup, and not asked for by name
  std::vector<Status> refusals{};             // each of one group
};

// `survey` knows the register of the backups too. kUnavailable says that a later survey may do.
Result<RestorePlan> PlanRestore(const Survey& survey,
                                const std::map<std::string, BackupToRestore>& backups,
                                const Restoration& wish);

}  // namespace paxos::service::detail
