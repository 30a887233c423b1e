// A slice of the backlog that a worker does outside the node's turns (session/worker.h). The loop
// fills it, the worker adds the results, and the node's next Drain takes these in as if it had
// called the state machine itself. So events, replies and digests have one path.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <vector>

#include "paxos/apply/backlog.h"
#include "paxos/state_machine.h"

namespace paxos::detail {

// What a checkpoint or a save gives. The state is null unless the step saves.
using Saved = Result<std::unique_ptr<FrozenState>>;

struct Loan {
  Instant since{};
  // While this is true, the loop touches neither the state machine nor the fields below.
  bool is_out = false;

  // The work is these slots, or one checkpoint or save.
  std::vector<Delivery> deliveries{};
  std::optional<StateStep> step{};

  std::vector<Applied> applied{};  // one for each command that the slice had time for
  std::size_t taken = 0;           // how many of them the node has taken in
  std::optional<Saved> saved{};
};

}  // namespace paxos::detail
