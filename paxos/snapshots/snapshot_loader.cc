#include "paxos/snapshots/snapshot_loader.h"

#include <utility>

#include "paxos/base/large_string.h"

namespace paxos {
namespace {

template <class Read>
Status ReadStateOf(const SnapshotInfo& snapshot, Storage& storage, Read read) {
  Status unreadable;
  StateSource source(snapshot.bytes, [&](std::uint64_t offset, std::size_t count) {
    Result<std::string> bytes = storage.ReadSnapshot(snapshot, offset, count);
    if (!bytes) unreadable = bytes.error();
    return bytes;
  });
  const Status restored = read(source);
  const std::string name = "the snapshot of slot " + ShortText(snapshot.mark);
  if (!unreadable.ok()) return unreadable.Annotate("read " + name);
  if (snapshot.bytes > 0) return restored.Annotate("restore " + name);
  return restored.Annotate("restore " + name +
                           ", which is empty, as that of a state machine on disk is");
}

Status LoadInto(LoadedState& database, const SnapshotInfo& snapshot, std::string_view note,
                Storage& storage) {
  return ReadStateOf(snapshot, storage, [&](StateSource& source) {
    const Status loaded = database.Load(source);
    return loaded.ok() ? database.Commit(note) : loaded;
  });
}

Status SwitchDatabase(DiskState& state, LoadedState& database) {
  return state.SwitchTo(database).Annotate(
      "switch to the database that a snapshot was loaded into");
}

}  // namespace

Status SnapshotLoader::Restore(const SnapshotInfo& snapshot, StateMachine& machine,
                               Storage& storage) {
  Status restored = ReadStateOf(snapshot, storage,
                                [&](StateSource& source) { return machine.RestoreFrom(source); });
  detail::ReturnFreedMemory(snapshot.bytes);
  return restored;
}

Status SnapshotLoader::Restore(const SnapshotInfo& snapshot, DiskState& state,
                               std::string_view note, Storage& storage) {
  const std::unique_ptr<LoadedState> database = state.PrepareLoad();
  const Status loaded = LoadInto(*database, snapshot, note, storage);
  return loaded.ok() ? SwitchDatabase(state, *database) : loaded;
}

Status SnapshotLoader::Check(const SnapshotInfo& snapshot, Storage& storage) {
  constexpr std::size_t kPartBytes = 1024 * 1024;
  return ReadStateOf(snapshot, storage, [](StateSource& source) {
    while (source.remaining() > 0 && source.Read(kPartBytes)) {
    }
    return Status::Ok();
  });
}

void SnapshotLoader::Begin(const SnapshotInfo& snapshot, DiskState& beside, std::string note,
                           Storage& storage) {
  job_ = std::make_shared<Job>();
  job_->snapshot = snapshot;
  job_->database = beside.PrepareLoad();
  storage.DoInBackground([job = job_, note = std::move(note), &storage] {
    job->status = LoadInto(*job->database, job->snapshot, note, storage);
    job->is_ready = true;
  });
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
  if (job_->database != nullptr) {
    Status switched = SwitchDatabase(*machine.disk_state(), *job_->database);
    Drop(storage);
    return switched;
  }
  const SnapshotInfo snapshot = job_->snapshot;
  const bool is_restored = job_->machine != nullptr;
  if (is_restored) machine.Swap(*job_->machine);
  Drop(storage);
  return is_restored ? Status::Ok() : Restore(snapshot, machine, storage);
}

// After a swap, `machine` has the former state.
SnapshotLoader::Job::~Job() {
  if (machine == nullptr) return;
  machine.reset();
  detail::ReturnFreedMemory(snapshot.bytes);
}

// To free a large state takes long, too.
void SnapshotLoader::Drop(Storage& storage) {
  std::shared_ptr<Job> job = std::move(job_);
  job_ = nullptr;
  if (job->machine != nullptr || job->database != nullptr)
    storage.DoInBackground([job = std::move(job)]() mutable { job.reset(); });
}

}  // namespace paxos
