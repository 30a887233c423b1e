#include "lockservice/saved_state.h"

#include "lockservice/objects/lock_table.h"
#include "paxos/session/table.h"
#include "storage/snapshots/snapshot_file.h"

namespace lockservice {
namespace {

using paxos::ErrorCode;
using paxos::Result;
using paxos::Status;

Result<SavedState> Read(paxos::storage::SnapshotReader& file) {
  const Result<std::string> state = file.Read(0, file.snapshot().bytes);
  if (!state.has_value()) return state.error();
  if (Describe(file.snapshot(), *state) != file.snapshot())
    return Status(ErrorCode::kDamaged, "the checksum of the whole is wrong");
  LockTable locks(LockTableOptions{});
  paxos::SessionTable sessions(paxos::SessionTableOptions{}, locks);
  if (Status restored = sessions.Restore(*state); !restored.ok()) return restored;
  SavedState saved{file.snapshot(), std::get<Totals>(locks.Answer(GetTotals{})),
                   sessions.longest_ttl().value_or(std::chrono::milliseconds{})};
  saved.totals.sessions = sessions.size();
  return saved;
}

}  // namespace

Result<SavedState> ReadBackup(const std::string& path) {
  auto file = paxos::storage::SnapshotReader::Open(path);
  if (!file.has_value() && file.error().code() == ErrorCode::kDamaged)
    return Status(ErrorCode::kDamaged, path + " is no backup, or its beginning is damaged");
  if (!file.has_value()) return file.error();
  Result<SavedState> saved = Read(*file);
  if (!saved.has_value()) return saved.error().Annotate(path);
  return saved;
}

std::string StateFrom(Token last_token) {
  LockTable locks(LockTableOptions{});
  locks.GoOnFrom(last_token);
  return paxos::SessionTable(paxos::SessionTableOptions{}, locks).Snapshot();
}

}  // namespace lockservice
