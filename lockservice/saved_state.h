// A saved state of the lock service, read outside of a server: for backups (S24).
#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "lockservice/objects/lock_table.h"
#include "paxos/core/snapshot.h"
#include "quorate/result.h"

namespace lockservice {

struct SavedState {
  paxos::SnapshotInfo snapshot{};
  Totals totals{};
  std::chrono::milliseconds longest_ttl{};  // of its sessions and leases; 0 if it has none
  // What outlasts sessions, and so goes on in a restored cluster. Never null.
  std::shared_ptr<const LockTable> durable = std::make_shared<LockTable>(LockTableOptions{});

  // For ClusterFile::backup; 0 if nothing is durable.
  [[nodiscard]] std::uint64_t id() const;
  // The highest number of a token or a command.
  [[nodiscard]] std::uint64_t LastNumber() const;
  // "2 durable locks and 5 values"
  [[nodiscard]] std::string DurableInWords() const;
};

// Reads a backup whole. Errors name the file. kNotFound; kDamaged: it is not whole, or no backup;
// kForeign: a later version wrote it.
paxos::Result<SavedState> ReadBackup(const std::string& path);

// The state with which a restored cluster begins. Sessions and their locks ended
// with the old cluster; what goes on are the tokens, so that a guard refuses those of before.
std::string StateFrom(Token last_token);
// The same with what is durable in `backup`, for a log that goes on behind `last` at kObjectsLevel.
std::string StateFrom(Token last_token, paxos::CommandIndex last, const SavedState& backup);

namespace detail {
// What is durable in `backup`, for a log whose first command numbers it anew
// (LockTable::CopyDurable). `epochs` is for LockTable::RenumberKeys.
std::string StateBeforeOpening(const SavedState& backup, std::uint64_t epochs);

// In ClusterFile::backup of format 2: the cluster begins with RenumberedStateFrom. Older versions
// then refuse the backup, since all nodes must begin alike.
inline constexpr std::uint64_t kRenumbersKeys = std::uint64_t{1} << 52;
// The state of StateFrom, after LockTable::RenumberKeys.
std::string RenumberedStateFrom(Token last_token, paxos::CommandIndex last,
                                const SavedState& backup);
}  // namespace detail

}  // namespace lockservice
