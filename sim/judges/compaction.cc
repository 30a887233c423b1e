#include "sim/judges/compaction.h"

#include <algorithm>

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
  std::vector<SnapshotInfo>& taken = taken_[snapshot.mark];
  for (const SnapshotInfo& first : taken) {
    if (IsHollow(first) || IsHollow(snapshot)) continue;
    const bool is_alike =
        snapshots_.are_equal ? snapshot == first : snapshot.replies == first.replies;
    PAXOS_CHECK("INV-26", is_alike, node, snapshot, first);
  }
  taken.push_back(snapshot);
}

void CompactionJudge::CheckKnown(NodeId node, const SnapshotInfo& snapshot) const {
  const auto taken = taken_.find(snapshot.mark);
  PAXOS_CHECK("INV-26", taken != taken_.end(), node, snapshot);
  PAXOS_CHECK("INV-26", std::ranges::count(taken->second, snapshot) > 0, node, snapshot,
              taken->second);
}

void CompactionJudge::OnNaming(NodeId node, const SnapshotNaming& naming) {
  SnapshotNaming& before = named_[node.value() - 1];
  CheckKnown(node, naming.snapshot);
  // One that replaces a damaged snapshot has the same mark, and may have other bytes.
  // [H1] One that is named again makes the node forget more, or was made anew from a whole log.
  const bool is_repair = naming.snapshot.mark == before.snapshot.mark &&
                         (!snapshots_.are_equal || naming.forgotten == naming.snapshot.mark ||
                          before.forgotten == Slot{});
  PAXOS_CHECK("INV-26", naming.snapshot.mark > before.snapshot.mark || is_repair, node, naming,
              before);
  PAXOS_CHECK("INV-26", naming.forgotten >= before.forgotten, node, naming, before);
  PAXOS_CHECK("INV-26", naming.forgotten <= naming.snapshot.mark, node, naming);
  before = naming;
  have_named_.insert(node);
}

// A node that has cut its log knows where the log stands, and how much of it is left.
void CompactionJudge::OnTurnEnd(NodeId id, const Node& node) {
  if (have_named_.erase(id) == 0 || node.failed() || node.damage().is_open) return;
  const Learner& learner = node.replica().learner();
  const LogPosition& position = log_.PositionAt(learner.prefix());
  PAXOS_CHECK("INV-26", learner.position() == position, id, learner.position(), position);
  const Slot forgotten = named_[id.value() - 1].forgotten;
  const std::uint64_t kept = log_.BytesUpTo(learner.prefix()) - log_.BytesUpTo(forgotten);
  PAXOS_CHECK("INV-26", learner.log_bytes() == kept, id, learner.log_bytes(), kept);
}

void CompactionJudge::OnRestored(NodeId node, const SnapshotInfo& snapshot) {
  if (IsHollow(snapshot)) {  // a checkpoint
    const LogPosition& position = log_.PositionAt(snapshot.mark);
    PAXOS_CHECK("INV-26", snapshot.position == position, node, snapshot, position);
    return;
  }
  CheckKnown(node, snapshot);
  const SnapshotInfo& named = named_[node.value() - 1].snapshot;  // at a start, this one
  PAXOS_CHECK("INV-26", snapshot.mark >= named.mark, node, snapshot, named);
}

}  // namespace paxos::sim
