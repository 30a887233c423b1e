// What a data directory is, found without changing it. `doctor` and `join` go by this.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "lockservice/cluster_file/cluster_file.h"
#include "lockservice/cluster_file/join_file.h"
#include "paxos/verdict.h"
#include "service/tools/stored_state.h"

namespace lockservice {

using paxos::service::detail::Reading;
using paxos::service::detail::StoredState;

enum class DiskState : std::uint8_t {
  kMissing,
  kEmpty,
  kOtherFiles,  // none of them is lockd's
  kHalfMade,    // `init` or `restore` did not finish
  kInUse,
  kHealthy,
  kDamaged,
  kCondemned,  // its files are whole, but its state is wrong or it was rolled back
  kRemoved,
  kTooNew,
  kUnreadable,  // for a reason that says nothing about the data
  kUnchecked,   // the scratch folder has failed, which says nothing about the disk
};

struct Examination {
  DiskState condition = DiskState::kMissing;
  paxos::Status why{};    // of a condition that has a cause
  bool can_heal = false;  // it is damaged, but has lost only what its peers can send [H1]
  std::optional<paxos::storage::Identity> identity{};
  std::optional<JoinFile> joined{};
  std::optional<JoinFile> pending{};  // of a `lockd join` that did not finish
  std::optional<StoredState> stored{};
  std::vector<ClusterNode> nodes{};  // that the join file or the cluster file names

  // Whose disk it is; 0 if no file says so.
  [[nodiscard]] paxos::NodeId node() const;
  [[nodiscard]] paxos::ClusterId cluster() const;
  [[nodiscard]] std::string name() const;
};

// Whether its anchor shows that a server has written to it. The log is not read.
bool HasEverRun(const std::string& directory);

// `file` gives names and addresses, if it is that of the directory's cluster. A server cannot start
// on the directory meanwhile.
Examination Examine(const std::string& directory, const std::optional<ClusterFile>& file);
// The same for a caller that has locked the directory.
Examination ExamineLocked(const std::string& directory, const std::optional<ClusterFile>& file);

// The verdict on the server whose disk was examined. None: the directory is no server's disk, or
// its log was not read and its small files show no trouble.
std::optional<paxos::ServerVerdict> VerdictOn(const std::string& directory,
                                              const Examination& found);

}  // namespace lockservice
