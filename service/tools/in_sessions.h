// A user's state machine as a server has it, for the tools that work on a stopped directory.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "quorate/options.h"
#include "service/group/group.h"
#include "service/group/watched_machine.h"

namespace paxos::service::detail {

inline void LogNothing(Severity /*severity*/, const std::string& /*line*/) {}

// Gives `use` the machine inside its sessions, as a server has it.
template <class Use>
auto InSessions(const ServiceOptions& options, std::unique_ptr<ServiceMachine> machine, Use use,
                const Log& log = LogNothing)
    -> decltype(use(std::declval<SessionTable&>(), std::declval<WatchedMachine&>())) {
  if (machine == nullptr) return Status(ErrorCode::kInvalidArgument, "the state machine is null");
  if (Status valid = options.tuning.sessions.Validate(); !valid.ok()) return valid;
  WatchedMachine watched(std::move(machine), log);
  SessionTable sessions(options.tuning.sessions, watched);
  try {
    return use(sessions, watched);
  } catch (...) {
    return StatusOfException();
  }
}

inline ServiceOptions WithLevelOf(ServiceOptions options, const ServiceMachine* machine) {
  if (machine != nullptr) options.machine_level = LevelOf(options, *machine);
  return options;
}

}  // namespace paxos::service::detail
