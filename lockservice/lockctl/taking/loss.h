// What `run` finds out and says when it has lost its lock. Call these when all of the command has
// ended. They let the lock pass on, and return the exit code.
#pragma once

#include <optional>

#include "lockservice/lockctl/cluster.h"
#include "lockservice/lockctl/ending.h"
#include "lockservice/lockctl/taking/breakage.h"

namespace lockservice {

// lockctl has ended the command. `known` is a break that it has heard of, or its max-hold.
int ExplainLoss(Cluster& cluster, const RunFlags& flags, const Ending& ending,
                const std::optional<Breakage>& known);

// The command has ended by itself with `status`, and a call has been made since. Nothing, and no
// word, unless that was refused because of a break, or because the session was ended.
std::optional<int> ExplainLateLoss(Cluster& cluster, const RunFlags& flags, int status);

}  // namespace lockservice
