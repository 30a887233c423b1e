// The disk, as a Node uses it. If you write an implementation of your own, run the tests in
// storage/contract/ against it; docs/embed/parts.md says how.
//
// An implementation promises:
//  - A batch is atomic: after a crash, either all of it is there or nothing.
//  - Batches become durable in the order of their seq, without gaps. The seq is stored with them.
//  - What is durable survives a loss of power. This takes fsync or better, also for directories.
//  - The first failure is final: nothing after it is ever reported as durable (rule D2).
//
// A storage may also keep snapshots, so that the log need not grow for ever [F1]. One that does not
// is asked for nothing more, and its whole cluster keeps all of the log.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "paxos/base/frozen_state.h"
#include "paxos/core/genesis.h"
#include "paxos/core/record.h"
#include "paxos/core/snapshot.h"
#include "quorate/result.h"

namespace paxos {

// Told what became of batches, on the node's thread, never from inside a call to the storage.
class StorageEvents {
 public:
  virtual ~StorageEvents() = default;
  // Every batch up to `seq` is durable. Cumulative; may be late, may skip numbers.
  virtual void OnDurable(PersistSeq seq) = 0;
  // A write or sync failed. Terminal: no further call of any kind follows.
  virtual void OnWriteFailed(const Status& why) = 0;

  // ---- snapshots [F1]
  // This one is complete, durable, and can be read: the state that was being saved, or what came
  // from a peer.
  virtual void OnSnapshotSaved(const SnapshotInfo& /*snapshot*/) {}
  // So many bytes of a snapshot that comes from a peer are there, fewer than it has. The next part
  // may follow.
  virtual void OnSnapshotReceived(const SnapshotInfo& /*snapshot*/, std::uint64_t /*bytes*/) {}
  // The state after `mark` was not saved, or what was received of that snapshot is of no use. The
  // disk works: there was too little room for it, or its bytes were not what its checksum says.
  virtual void OnSnapshotLost(Slot /*mark*/, const Status& /*why*/) {}
  // What DoInBackground was given is done.
  virtual void OnWorkDone() {}

  // ---- from a storage that Heals, whenever it finds out [H1]
  // Chosen entries cannot be read, the last of them in slot `last`.
  virtual void OnEntriesDamaged(Slot /*last*/, const Status& /*why*/) {}
  virtual void OnSnapshotDamaged(const SnapshotInfo& /*snapshot*/, const Status& /*why*/) {}
  // It has found other damage, and has repaired that itself.
  virtual void OnDamageRepaired(const Status& /*what*/) {}
};

class Storage {
 public:
  virtual ~Storage() = default;

  // Called before Recover with the members and alpha that the node was started with (M1). A disk
  // that knows of none makes these its own, durably, before it returns; one that has others answers
  // kForeign: the node would not notice that it decides with a minority of its former members.
  // The default takes any, for storages that were written without it; give yours one.
  virtual Status Adopt(const Genesis& /*genesis*/) { return Status::Ok(); }

  // What the disk holds, read once, before any Write. A disk that contradicts itself is kDamaged
  // (the node must abstain, rule N1); it is never repaired here.
  virtual Result<DurableState> Recover() = 0;

  // Chosen slots from `first` on, at most up to `last` and about `bytes_max` of entries (at least
  // one slot). Only what a durable ChosenMark covers may be read: above it a slot can still hold an
  // entry that was accepted and never chosen, while the chosen one is on its way to the disk.
  // Fails if `first` is forgotten, unknown (both kNotFound) or unreadable.
  virtual Result<std::vector<ChosenEntry>> ReadChosen(Slot first, Slot last,
                                                      std::size_t bytes_max) = 0;

  // Takes over an atomic batch. Returns at once; the outcome comes through StorageEvents.
  // `seq` grows by one with each call.
  virtual void Write(std::vector<Record> batch, PersistSeq seq) = 0;

  // ---- snapshots [F1]. Each function returns at once; StorageEvents says what came of it.
  // Whether the functions below do anything.
  [[nodiscard]] virtual bool KeepsSnapshots() const { return false; }

  // Writes `state` as this snapshot, whose size and checksum are open. One at a time. It takes
  // the place of a snapshot with the same mark: that is how a node repairs one that it cannot read.
  virtual void SaveSnapshot(const SnapshotInfo& /*snapshot*/,
                            std::unique_ptr<FrozenState> /*state*/) {}

  // Takes a part of a snapshot that a peer sends, which begins at byte `offset` of the state. Parts
  // come in order, one at a time. An empty one at 0 comes first: OnSnapshotReceived then says how
  // much is there already, from an earlier life of the process. One snapshot at a time.
  virtual void ReceiveSnapshot(const SnapshotInfo& /*snapshot*/, std::uint64_t /*offset*/,
                               std::string /*part*/) {}

  // A batch of its own, atomic and numbered like Write's. What stands in the log up to `forgotten`
  // is gone from then on, and so are older snapshots. If the snapshot's mark is beyond the
  // chosen prefix, the mark becomes that prefix, and what was accepted up to there is gone too.
  virtual void NameSnapshot(const SnapshotNaming& /*naming*/, PersistSeq /*seq*/) {}

  // The state of a snapshot that OnSnapshotSaved told of, from byte `offset` on, at most
  // `bytes_max` of it. kNotFound: it is gone, since another one was named. An error for which a
  // retry can help, such as kOverloaded, is not taken for damage. From any thread.
  virtual Result<std::string> ReadSnapshot(const SnapshotInfo& /*snapshot*/,
                                           std::uint64_t /*offset*/, std::size_t /*bytes_max*/) {
    return Status(ErrorCode::kNotFound, "this storage keeps no snapshots");
  }

  // Does work that takes long, on a thread of its own if there is one; OnWorkDone follows, unless
  // it is done before this returns. A storage that ends may drop it.
  virtual void DoInBackground(std::function<void()> work) { work(); }

  // The node's state is wrong, and so may be its snapshots: Recover must answer kDamaged from now
  // on, also after a restart, and name `why`. Returns once that is durable.
  virtual void Condemn(const Status& /*why*/) {}

  // ---- read leases [L1]. A node with ReplicaOptions::read_lease starts only on a storage that
  // keeps one.
  [[nodiscard]] virtual bool KeepsReadLease() const { return false; }

  // Recover says `lease` as DurableState::read_lease from now on. Returns once that is durable;
  // after a crash or a failure on the way it says the old value or the new one. While the value is
  // not 0, programs that do not know it must refuse the disk [U1]. Called at most once in a life of
  // the process, after Recover, and only if the option has changed.
  virtual Status StoreReadLease(Duration /*lease*/) {
    return {ErrorCode::kInvalidArgument, "this storage keeps no read lease"};
  }

  // ---- damage [H1]. True: the storage goes on without chosen entries or a snapshot that it cannot
  // read, and the node gets them anew. Recover then vouches only for the promise, the ballot, the
  // seq, the prefix, the naming and the votes above the prefix. ReadChosen is kDamaged for a lost
  // `first`, ends before any other lost slot, and never gives an entry that was replaced.
  // NameSnapshot takes the newest snapshot again, to forget more. False: damage ends the node.
  [[nodiscard]] virtual bool Heals() const { return false; }

  // ---- doubt [N2]. True: the storage has dropped a bad last record, which may have been reported
  // as durable. It must note that durably before it drops the record, and say so until EndDoubt.
  [[nodiscard]] virtual bool IsInDoubt() const { return false; }
  // True: a process that wrote to this disk did not stop cleanly, so the storage cannot prove where
  // its log ended. It must say so until EndDoubt, also after a clean stop in between.
  [[nodiscard]] virtual bool WasInterrupted() const { return false; }
  // The node has recovered, durably. If this is forgotten, the next start recovers again.
  virtual void EndDoubt() {}

  // ---- [C4] The node's state was outvoted in a comparison, so the node gives it to nobody. With
  // these defaults, a restart lifts the mark.
  [[nodiscard]] virtual bool IsMarkedAsDiffering() const { return false; }
  // Returns once the mark is durable. A failure ends the node [D2].
  virtual Status MarkAsDiffering() { return Status::Ok(); }
  virtual void UnmarkAsDiffering() {}
};

}  // namespace paxos
