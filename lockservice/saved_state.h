// A saved state of the lock service, read outside of a server: for backups (S24).
#pragma once

#include <chrono>
#include <string>

#include "lockservice/objects/query.h"
#include "paxos/result.h"
#include "paxos/snapshot.h"

namespace lockservice {

struct SavedState {
  paxos::SnapshotInfo snapshot{};
  Totals totals{};
  std::chrono::milliseconds longest_ttl{};  // of its sessions; 0 if it has none
};

// Reads a backup whole. Errors name the file. kNotFound; kDamaged: it is not whole, or no backup;
// kForeign: a later version wrote it.
paxos::Result<SavedState> ReadBackup(const std::string& path);

// The state with which a restored cluster begins. Locks are bound to sessions, and sessions ended
// with the old cluster; what goes on are the tokens, so that a guard refuses those of before.
std::string StateFrom(Token last_token);

}  // namespace lockservice
