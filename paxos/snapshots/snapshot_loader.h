// Restores a state machine from a snapshot without a pause: another machine like it is restored in
// the background, and takes its place when both the state and the log are ready for that. Machines
// that cannot do this (StateMachine::MakeEmpty) are restored at that moment.
#pragma once

#include <atomic>
#include <memory>

#include "paxos/core/snapshot.h"
#include "paxos/state_machine.h"
#include "paxos/storage.h"

namespace paxos {

class SnapshotLoader {
 public:
  // At once, in the caller's time.
  static Status Restore(const SnapshotInfo& snapshot, StateMachine& machine, Storage& storage);

  static Status Restore(const SnapshotInfo& snapshot, DiskState& state, std::string_view note,
                        Storage& storage);

  // Whether the storage can read all of it.
  static Status Check(const SnapshotInfo& snapshot, Storage& storage);

  [[nodiscard]] bool IsIdle() const { return job_ == nullptr; }

  // `like` stays as it is. While idle.
  void Begin(const SnapshotInfo& snapshot, const StateMachine& like, Storage& storage);

  // The same for a machine on disk, whose new database gets `note`.
  void Begin(const SnapshotInfo& snapshot, DiskState& beside, std::string note, Storage& storage);

  // Not while idle.
  [[nodiscard]] const SnapshotInfo& snapshot() const { return job_->snapshot; }
  [[nodiscard]] bool IsReady() const { return job_->is_ready; }
  // Once it is ready: what came of it.
  [[nodiscard]] const Status& status() const { return job_->status; }

  // `machine` goes on with the state. Ends the job.
  Status PutInto(StateMachine& machine, Storage& storage);
  // It is of no use. Ends the job.
  void Drop(Storage& storage);

 private:
  // The background has its share: who comes last frees it.
  struct Job {
    ~Job();

    SnapshotInfo snapshot{};
    std::unique_ptr<StateMachine> machine{};
    std::unique_ptr<LoadedState> database{};  // in its place
    Status status{};
    std::atomic<bool> is_ready = false;
  };
  std::shared_ptr<Job> job_;
};

}  // namespace paxos
