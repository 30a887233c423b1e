#include "paxos/snapshots/checkpoints.h"

#include <algorithm>

#include "paxos/check.h"

namespace paxos::detail {

// The log is cut only at checkpoints, so they must be closer together than cuts.
Checkpoints::Checkpoints(const ReplicaOptions& options)
    : commands_max_(options.checkpoint_commands),
      bytes_max_(std::min({options.checkpoint_bytes, options.snapshot_log_bytes,
                           std::max<std::uint64_t>(1, options.log_bytes_max / 16)})) {}

void Checkpoints::OnDelivered(const Entry& entry) {
  commands_ += entry.commands.size();
  bytes_ += EncodedSizeBound(entry);
}

void Checkpoints::Begin(Outbox& outbox, const SnapshotInfo& at) {
  PAXOS_CHECK("K2", !outbox.snapshots().checkpoint, at);
  outbox.PersistMark(at.mark);
  outbox.snapshots().checkpoint = at;
  commands_ = bytes_ = 0;
}

}  // namespace paxos::detail
