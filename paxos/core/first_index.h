// A log may number its commands from a chosen index on, so that no index, and nothing that is named
// by one, repeats that of an earlier cluster.
//
// The *opening* is a command that says the index. It is the one reserved command that a node's
// owner may propose, and that the state machine is given. If it is the log's first command, it gets
// that index itself. Anywhere else it is a command like any other. So each leader of an empty log
// proposes it before all else, and no later command of that leader is in force without it [V1].
//
// [U1] Propose it only if the programs of all members understand kTermsLevel.
#pragma once

#include <optional>

#include "paxos/types.h"

namespace paxos::detail {

Command OpeningCommand(CommandIndex first);
// None: it is no opening.
std::optional<CommandIndex> FirstIndexIn(const Command& command);
// Of the entry's first command.
std::optional<CommandIndex> FirstIndexIn(const Entry& entry);

}  // namespace paxos::detail
