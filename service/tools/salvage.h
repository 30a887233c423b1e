// Makes a backup of the directory of a stopped server, for Salvage (admin.h), `lockd salvage` and
// hosts. It works on scratch copies, and takes the latest state that the directory's sound parts
// give.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "paxos/core/genesis.h"
#include "paxos/state_machine.h"
#include "quorate/admin.h"
#include "service/tools/state_facts.h"

namespace paxos::service::detail {

using MachineUse = std::function<Status(StateMachine& machine)>;

// A directory, and how its program reads it.
struct SalvageSource {
  std::string directory{};
  std::optional<Genesis> genesis{};  // none: the file `members` says it, if anything does
  std::uint32_t machine_level = 1;   // that this program understands
  // Calls `use` with a new machine in its first state, whose database is not open yet.
  std::function<Status(const MachineUse& use)> with_machine{};
};

// `options` and `make_machine` must outlive the result. kForeign: it is no Service's directory.
Result<SalvageSource> SourceOfService(
    const std::string& directory, const ServiceOptions& options,
    const std::function<std::unique_ptr<ServiceMachine>()>& make_machine);

// Writes whatever state there is over `path`, however short or wrong. kNotFound: the directory has
// never had a call. The other errors are those of Salvage.
Result<StateFacts> SalvageDirectory(const SalvageSource& source, const std::string& path);

// Whether it has a file that only a Service or a Host writes.
bool IsDirectoryOfService(const std::string& directory);

}  // namespace paxos::service::detail
