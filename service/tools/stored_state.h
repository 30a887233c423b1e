// The state in the directory of a stopped server: reading it, and giving a new directory its first.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "paxos/core/genesis.h"
#include "paxos/core/snapshot.h"
#include "paxos/state_machine.h"
#include "storage/identity.h"
#include "storage/storage_options.h"

namespace paxos::service::detail {

class ScratchCopy;

struct StoredDisk {
  std::string directory{};
  storage::Identity identity{};
  std::optional<Genesis> genesis{};   // none: the first release did not write it down
  std::vector<MemberInfo> members{};  // whose names and addresses are known
  std::uint32_t machine_level = 1;    // that this program understands
  // Of its host's journal. ReadStoredState finds it by itself.
  const storage::detail::JournalShare* journal_share = nullptr;
};

enum class Reading : std::uint8_t {
  kCheck,  // replays the slots that are known to be chosen
  // Also those that it accepted last, since it may not have heard that they were acknowledged.
  // It passes over damage that the state does not need, and ends before a gap in the log.
  kSalvage,
  // Like a server, it goes on without what its peers could send [H1], and ends where that is
  // needed.
  kAsHealing,
};

struct StoredState {
  SnapshotInfo snapshot{};  // with which the replay began; mark 0: none
  Slot forgotten{};
  std::uint64_t log_bytes = 0;
  Slot chosen{};       // how far the server knew its log to be chosen
  Slot last{};         // that is chosen, or in which it has accepted an entry
  Ballot ballot{};     // the highest in which it has accepted or learned an entry
  SnapshotInfo end{};  // where the replay ended
  std::optional<Configuration> members{};  // there; none without the genesis
  bool is_removed = false;
  bool is_in_doubt = false;  // [N2]
};

// Makes the checks and the replay of a start, into `machine`, without changing the directory.
// No process may use the directory. kDamaged says where; kForeign: a later version wrote it;
// ScratchCopy::kOwnFailure: nothing is known.
Result<StoredState> ReadStoredState(const StoredDisk& disk, Reading reading, StateMachine& machine);
// ReadStoredState with a copy that the caller has made. Errors have the copy's paths.
Result<StoredState> ReadScratchCopy(ScratchCopy& copy, const StoredDisk& disk, Reading reading,
                                    StateMachine& machine);

// Puts `state` into a directory that has just been made, as its first batch.
Status StoreFirstState(const std::string& directory, const storage::Identity& identity,
                       const SnapshotInfo& snapshot, StateSource state,
                       const storage::StorageOptions& options = {});

}  // namespace paxos::service::detail
