// net/service/program/program.h, under the names that the lock service has released.
#pragma once

#include "lockservice/line_writer.h"
#include "net/service/program/program.h"

namespace lockservice {

using paxos::cli::BeginProgram;
using paxos::cli::ErrorLines;
using paxos::cli::ExitCodeOfMain;
using paxos::cli::RaiseFileLimit;

}  // namespace lockservice
