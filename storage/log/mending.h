// Replaces a damaged database by a new one with all that can still be trusted [H1]. The old one
// cannot stay, since LevelDB stops writing once a merge meets a bad block.
//
// Behind a bad block, an older value of the same key may show, with a right checksum. So a chosen
// slot counts only if no lost block could hold a newer value:
//  - in tables, LevelDB's Get says so, since it fails at the first bad block on its way;
//  - a lost record of a log file could have replaced any slot that was not chosen before it.
// The meta record and the base must be readable by the same rules, and the votes above the prefix
// must add up to the meta record's sums. Otherwise the database is left as it is.
//
// The work is done in `DATABASE.new`. A crash leaves the old database or the new one.
//
// LevelDB's RepairDB is not used, since dropping a bad block could bring back an overwritten vote.
#pragma once

#include <leveldb/db.h>

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "paxos/log/log_state.h"
#include "quorate/result.h"
#include "storage/files/file_system.h"

namespace paxos::storage::detail {

// A wrong checksum, or a sector that cannot be read.
bool IsDamage(const Status& status);
// Damage, or a missing file.
bool IsLoss(const Status& status);
// The file should have these bytes. False also if that cannot be told at the moment.
bool HasLost(const std::string& path, std::string_view bytes);

// Adds a slot to the sums of a log that may lack chosen slots. Slots come in ascending order.
void CountSlot(const AcceptedEntry& stored, Seal seal, LogSummary& summary);

// What a running storage knows to be on the disk.
struct KnownLog {
  LogSummary summary{};
  LogBase base{};
};

// An open database has its MANIFEST, its log file and its tables' indexes in memory. So a mending
// reads through it, and closes it before the switch.
struct RunningLog {
  KnownLog known;
  leveldb::DB* db = nullptr;
  std::function<void()> close{};  // may be called twice
};

struct Mending {
  std::string database{};  // its folder
  GroupId group{};
  std::uint64_t free_bytes_min = 0;
  const RunningLog* running = nullptr;  // null at a start
  // Gets the old database's summary and its seal, and may refuse. The last step before the switch.
  std::function<Status(const LogSummary&, Seal)> approve{};
};

// kDamaged: something is lost that no peer can give back, or the damage cannot be located.
Status MendDatabase(const Mending& mending, FileSystem& files);

// For who must not write: the folder that FinishMending would make the database.
std::string WhereDatabaseIs(const std::string& database);

// Before a database is opened: completes or removes what a crash has left of a mending.
Status FinishMending(const std::string& database, FileSystem& files);

}  // namespace paxos::storage::detail
