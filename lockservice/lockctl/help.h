// What lockctl says about itself: --help, the manual page, and completion for bash. All three are
// made from the commands' descriptions (command.h).
#pragma once

#include <list>
#include <string>

#include "lockservice/lockctl/command.h"

namespace lockservice {

// All commands on one screen, with examples.
std::string HelpOfAll(const Options& common, const std::list<Command>& commands);
// One command: its usage, operands, options, examples and exit codes.
std::string HelpOf(const Command& command);

// Commands that describe all commands. Both arguments must outlive them.
Command ManualCommand(const Options& common, const std::list<Command>& commands);
Command CompletionCommand(const Options& common, const std::list<Command>& commands);

}  // namespace lockservice
