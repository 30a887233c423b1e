// A command that `run` started may take the lock that it runs under, and would wait for itself:
// `run` gives the lock back only when all of the command has ended. LOCK_RUNS tells the commands
// under a lock which processes hold locks for them:
//
//   LOCK_RUNS=281474976710657:4711,281474976710660:4719      SESSION:PROCESS, the innermost last
#pragma once

#include <string>

#include "paxos/base/session_id.h"

namespace lockservice {

// LOCK_RUNS for what this process starts under a lock of `session`.
std::string RunsWith(paxos::SessionId session);

// Whether this process was started under a `run`.
bool IsUnderRun();

// Whether `holder` is the session of a `run` that waits for this process to end. It does not wait
// for a daemon: one in a session (of the terminal's kind) of its own that whoever started it has
// left behind.
bool IsAwaitedByHolder(paxos::SessionId holder);

}  // namespace lockservice
