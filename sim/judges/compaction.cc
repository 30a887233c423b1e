#include "sim/judges/compaction.h"

#include "paxos/check.h"

namespace paxos::sim {

void CompactionJudge::OnStart(NodeId node, const DiskImage& image) {
  named_[node.value() - 1] = SnapshotNaming{image.snapshot(), image.forgotten()};
}

void CompactionJudge::OnSnapshotTaken(NodeId node, const SnapshotInfo& snapshot,
                                      const std::string& /*state*/) {
  const LogPosition& position = log_.PositionAt(snapshot.mark);
  PAXOS_CHECK("INV-26", snapshot.position == position, node, snapshot, position);
  const SnapshotInfo& first = taken_.emplace(snapshot.mark, snapshot).first->second;
  PAXOS_CHECK("INV-26", snapshot == first, node, snapshot, first);
}

void CompactionJudge::CheckKnown(NodeId node, const SnapshotInfo& snapshot) const {
  const auto taken = taken_.find(snapshot.mark);
  PAXOS_CHECK("INV-26", taken != taken_.end(), node, snapshot);
  PAXOS_CHECK("INV-26", taken->second == snapshot, node, snapshot, taken->second);
}

void CompactionJudge::OnNaming(NodeId node, const SnapshotNaming& naming) {
  SnapshotNaming& before = named_[node.value() - 1];
  CheckKnown(node, naming.snapshot);
  PAXOS_CHECK("INV-26", naming.snapshot.mark > before.snapshot.mark, node, naming, before);
  PAXOS_CHECK("INV-26", naming.forgotten >= before.forgotten, node, naming, before);
  PAXOS_CHECK("INV-26", naming.forgotten <= naming.snapshot.mark, node, naming);
  before = naming;
}

void CompactionJudge::OnRestored(NodeId node, const SnapshotInfo& snapshot) {
  CheckKnown(node, snapshot);
  const SnapshotInfo& named = named_[node.value() - 1].snapshot;  // at a start, this one
  PAXOS_CHECK("INV-26", snapshot.mark >= named.mark, node, snapshot, named);
}

}  // namespace paxos::sim
