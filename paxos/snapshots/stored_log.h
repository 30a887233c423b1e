// The chosen log as this node stores it: a snapshot, and the entries behind it [F1]. This class has
// the state saved and the log cut when Compaction says so, and serves both to peers that lag.
#pragma once

#include <cstdint>
#include <optional>

#include "paxos/core/outbox.h"
#include "paxos/snapshots/checkpoints.h"
#include "paxos/snapshots/compaction.h"
#include "paxos/view/replica_view.h"

namespace paxos::detail {

class StoredLog {
 public:
  StoredLog(const ReplicaOptions& options, const DurableState& durable, std::uint64_t log_bytes);

  // The state machine gets this entry, in a replay or for the first time.
  void OnReplayed(const Entry& entry);
  void OnDelivered(Slot slot, const Entry& entry);

  void TakeSnapshotIfDue(const ReplicaView& view, Outbox& outbox);
  // [U2] In its place, once the node is about to stop: saves what a start would have to replay.
  void SaveForStop(const ReplicaView& view, Outbox& outbox);
  // Whether that has more to do, and can do it.
  [[nodiscard]] bool HasUnsavedCommands(const ReplicaView& view) const;
  // Before either. Returns how many bytes of entries go.
  std::uint64_t CutDamageIfCovered(const ReplicaView& view, Outbox& outbox);
  // A snapshot at or below the prefix is on the disk. Returns how many bytes of entries go, if the
  // log is cut behind this snapshot.
  std::optional<std::uint64_t> OnSaved(const ReplicaView& view, Outbox& outbox,
                                       const SnapshotInfo& snapshot);
  void OnLost(Instant now, Slot mark);

  // [C4] Right after OnDelivered of the learner's comparison. Saves the state there, unless that
  // would disturb another snapshot. With `may_save` false, it only notes the comparison.
  void OnComparison(const ReplicaView& view, Outbox& outbox, bool may_save);
  [[nodiscard]] ComparedState compared() const;
  // What it has saved for the comparison in `slot`, also before a restart.
  [[nodiscard]] std::optional<ComparedState> SavedAt(Slot slot) const;
  // Its state differs, and peers keep asking for it: so nobody else gives them a snapshot.
  [[nodiscard]] bool IsLastSource(const ReplicaView& view) const;

  // [H1] What to ask for instead of a snapshot that must not be pulled.
  [[nodiscard]] std::optional<FetchSnapshot> WishInPlaceOf(const ReplicaView& view,
                                                           SnapshotInfo offered) const;

  // [K2] For a machine on disk, see Checkpoints.
  void AskForCheckpoint(const ReplicaView& view) {
    if (checkpoints_ && view.learner.delivered() != Slot{}) checkpoints_->MakeDue();
  }
  [[nodiscard]] bool IsOfMachineOnDisk() const { return checkpoints_.has_value(); }

  void On(const ReplicaView& view, Outbox& outbox, NodeId from, const FetchChosen& message);
  void On(const ReplicaView& view, Outbox& outbox, NodeId from, const FetchSnapshot& message);

  Compaction& compaction() { return compaction_; }
  [[nodiscard]] const Compaction& compaction() const { return compaction_; }

  friend bool operator==(const StoredLog&, const StoredLog&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, StoredLog& s, unsigned /*version*/) {
    ar& Named("compaction", s.compaction_) & Named("inherited", s.inherited_) &
        Named("compared", s.compared_) & Named("withheld_since", s.withheld_since_) &
        Named("withheld_last", s.withheld_last_);
    if (s.checkpoints_) ar& Named("checkpoints", *s.checkpoints_);
  }

 private:
  void CheckpointIfDue(const ReplicaView& view, Outbox& outbox);
  [[nodiscard]] bool MayOffer(const ReplicaView& view, Slot at_least) const;
  [[nodiscard]] bool MayWrite(const ReplicaView& view, Slot at_least) const;
  void Withhold(const ReplicaView& view);
  void OfferSnapshot(const ReplicaView& view, Outbox& outbox, NodeId to, Slot at_least);

  Compaction compaction_;
  std::optional<Checkpoints> checkpoints_;  // if the machine is on disk
  Slot inherited_;  // up to here, an earlier process of a Service has made the state
  ComparedState compared_;
  // The first and the last of a series of requests for a state that differs.
  Instant withheld_since_ = Instant::min();
  Instant withheld_last_ = Instant::min();
};

}  // namespace paxos::detail
