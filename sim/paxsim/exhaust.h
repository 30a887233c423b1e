// paxsim exhaust: every history of small clusters (exhaust.h), one search after the other.
//
// It is a command of paxsim, so that the two share their terms, exit codes and build. A search
// finds some bugs only if its bounds allow for them:
//  - A bug in the choice between two reported entries needs three ballots.
//  - A bug in what a deposed leader learns needs heartbeats.
//  - A bug in void entries needs two slots and two ballots.
//  - A bug in the limit of alpha slots in flight needs a --window below the number of slots.
#pragma once

#include <chrono>
#include <optional>

#include "sim/exhaust/changes.h"
#include "sim/exhaust/exhaust.h"

namespace paxos::sim {

// Which searches: one of the bounds given, or a set of them.
enum class ExhaustSet : std::uint8_t {
  kPerChange,  // what every change is checked against
  kLong,       // on demand: hours, and a few GiB
  kGiven,
  kGivenChange,
};

struct ExhaustCommand {
  ExhaustSet set = ExhaustSet::kPerChange;
  ExhaustBounds bounds{};  // kGiven
  ChangeBounds change{};   // kGivenChange
  std::uint64_t states_max = UINT64_MAX;
  std::optional<std::chrono::seconds> time_limit{};  // of all searches together
};

// Prints progress to stderr and a table to stdout; of a violation, the trace and what it breaks.
// False if there was one, or if a finished search never saw something that it must.
bool RunExhaust(const ExhaustCommand& command);

}  // namespace paxos::sim
