// net/service/program/exit_code.h, under the names that the lock service has released.
#pragma once

#include "net/service/program/exit_code.h"

namespace lockservice {

using paxos::cli::ExitCode;
using paxos::cli::ExitCodeOf;

}  // namespace lockservice
