#include "sim/judges/compaction.h"

#include "paxos/check.h"
#include "paxos/node.h"

namespace paxos::sim {

void CompactionJudge::OnStart(NodeId node, const DiskImage& image) {
  named_[node.value() - 1] = SnapshotNaming{image.snapshot(), image.forgotten()};
  have_named_.erase(node);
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
  have_named_.insert(node);
}

// A node that has cut its log knows where the log stands, and how much of it is left.
void CompactionJudge::OnTurnEnd(NodeId id, const Node& node) {
  if (have_named_.erase(id) == 0 || node.failed()) return;
  const Learner& learner = node.replica().learner();
  const LogPosition& position = log_.PositionAt(learner.prefix());
  PAXOS_CHECK("INV-26", learner.position() == position, id, learner.position(), position);
  const Slot forgotten = named_[id.value() - 1].forgotten;
  const std::uint64_t kept = log_.BytesUpTo(learner.prefix()) - log_.BytesUpTo(forgotten);
  PAXOS_CHECK("INV-26", learner.log_bytes() == kept, id, learner.log_bytes(), kept);
}

void CompactionJudge::OnRestored(NodeId node, const SnapshotInfo& snapshot) {
  CheckKnown(node, snapshot);
  const SnapshotInfo& named = named_[node.value() - 1].snapshot;  // at a start, this one
  PAXOS_CHECK("INV-26", snapshot.mark >= named.mark, node, snapshot, named);
}

}  // namespace paxos::sim
