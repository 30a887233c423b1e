#include "storage/log/merge_gate.h"

#include "storage/log/leveldb_terms.h"

namespace paxos::storage::detail {

using paxos::detail::MutexLock;

MergeGate::~MergeGate() {
  MutexLock lock(mutex_);
  while (running_ > 0) changed_.wait(lock);
}

void MergeGate::Open() {
  const MutexLock lock(mutex_);
  opens_at_ = 0;
  ReleaseIfDue();
}

void MergeGate::Close(leveldb::DB& db) {
  MutexLock lock(mutex_);
  const std::uint64_t flushes = flushes_;  // read first, so that no table goes uncounted
  lock.unlock();
  std::string text;
  if (!db.GetProperty("leveldb.num-files-at-level0", &text)) return;
  const std::uint64_t unmerged = std::stoull(text);
  lock.lock();
  if (unmerged < kTablesMax) opens_at_ = flushes + kTablesMax - unmerged;
}

// A write without a batch is how CompactRange ends a log file. Such a write blocks all writers
// while an earlier flush runs, and does nothing if another writer takes it into its group.
Status MergeGate::Flush(leveldb::DB& db) {
  const std::uint64_t earlier = FlushesBegun();
  AwaitFlushes(earlier);
  while (FlushesBegun() == earlier) {
    if (leveldb::Status s = db.Write({}, nullptr); !s.ok()) return FromLevelDb(s);
  }
  AwaitFlushes(earlier + 1);
  return Status::Ok();
}

bool MergeGate::AwaitIdle(std::chrono::milliseconds time) {
  const auto end = std::chrono::steady_clock::now() + time;
  MutexLock lock(mutex_);
  while (running_ > 0 && std::chrono::steady_clock::now() < end) changed_.wait_until(lock, end);
  return running_ == 0;
}

std::uint64_t MergeGate::FlushesBegun() {
  const MutexLock lock(mutex_);
  return flushes_ + log_files_.size() - 1;
}

void MergeGate::AwaitFlushes(std::uint64_t count) {
  MutexLock lock(mutex_);
  while (flushes_ < count && running_ > 0) changed_.wait(lock);
}

// ---- what LevelDB calls -------------------------------------------------------------------------

leveldb::Status MergeGate::NewWritableFile(const std::string& path,
                                           leveldb::WritableFile** result) {
  leveldb::Status status = EnvWrapper::NewWritableFile(path, result);
  if (!status.ok() || !path.ends_with(".log")) return status;
  const MutexLock lock(mutex_);
  log_files_.insert(path);
  ReleaseIfDue();
  return status;
}

leveldb::Status MergeGate::RemoveFile(const std::string& path) {
  leveldb::Status status = EnvWrapper::RemoveFile(path);
  const MutexLock lock(mutex_);
  flushes_ += log_files_.erase(path);
  changed_.notify_all();
  return status;
}

void MergeGate::Schedule(void (*work)(void*), void* argument) {
  const MutexLock lock(mutex_);
  step_ = [work, argument] { work(argument); };
  is_step_held_ = true;
  ReleaseIfDue();
}

void MergeGate::ReleaseIfDue() {
  if (!is_step_held_ || (flushes_ < opens_at_ && log_files_.size() == 1)) return;
  is_step_held_ = false;
  ++running_;
  EnvWrapper::Schedule([](void* gate) { static_cast<MergeGate*>(gate)->RunStep(); }, this);
}

void MergeGate::RunStep() {
  MutexLock lock(mutex_);
  const std::function<void()> step = step_;
  lock.unlock();
  step();
  lock.lock();
  --running_;
  changed_.notify_all();
}

}  // namespace paxos::storage::detail
