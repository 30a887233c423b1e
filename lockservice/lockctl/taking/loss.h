// What `run` finds out and says when it has had to end its command.
#pragma once

#include "lockservice/lockctl/cluster.h"
#include "lockservice/lockctl/ending.h"

namespace lockservice {

// Call it when all of the command has ended. Lets the lock pass on, and returns the exit code.
int ExplainLoss(Cluster& cluster, const RunFlags& flags, const Ending& ending);

}  // namespace lockservice
