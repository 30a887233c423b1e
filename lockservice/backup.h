// The lock service makes its backups as every service does.
#pragma once

#include "paxos/session/backups.h"

namespace lockservice {

using paxos::detail::BackupPart;
using paxos::detail::BackupRequest;
using paxos::detail::Backups;

}  // namespace lockservice
