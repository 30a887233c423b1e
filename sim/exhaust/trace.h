// A path of the exhaustive search as a transcript (tests/paxos/scenario.h): commands that
// tests/scenarios understands, and what was seen.
#pragma once

#include <string>
#include <vector>

#include "sim/exhaust/nodes.h"

namespace paxos::sim {

// "Accept ballot=1.1 slot=1 prefix=0": the kind and the leading fields that are plain.
std::string PatternOf(const Message& message);

// Takes the steps again, from the start. The last one may break a rule.
std::string TraceText(const ExhaustBounds& bounds, ExhaustNodes& nodes,
                      const std::vector<ExhaustStep>& path);

}  // namespace paxos::sim
