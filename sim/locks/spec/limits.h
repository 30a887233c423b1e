// The limits that the tables are given, as the specification takes them.
#pragma once

#include "paxos/session/table.h"
#include "sim/locks/spec/sessions.h"

namespace paxos::sim {

SessionLimits LimitsOf(const SessionTableOptions& options);

}  // namespace paxos::sim
