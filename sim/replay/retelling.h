// A failing run told again as a transcript that `tests/scenarios` plays: commands to a few
// replicas, as few as the failure takes, and what was seen.
//
// What happened is done again to the real nodes of the exhaustive search (exhaust/stage.h), step by
// step and judged by its judges; steps that cannot be taken are passed over. Once a rule breaks,
// what is not needed is left out: single steps, whole ballots, whole slots of the log.
//
// It cannot be told if the failure takes what that stage lacks: clients and sessions, reads,
// clocks, disks that fail, peers that lie.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "sim/exhaust/exhaust.h"
#include "sim/replay/chronicle.h"

namespace paxos::sim {

struct RetellingOptions {
  std::uint32_t nodes = 3;  // at most kExhaustNodesMax
  std::uint32_t alpha = 1;
  Doctored doctored = Doctored::kNothing;
  // Asked between attempts. A search that finds nothing ends only here.
  std::function<bool()> is_late = [] { return false; };
};

struct Retelling {
  std::string transcript{};
  std::size_t steps = 0;
  Violation violation{};  // what breaks there: it may show earlier than in the run
};

// None: no rule breaks.
std::optional<Retelling> Retell(const std::vector<Happening>& happenings,
                                const RetellingOptions& options);

}  // namespace paxos::sim
