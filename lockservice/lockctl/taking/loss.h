// What `run` finds out and says when it has lost its lock. Call these when all of the command has
// ended. They let the lock pass on, and return the exit code.
#pragma once

#include <optional>

#include "lockservice/lockctl/cluster.h"
#include "lockservice/lockctl/ending.h"
#include "lockservice/lockctl/taking/breakage.h"

namespace lockservice {

// What became of a command under a lock.
struct Supervised {
  Ending ending;
  std::optional<Breakage> breakage{};  // a break that lockctl has heard of, or its max-hold
  bool is_overdue = false;             // it was ended because of its max-hold
  bool has_stalled = false;            // lockctl did not run in time, so the keeper ended it
  paxos::Instant ended_at{};
};

// lockctl or its keeper has ended the command.
int ExplainLoss(Cluster& cluster, const RunFlags& flags, const Supervised& run);

// The command has ended by itself with `status`, and a call has been made since. Nothing, and no
// word, unless that was refused because of a break, or because the session was ended.
std::optional<int> ExplainLateLoss(Cluster& cluster, const RunFlags& flags, int status);

}  // namespace lockservice
