// What is known of a state that has survived, in a directory or in a backup: all that it takes to
// compare it with others (newest_state.h). A salvaged file has its facts in its trailer, sealed as
// storage/seal.h describes, so it ranks as its directory does.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "paxos/core/genesis.h"
#include "paxos/core/snapshot.h"
#include "service/files/ancestor.h"

namespace paxos::service::detail {

struct StateFacts {
  // ---- whose it is; 0: not known
  ClusterId cluster{};
  GenesisDigest genesis{};
  InstanceId instance{};  // [N3]
  std::optional<Ancestor> ancestor{};
  std::uint32_t checksum = 0;  // ChecksumOf its file

  // ---- how far it is, as in SalvageInfo
  CommandIndex last_index{};
  Ballot ballot{};
  Slot end{};
  Slot chosen{};
  // The last slot that its source has had, with what damage has taken. None: nothing tells.
  std::optional<Slot> reach{};

  // ---- what is wrong with it, for people
  std::string loss{};   // why it is less than its server had
  std::string fault{};  // why it may not be the cluster's
  bool has_forked = false;
  std::vector<std::string> warnings{};  // these two at length, and all else

  friend PAXOS_SERIALIZE(StateFacts, cluster, genesis, instance, ancestor, checksum, last_index,
                         ballot, end, chosen, reach, loss, fault, has_forked, warnings);
};

// A directory or a backup.
struct StateCandidate {
  std::string name{};  // for people
  Status trouble{};    // why it gives no state. `facts` then has what is known nonetheless
  StateFacts facts{};
};

// What the header of a file with this state tells.
StateFacts FactsOf(const SnapshotInfo& state);
// Checks all of the file.
StateCandidate ReadBackupCandidate(const std::string& path);
// For a salvaged file, which has no trailer yet.
Status AppendFacts(const std::string& path, const SnapshotInfo& state, const StateFacts& facts);

}  // namespace paxos::service::detail
