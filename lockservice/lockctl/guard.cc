// guard: a command that touches a resource, let in by its fencing token (S05).
#include "lockservice/guard/guard.h"

#include "lockservice/lockctl/keeper/execute.h"
#include "lockservice/lockctl/lockctl.h"
#include "lockservice/lockctl/signals.h"

namespace lockservice {
namespace {

ExitCode ExitCodeOfRefusal(const paxos::Status& why) {
  if (why.code() == paxos::ErrorCode::kTimeout) return ExitCode::kTryLater;
  if (why.code() == paxos::ErrorCode::kInvalidArgument) return ExitCode::kUsage;
  return ExitCodeOf(why);
}

}  // namespace

// CMD takes this process's place, so its exit status and signals are its own.
int RunGuarded(const GuardFlags& flags) {
  auto guard = Guard::EnterAs(flags.file, flags.entry, flags.wait);
  if (!guard.has_value()) return Fail(ExitCodeOfRefusal(guard.error()), guard.error().message());
  if (paxos::Status kept = guard->KeepAcrossExec(); !kept.ok())
    return Fail(ExitCodeOf(kept), kept.message());
  std::vector<std::string> words = flags.command;
  RestorePipeSignal();
  Execute(PointersTo(words).data());
}

}  // namespace lockservice
