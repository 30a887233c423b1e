// A state machine whose state is in a database, and so may be larger than memory. Derive your class
// from one of these (docs/embed/disk.md):
//
//   SqliteState  for SQLite, if its header is installed; link it too  storage/sqlite_state.h
//   DiskState    to connect another database                          paxos/disk_state.h
//   DiskMachine  with either, for calls that are bytes                paxos/session/disk_machine.h
//
// Only DiskState::Commit makes the database's writes durable, all in one atomic step.
#pragma once

#include "paxos/disk_state.h"
#include "paxos/session/disk_machine.h"
#include "paxos/state_source.h"

namespace quorate {
using paxos::DiskMachine;
using paxos::DiskState;
using paxos::FrozenState;
using paxos::LoadedState;
using paxos::StateSource;
}  // namespace quorate

#if __has_include(<sqlite3.h>)
#include "storage/sqlite_state.h"

namespace quorate {
using paxos::storage::SqliteState;
}  // namespace quorate
#endif
