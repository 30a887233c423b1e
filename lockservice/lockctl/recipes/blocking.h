// How commands use the blocking classes of lockservice/client, in which the recipes are written.
// Each function returns an exit code, and has said why.
#pragma once

#include <functional>
#include <stop_token>

#include "lockservice/client/session_io.h"
#include "lockservice/lockctl/command.h"
#include "lockservice/lockctl/recipes/time_limit.h"

namespace lockservice {

struct WaitFlags {
  std::optional<std::chrono::milliseconds> wait{};
  std::chrono::milliseconds ttl = AcquireFlags{}.ttl;
};
void AddWaitWords(Options& options, WaitFlags& flags);

using SessionWork = std::function<int(Session&, const WaitOptions&)>;
// Does `work` in a session of its own. INT, TERM and HUP cancel its waits, so that the session is
// closed and leaves nothing behind. A second signal ends the process at once. `work` is told what
// is left of -w, and must keep to it with a TimeLimit, since the session outlasts absent servers.
int InSession(const Settings& settings, const WaitFlags& flags, const SessionWork& work);

// Calls `step` until it has printed `count` things; it returns how many, at most its argument. Once
// servers have answered, it outlasts their absence.
int Follow(const Settings& settings, std::uint64_t count,
           const std::function<paxos::Result<std::uint64_t>(std::uint64_t)>& step);
SessionOptions SessionOptionsFor(const Settings& settings);

int FailWith(const Settings& settings, const paxos::Status& why);
// The same for a commit. If a lock is in the way, it says all about its holders.
int FailToCommit(const Settings& settings, const paxos::Status& why,
                 const std::optional<Denied>& denied);

}  // namespace lockservice
