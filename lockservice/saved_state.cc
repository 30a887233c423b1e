#include "lockservice/saved_state.h"

#include <algorithm>

#include "lockservice/objects/lock_table.h"
#include "paxos/session/table.h"
#include "storage/snapshots/snapshot_file.h"

namespace lockservice {
namespace {

using paxos::Status;

paxos::Result<SavedState> Read(const paxos::storage::detail::BackupFile& file) {
  LockTable locks(LockTableOptions{});
  paxos::SessionTable sessions(paxos::SessionTableOptions{}, locks);
  if (Status restored = sessions.Restore(file.state); !restored.ok()) return restored;
  SavedState saved{file.snapshot, std::get<Totals>(locks.Answer(GetTotals{})),
                   std::max(sessions.longest_ttl().value_or(std::chrono::milliseconds{}),
                            locks.LongestLeaseTtl(file.snapshot.position.log_time))};
  saved.totals.sessions = sessions.size();
  const auto durable = std::make_shared<LockTable>(LockTableOptions{});
  durable->GoOnFrom(locks.last_token());
  durable->CopyDurable(locks, saved.snapshot.position.last_index);
  saved.durable = durable;
  return saved;
}

std::uint64_t LocksIn(const LockTable& table) {
  return std::get<Totals>(table.Answer(GetTotals{})).locks_held;
}

}  // namespace

paxos::Result<SavedState> ReadBackup(const std::string& path) {
  const auto file = paxos::storage::detail::ReadBackupFile(path);
  if (!file.has_value()) return file.error();
  paxos::Result<SavedState> saved = Read(*file);
  if (!saved.has_value()) return saved.error().Annotate(path);
  return saved;
}

std::string StateFrom(Token last_token) {
  LockTable locks(LockTableOptions{});
  locks.GoOnFrom(last_token);
  return paxos::SessionTable(paxos::SessionTableOptions{}, locks).Snapshot();
}

std::string StateFrom(Token last_token, paxos::CommandIndex last, const SavedState& backup) {
  LockTable locks(LockTableOptions{});
  locks.GoOnFrom(last_token);
  locks.CopyDurable(*backup.durable, last);
  return paxos::SessionTable(paxos::SessionTableOptions{}, locks).Snapshot();
}

std::string detail::RenumberedStateFrom(Token last_token, paxos::CommandIndex last,
                                        const SavedState& backup) {
  LockTable locks(LockTableOptions{});
  locks.GoOnFrom(last_token);
  locks.CopyDurable(*backup.durable, last);
  locks.RenumberKeys(last_token.value() / kTokensPerEpoch -
                     backup.totals.last_token.value() / kTokensPerEpoch);
  return paxos::SessionTable(paxos::SessionTableOptions{}, locks).Snapshot();
}

std::string detail::StateBeforeOpening(const SavedState& backup, std::uint64_t epochs) {
  LockTable locks(LockTableOptions{});
  locks.GoOnFrom(backup.durable->last_token());
  locks.CopyDurable(*backup.durable, paxos::CommandIndex{});
  locks.RenumberKeys(epochs);
  return paxos::SessionTable(paxos::SessionTableOptions{}, locks).Snapshot();
}

std::uint64_t SavedState::LastNumber() const {
  return std::max(snapshot.position.last_index.value(), totals.last_token.value());
}

// Below kRenumbersKeys, and so exact in every JSON reader.
std::uint64_t SavedState::id() const {
  if (durable->value_count() == 0 && durable->lease_count() == 0 && LocksIn(*durable) == 0)
    return 0;
  return (snapshot.mark.value() % 1'000'000 + 1) << 32 | snapshot.checksum;
}

std::string SavedState::DurableInWords() const {
  const auto counted = [](std::uint64_t count, const std::string& thing) {
    return std::to_string(count) + " " + thing + (count == 1 ? "" : "s");
  };
  return counted(LocksIn(*durable), "durable lock") + " and " +
         counted(durable->value_count(), "value");
}

}  // namespace lockservice
