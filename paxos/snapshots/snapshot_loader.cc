#include "paxos/snapshots/snapshot_loader.h"

#include <utility>

namespace paxos {

Status SnapshotLoader::Restore(const SnapshotInfo& snapshot, StateMachine& machine,
                               Storage& storage) {
  const std::string name = "the snapshot of slot " + ShortText(snapshot.mark);
  const Result<std::string> state = storage.ReadSnapshot(snapshot, 0, snapshot.bytes);
  if (!state.has_value()) return state.error().Annotate("read " + name);
  return machine.Restore(*state).Annotate("restore " + name);
}

void SnapshotLoader::Begin(const SnapshotInfo& snapshot, const StateMachine& like,
                           Storage& storage) {
  job_ = std::make_shared<Job>();
  job_->snapshot = snapshot;
  job_->machine = like.MakeEmpty();
  if (job_->machine == nullptr) {
    job_->is_ready = true;
    return;
  }
  storage.DoInBackground([job = job_, &storage] {
    job->status = Restore(job->snapshot, *job->machine, storage);
    job->is_ready = true;
  });
}

Status SnapshotLoader::PutInto(StateMachine& machine, Storage& storage) {
  const SnapshotInfo snapshot = job_->snapshot;
  const bool is_restored = job_->machine != nullptr;
  if (is_restored) machine.Swap(*job_->machine);
  Drop(storage);
  return is_restored ? Status::Ok() : Restore(snapshot, machine, storage);
}

// To free a large state takes long, too.
void SnapshotLoader::Drop(Storage& storage) {
  std::shared_ptr<Job> job = std::move(job_);
  job_ = nullptr;
  if (job->machine != nullptr)
    storage.DoInBackground([job = std::move(job)]() mutable { job.reset(); });
}

}  // namespace paxos
