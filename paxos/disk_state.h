// The state of a machine that keeps it in a database: storage/sqlite_state.h is one, and
// docs/embed/disk.md explains the idea. The machine applies commands in a transaction that stays
// open. At a *checkpoint* the node commits that transaction together with a *note* of its own,
// which says how far the log was applied. After a crash the database is as of its last checkpoint,
// and the log is replayed from there, so each command counts once [K1].
//
//   Open  ReadNote  ( WriteNote  Apply Apply ...  WriteNote  Commit  [FreezeCommitted] )*
//
// One thread calls the functions, from Open to the destructor (but see MayChangeThreads). None
// may throw.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "paxos/base/frozen_state.h"
#include "paxos/state_source.h"
#include "paxos/time.h"
#include "quorate/result.h"

namespace paxos {

// A second database, which is built from a snapshot beside the one in use. Its functions and its
// destructor may run on any thread, and must not touch the database in use.
class LoadedState {
 public:
  // Removes whatever is not in use: this database, or after DiskState::SwitchTo the former one.
  virtual ~LoadedState() = default;
  // Reads what DiskState::FreezeCommitted has written, perhaps in an older program.
  virtual Status Load(StateSource& snapshot) = 0;
  // Makes all of it durable, with this note.
  virtual Status Commit(std::string_view note) = 0;
};

struct ApplyContext;

class DiskState {
 public:
  virtual ~DiskState() = default;

  // Opens the database as of its last Commit, or makes an empty one. `directory` exists, and is for
  // this machine alone. Service calls it; if you build a Node yourself, call it before Start.
  virtual Status Open(const std::string& directory) = 0;

  // The note is some bytes that the database keeps beside the state. It is empty in a new database.
  virtual Result<std::string> ReadNote() = 0;
  // Replaces it in the open transaction, like any write of Apply.
  virtual Status WriteNote(std::string_view note) = 0;
  // Makes all writes since the last Commit durable, in one atomic step. Nothing else may do so.
  virtual Status Commit() = 0;

  // The first error of the disk in Apply, Answer or another function of the machine. It must stay.
  // The node asks after each command, and stops before any reply or checkpoint [K3].
  [[nodiscard]] virtual Status failure() const = 0;

  // The state as of the Commit that was just made, without the note, and in at least one byte. It
  // is written on another thread, while commands and commits go on. Must be quick.
  virtual std::unique_ptr<FrozenState> FreezeCommitted() = 0;

  // Must be quick, and leave the work to LoadedState::Load.
  virtual std::unique_ptr<LoadedState> PrepareLoad() = 0;
  // Goes on with `loaded`, which is committed, and drops the open transaction. Must be quick. After
  // a crash on the way, Open must find the former database, the loaded one, or an empty one.
  virtual Status SwitchTo(LoadedState& loaded) = 0;

  // ---- The rest is optional.
  // A server calls this in place of Open. It may convert the database, or go on with an empty one
  // in place of a damaged one, which the node then fills [K4]. `warn` logs.
  virtual Status OpenToServe(const std::string& directory,
                             const std::function<void(const std::string&)>& /*warn*/) {
    return Open(directory);
  }
  // For the background check and Examine. Each call of the result verifies about a MiB more, on any
  // thread, and returns whether some is left. Damage must show in failure() too.
  virtual std::function<Result<bool>()> BeginDatabaseCheck() { return nullptr; }
  // The check has found damage that further commits remove. Meanwhile a server commits even
  // if it is idle, at first after a second and then less often.
  [[nodiscard]] virtual bool WantsCheckpoint() const { return false; }

  // A migration. Typed and DiskMachine run it once for each machine level from 2 on, in order, in
  // the open transaction and before the first command of that level. They keep the level in the
  // note and in snapshots.
  virtual void OnNewLevel(std::uint32_t /*level*/) {}

  // At least once before each command. It calls OnNextCommand.
  virtual void EnterCommand(const ApplyContext& context);
  virtual void OnNextCommand(LogTime /*log_time*/, std::uint32_t /*level*/) {}
  // After the Apply of a typed machine. An error says that the database has undone the call, as it
  // does on all servers. The call's events and replies are then dropped, and its client gets an
  // error.
  virtual Status EndCall() { return Status::Ok(); }
  // After each command.
  virtual void LeaveCommand() {}
  // Its tables are those of this machine level. While the log's is higher, the leader sends a tick.
  // A database that overrides this keeps the level itself, and calls OnNewLevel in OnNextCommand.
  [[nodiscard]] virtual std::uint32_t MigratedLevel() const { return UINT32_MAX; }
  // As ServiceMachine::TellMistakesTo.
  virtual void PointOutMistakesTo(const std::function<void(const std::string&)>& /*tell*/) {}
  // Around Answer, in which nothing may change. The client gets the error, and the server goes on
  // unless failure() has it too.
  virtual void BeginQuestion() {}
  virtual Status EndQuestion() { return Status::Ok(); }

  // Whether calls may come from different threads, one at a time. LMDB's transactions forbid that.
  // If not, a Host gives the group two threads of its own. Works before Open, on any thread.
  [[nodiscard]] virtual bool MayChangeThreads() const { return false; }

  // Differs between programs whose new databases would differ; 0: unknown. Works before Open.
  [[nodiscard]] virtual std::uint32_t FirstStateDigest() const { return 0; }
};

// StateMachine::Snapshot and Restore for such a machine, which only tests and tools call. Both
// commit, so they must not be used on the database of a node.
std::string SnapshotOf(DiskState& state);
Status RestoreInto(DiskState& state, StateSource& snapshot);

}  // namespace paxos
