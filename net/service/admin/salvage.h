// Makes a backup of the directory of a stopped server, for Salvage (admin.h) and `lockd salvage`.
// It works on scratch copies, and takes the latest state that the directory's sound parts give.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "paxos/members/genesis.h"
#include "paxos/state_machine.h"
#include "quorate/admin.h"

namespace paxos::service::detail {

using MachineUse = std::function<Status(StateMachine& machine)>;

struct SalvageSource {
  std::string directory{};
  std::optional<Genesis> genesis{};  // none: the file `members` says it, if anything does
  std::uint32_t machine_level = 1;   // that this program understands
  // Calls `use` with a new machine in its first state, whose database is not open yet.
  std::function<Status(const MachineUse& use)> with_machine{};
  SalvageOptions options{};
  std::string loss_option{};  // the user's name for `options.accepts_loss`
};

// The errors are those of Salvage.
Result<SalvageInfo> SalvageInto(const std::string& path, const SalvageSource& source);

// Two lines that say how to choose among several backups.
std::string DescribeRank(const SalvageInfo& info);

// Whether it has a file that only a Service or a Host writes.
bool IsDirectoryOfService(const std::string& directory);

}  // namespace paxos::service::detail
