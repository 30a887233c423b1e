#include "lockservice/lockctl/taking/nesting.h"

#include <unistd.h>

#include <cstdlib>
#include <sstream>

#include "lockservice/lockctl/keeper/descendants.h"

namespace lockservice {
namespace {

constexpr const char* kVariable = "LOCK_RUNS";

std::string EnclosingRuns() {
  const char* const runs = std::getenv(kVariable);
  return runs == nullptr ? "" : runs;
}

// Whether this process descends from the command of `run`, also in a session of its own. A daemon
// does not: it is a child of the keeper, which is a child of `run` and in its session.
bool DescendsFromCommandOf(pid_t run) {
  const Processes all = AllProcesses().value_or(Processes{});
  bool is_commands = false;
  for (auto each = all.find(getpid()); each != all.end(); each = all.find(each->second.parent)) {
    if (each->second.parent == run) return is_commands;
    is_commands = is_commands || each->second.session == getsid(run);
  }
  return false;
}

}  // namespace

std::string RunsWith(paxos::SessionId session) {
  const std::string outer = EnclosingRuns();
  return outer + (outer.empty() ? "" : ",") + std::to_string(session.value()) + ':' +
         std::to_string(getpid());
}

bool IsUnderRun() { return !EnclosingRuns().empty(); }

bool IsAwaitedByHolder(paxos::SessionId holder) {
  std::istringstream runs(EnclosingRuns());
  std::uint64_t session = 0;
  pid_t process = 0;
  for (char colon = 0; runs >> session >> colon >> process; runs.ignore())
    if (session == holder.value() &&
        (getsid(process) == getsid(0) || DescendsFromCommandOf(process)))
      return true;
  return false;
}

}  // namespace lockservice
