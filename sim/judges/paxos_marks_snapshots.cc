#include "sim/judges/paxos_marks.h"

namespace paxos::sim {

void SnapshotMarks::OnBegin(const Cluster& cluster) {
  PaxosMarkGroup::OnBegin(cluster);
  asked_.resize(cluster.size());
}

void SnapshotMarks::OnStart(NodeId node, const DiskImage& image) {
  asked_[node.value() - 1].reset();
  const Disk& disk = cluster().host(node).disk();
  const bool lacks_entries =
      disk.damaged_slots().upper_bound(image.snapshot().mark) != disk.damaged_slots().end();
  HitIf(disk.IsUsable() && lacks_entries, PaxosMark::kHealsEntries);
  HitIf(disk.IsUsable() && disk.IsSnapshotDamaged(), PaxosMark::kHealsSnapshot);
  HitIf(image.snapshot().mark != Slot{}, PaxosMark::kStartsWithSnapshot);
}

void SnapshotMarks::OnEvent(const EventView& event) {
  if (event.kind == EventKind::kSnapshot) {
    const Text* text = event.As<Text>();
    HitIf(text != nullptr && text->bytes == "lost", PaxosMark::kSnapshotLost);
  }
  if (event.kind != EventKind::kDeliver) return;
  const Envelope& envelope = *event.As<Envelope>();
  const auto& asked = asked_[envelope.to.value() - 1];
  if (const auto* offer = std::get_if<SnapshotOffer>(&envelope.message)) {
    HitIf(IsPreparing(envelope.to), PaxosMark::kSnapshotForCandidate);
    HitIf(asked && asked->snapshot != offer->snapshot, PaxosMark::kSnapshotChanged);
  } else if (const auto* part = std::get_if<SnapshotPart>(&envelope.message)) {
    const bool is_wanted = asked == FetchSnapshot{part->snapshot, part->offset};
    HitIf(!is_wanted, PaxosMark::kSnapshotPartLate);
  }
}

void SnapshotMarks::OnSend(const Envelope& envelope) {
  if (std::holds_alternative<ChosenRange>(envelope.message))
    HitIf(IsHealing(envelope.from) && IsHealing(envelope.to), PaxosMark::kHealerServes);
  const auto* fetch = std::get_if<FetchSnapshot>(&envelope.message);
  if (fetch == nullptr) return;
  auto& asked = asked_[envelope.from.value() - 1];
  HitIf(!asked && fetch->offset > 0, PaxosMark::kSnapshotResumed);
  asked = *fetch;
}

void SnapshotMarks::OnNaming(NodeId node, const SnapshotNaming& naming) {
  const Slot prefix = cluster().host(node).disk().image().chosen_prefix();
  const bool is_a_peers = naming.forgotten == naming.snapshot.mark && naming.forgotten > prefix;
  HitIf(is_a_peers, PaxosMark::kSnapshotInstalled);
  HitIf(IsHealing(node), PaxosMark::kSnapshotBelowPrefix);
  HitIf(cluster().host(node).disk().image().log_bytes() >= cluster().swarm().replica.log_bytes_max,
        PaxosMark::kLogIsFull);
  const std::set<Slot>& damaged = cluster().host(node).disk().damaged_slots();
  HitIf(!IsHealing(node) && !damaged.empty() && *damaged.begin() <= naming.forgotten,
        PaxosMark::kDamageCut);
}

bool SnapshotMarks::IsHealing(NodeId node) const {
  const Replica* replica = cluster().host(node).replica();
  return replica != nullptr && replica->IsHealing();
}

}  // namespace paxos::sim
