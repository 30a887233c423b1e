// guard: a command that touches a resource, let in by its fencing token (S05).
#include "lockservice/guard/guard.h"

#include <fstream>
#include <sstream>

#include "lockservice/guard/marks.h"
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

// A reader that forgot -s makes the other readers stale. The file is read without its lock, which a
// writer may hold: it is complete before it gets its name.
std::string RefusalText(const GuardFlags& flags, const paxos::Status& why) {
  if (why.code() != paxos::ErrorCode::kConflict || flags.entry.mode != Mode::kShared)
    return why.message();
  std::ostringstream text;
  text << std::ifstream(flags.file).rdbuf();
  const auto marks = ParseGuardMarks(text.str());
  const bool is_by_writer = marks.has_value() && marks->contains(Mode::kExclusive) &&
                            marks->at(Mode::kExclusive) == MarkAgainst(*marks, Mode::kShared);
  return why.message() +
         (is_by_writer ? " as a writer; a holder that only reads must enter with -s" : "");
}

}  // namespace

// CMD takes this process's place, so its exit status and signals are its own.
int RunGuarded(const GuardFlags& flags) {
  auto guard = Guard::EnterAs(flags.file, flags.entry, flags.wait);
  if (!guard.has_value())
    return Fail(ExitCodeOfRefusal(guard.error()), RefusalText(flags, guard.error()));
  if (paxos::Status kept = guard->KeepAcrossExec(); !kept.ok())
    return Fail(ExitCodeOf(kept), kept.message());
  std::vector<std::string> words = flags.command;
  RestorePipeSignal();
  Execute(PointersTo(words).data());
}

}  // namespace lockservice
