// The commands of lockctl. cli/command.h says how a command describes itself.
#pragma once

#include "cli/command.h"
#include "lockservice/arguments.h"
#include "lockservice/lockctl/lockctl.h"

namespace lockservice {

using Command = CommandWith<Settings>;

// Each is described in the file of its name, acquire.cc and so on.
Command AcquireCommand();
Command BarrierCommand();
Command BreakCommand();
Command CheckCommand();
Command ElectCommand();
Command GetCommand();
Command GuardCommand();
Command HistoryCommand();
Command KeysCommand();
Command LatchCommand();
Command LeaderCommand();
Command ListCommand();
Command MemberCommand();
Command QueueCommand();
Command ReleaseCommand();
Command RenewCommand();
Command RunCommand();
Command SemCommand();
Command SessionsCommand();
Command SnapshotCommand();
Command VerifyCommand();
Command StatusCommand();
Command TxnCommand();
Command ValueCommand();
Command WatchCommand();
Command WhyCommand();

}  // namespace lockservice
