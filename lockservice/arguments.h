// What the words of a command line mean: those of service/program/arguments.h, and those for
// locks.
#pragma once

#include "service/program/arguments.h"

namespace lockservice {

using paxos::cli::DurationInto;
using paxos::cli::ExitCodeInto;
using paxos::cli::FileInto;
using paxos::cli::NumberInto;
using paxos::cli::ParseDuration;
using paxos::cli::ParseEndpoints;
using paxos::cli::ParseNumber;
using paxos::cli::Reader;
using paxos::cli::ShellLineInto;
using paxos::cli::TextInto;

Reader TokenInto(std::uint64_t& value);  // S04: not 0
// S25
Reader LockNameInto(std::string& value);
Reader NoteInto(std::string& value);

}  // namespace lockservice
