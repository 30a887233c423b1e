// The part of a node that carries snapshots between its state machine and its storage [F1]. The
// replica hears of a saved snapshot only at the end of a turn, and of a peer's only once it is
// loaded.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <utility>

#include "paxos/apply/applier.h"
#include "paxos/replica/replica.h"
#include "paxos/snapshots/notes.h"
#include "paxos/snapshots/snapshot_loader.h"

namespace paxos::detail {

struct RefusedSnapshot {
  Slot mark{};   // 0: there is none
  Status why{};  // with ErrorReason::kNotComparable, only a comparison was refused
};

class SnapshotCarrier {
 public:
  SnapshotCarrier(Storage& storage, StateMachine& machine)
      : storage_(storage), machine_(machine), disk_(machine.disk_state()) {}

  // SkipIfDamaged leaves out a whole snapshot too.
  void PreferLog() { prefers_log_ = true; }
  // At a start, in this order. The first sets `durable.checkpoint` for a machine on disk.
  Status FindCheckpoint(const ReplicaOptions& options, DurableState& durable);
  // [H1] True: the snapshot is damaged, and is left out of `durable`, since the log has all of it.
  bool SkipIfDamaged(DurableState& durable);
  Status RestoreStored(Applier& applier, const SnapshotInfo& snapshot);

  // The step that is next in the backlog. None: it has to wait for a slice.
  std::optional<Status> Do(Applier& applier, const StateStep& step);
  // The state machine's part of a checkpoint or a save, which a MachineOwner may do ahead of Do.
  Saved Save(const Applier& applier, const StateStep& step);
  // As Storage::ReadSnapshot, but has the newest snapshot replaced if it cannot be read.
  Result<std::string> Read(Replica& replica, const SnapshotInfo& snapshot, std::uint64_t offset,
                           std::size_t bytes_max);

  // What the storage tells.
  void OnSaved(const SnapshotInfo& snapshot);
  void OnLost(Replica& replica, Instant now, Slot mark, const Status& why);

  // ---- damage [H1]. The first returns `error` with what is done about it.
  Status OnDamaged(Replica& replica, const SnapshotInfo& snapshot, const Status& error);
  void OnEntriesDamaged(Replica& replica, Slot last, const Status& why);
  // After RestoreStored has failed. False: the disk is not to blame, or does not heal.
  bool BeginHealing(Replica& replica, const SnapshotInfo& snapshot);
  void Note(const Status& damage);
  [[nodiscard]] DamageStatus damage(const Replica& replica) const;

  // Only when the replica has no output. A peer's snapshot also waits until the backlog is done.
  // True: something has happened.
  bool TakeInSaved(Replica& replica, Instant now, const Applier& applier, const Backlog& backlog);
  // The replica was told of a loaded snapshot, and its next output says what becomes of it.
  [[nodiscard]] bool AwaitsDecision() const { return is_loaded_told_; }
  // A machine in memory is restored at once, which takes `restore` out of the decision.
  Status OnDecision(Applier& applier, SnapshotWork& decision);

  // Why a snapshot was lost last, and whether that has happened since the last question.
  [[nodiscard]] const Status& failure() const { return failure_; }
  bool TakeNewLoss() { return std::exchange(is_loss_new_, false); }
  // The last snapshot that the state machine itself has refused, unless a later one was saved.
  [[nodiscard]] const RefusedSnapshot& refused() const { return refused_; }
  // Why the last try to write its own snapshot has failed, until the pause after that is over.
  [[nodiscard]] const Status& unsaved() const { return unsaved_; }
  // Why the last snapshot of a peer was not stored or loaded, until the node has come so far.
  [[nodiscard]] const Status& unloaded() const { return unloaded_.why; }

 private:
  Status Restore(Applier& applier, const SnapshotInfo& snapshot);
  Status BeginChanges();
  void ForgetPastLosses(const Replica& replica, Instant now);
  bool Load(const SnapshotInfo& snapshot);
  bool TakeInLoaded(Replica& replica, Instant now);

  Storage& storage_;
  StateMachine& machine_;
  DiskState* disk_;  // null: the state is in memory
  NoteOwner owner_;
  Status lost_database_;            // why the log does not go on from it
  std::deque<SnapshotInfo> saved_;  // that the replica is to be told of
  SnapshotLoader loader_;           // of one that came from a peer
  bool is_loaded_told_ = false;
  // [H1] A peer's copy has replaced the damaged snapshot, but could not be loaded. That peer may
  // lose its own copy, so the load is tried again.
  Instant next_reload_ = kNever;
  bool is_reloading_ = false;
  Status failure_;
  RefusedSnapshot refused_;
  Status unsaved_;
  RefusedSnapshot unloaded_;
  bool is_loss_new_ = false;
  bool prefers_log_ = false;
  DamageStatus damage_;
};

}  // namespace paxos::detail
