// What the disk of a stopped server holds, found by the checks and the replay of a start. The
// directory is not changed.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "lockservice/cluster_file/cluster_file.h"
#include "paxos/members/genesis.h"
#include "paxos/snapshots/snapshot.h"
#include "storage/identity.h"

namespace lockservice {

struct StoredDisk {
  std::string directory{};
  paxos::storage::Identity identity{};
  std::optional<paxos::Genesis> genesis{};  // none: the first release did not write it down
  std::vector<ClusterNode> nodes{};         // whose names and addresses are known
};

enum class Reading : std::uint8_t {
  kCheck,  // replays the slots that are known to be chosen
  // Also those that it accepted last, since it may not have heard that they were acknowledged. The
  // result has the bytes of the state.
  kSalvage,
};

struct StoredState {
  paxos::SnapshotInfo snapshot{};  // with which the replay began; mark 0: none
  paxos::Slot forgotten{};
  std::uint64_t log_bytes = 0;
  paxos::Slot chosen{};       // how far the server knew its log to be chosen
  paxos::Ballot ballot{};     // the highest in which it has accepted or learned an entry
  paxos::SnapshotInfo end{};  // where the replay ended
  std::optional<paxos::Configuration> members{};  // there; none without the genesis
  bool is_removed = false;
  std::string bytes{};
};

// No process may use the directory. kDamaged says where; kForeign: a later version wrote it;
// ScratchCopy::kOwnFailure: nothing is known.
paxos::Result<StoredState> ReadStoredState(const StoredDisk& disk, Reading reading);

}  // namespace lockservice
