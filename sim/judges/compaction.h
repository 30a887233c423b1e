// INV-26: a snapshot is the state at its mark, whoever takes it and whoever goes on with it, and
// the log that a node forgets is covered by a snapshot that its disk has. That states are equal,
// and replies after a restore, is for INV-9 to say (state_digests.h, global_log.h).
#pragma once

#include <map>
#include <set>
#include <vector>

#include "sim/judges/global_log.h"
#include "sim/world/observer.h"

namespace paxos::sim {

class CompactionJudge final : public Observer {
 public:
  // As Workload::IsOnDisk and HasEqualSnapshots.
  struct Snapshots {
    bool is_on_disk;
    bool are_equal;
  };

  // `log` must outlive it.
  CompactionJudge(std::size_t nodes, const GlobalLog& log, Snapshots snapshots = {false, true})
      : log_(log), snapshots_(snapshots), named_(nodes) {}

  void OnStart(NodeId node, const DiskImage& image) override;
  void OnSnapshotTaken(NodeId node, const SnapshotInfo& snapshot,
                       const std::string& state) override;
  void OnNaming(NodeId node, const SnapshotNaming& naming) override;
  void OnRestored(NodeId node, const SnapshotInfo& snapshot) override;
  void OnTurnEnd(NodeId id, const Node& node) override;

 private:
  // Somebody took it, and it stands where the log does.
  void CheckKnown(NodeId node, const SnapshotInfo& snapshot) const;

  [[nodiscard]] bool IsHollow(const SnapshotInfo& snapshot) const {
    return snapshots_.is_on_disk && snapshot.bytes == 0;
  }

  const GlobalLog& log_;
  const Snapshots snapshots_;
  std::map<Slot, std::vector<SnapshotInfo>> taken_;
  std::vector<SnapshotNaming> named_;  // the newest of each node: [node - 1]
  std::set<NodeId> have_named_;        // in this turn
};

}  // namespace paxos::sim
