#include "storage/log/persister.h"

#include <utility>

namespace paxos::storage {

Persister::Persister(Work work, std::chrono::milliseconds tidy_interval, detail::ThreadPool* pool)
    : work_(std::move(work)), tidy_interval_(tidy_interval), worker_(pool, "q-log") {}

bool Persister::Finish() {
  worker_.Join();
  std::unique_lock lock(mutex_);
  while (!waiting_.empty()) WorkOnWaiting(lock, &Persister::Commit);
  if (std::exchange(is_tidying_asked_for_, false)) is_tidy_ = false;
  if (!is_closed_) WorkOnWaiting(lock, &Persister::Tidy);
  return !is_closed_;
}

void Persister::Borrow(Lend lend, std::chrono::microseconds quick) {
  lend_ = std::move(lend);
  quick_ = quick;
}

void Persister::Add(NumberedBatch batch) { Enqueue({&batch, 1}); }

void Persister::AddAll(std::vector<NumberedBatch> batches) { Enqueue(batches); }

void Persister::Enqueue(std::span<NumberedBatch> batches) {
  std::unique_lock lock(mutex_);
  if (is_closed_) return;
  for (NumberedBatch& batch : batches) waiting_.push_back(std::move(batch));
  if (std::exchange(is_busy_, true)) return;
  const bool borrows = lend_ && last_commit_took_ < quick_;
  lock.unlock();
  if (!borrows) return WakeWorker();
  lend_([weak = std::weak_ptr(self_)] {
    if (const auto self = weak.lock()) (*self)->WorkOnLentThread();
  });
}

void Persister::AskForTidying() {
  const std::lock_guard lock(mutex_);
  is_tidying_asked_for_ = true;
  if (!std::exchange(is_busy_, true)) WakeWorker();
}

void Persister::WakeWorker() {
  worker_.Do([this] { WorkOnOwnThread(); });
}

// ---- the two threads that work ------------------------------------------------------------------

void Persister::WorkOnLentThread() {
  std::unique_lock lock(mutex_);
  WorkOnWaiting(lock, &Persister::Commit);
  GoOn();
}

void Persister::WorkOnOwnThread() {
  std::unique_lock lock(mutex_);
  if (std::exchange(is_tidying_asked_for_, false)) {
    is_tidy_ = false;
    tidied_at_.reset();
  }
  WorkOnWaiting(lock, &Persister::CommitAndTidy);
  GoOn();
}

// With the mutex. The worker gets what has come meanwhile, and does all tidying up. [D2] A closed
// persister stays busy, so nothing wakes it.
void Persister::GoOn() {
  if (is_closed_) return;
  if (!waiting_.empty() || is_tidying_asked_for_ || IsTidyingDue()) return WakeWorker();
  is_busy_ = false;
  if (!is_tidy_ && !std::exchange(has_alarm_, true))
    worker_.DoAt(*tidied_at_ + tidy_interval_, [this] { OnAlarm(); });
}

void Persister::OnAlarm() {
  const std::lock_guard lock(mutex_);
  has_alarm_ = false;
  if (!std::exchange(is_busy_, true)) WakeWorker();
}

bool Persister::IsTidyingDue() const {
  return !is_tidy_ && (!tidied_at_ || Clock::now() >= *tidied_at_ + tidy_interval_);
}

void Persister::WorkOnWaiting(std::unique_lock<std::mutex>& lock, Status (Persister::*work)()) {
  group_.swap(waiting_);
  lock.unlock();
  Status status = (this->*work)();
  group_.clear();
  lock.lock();
  if (!status.ok()) Close(lock, std::move(status));
}

Status Persister::Commit() {
  if (group_.empty()) return Status::Ok();
  const Clock::time_point begin = Clock::now();
  Status status = work_.commit(group_);
  last_commit_took_ = Clock::now() - begin;
  is_tidy_ = false;
  return status;
}

Status Persister::CommitAndTidy() {
  if (Status committed = Commit(); !committed.ok()) return committed;
  return IsTidyingDue() ? Tidy() : Status::Ok();
}

Status Persister::Tidy() {
  if (is_tidy_) return Status::Ok();
  is_tidy_ = true;
  Status status = work_.tidy();
  tidied_at_ = Clock::now();
  return status;
}

void Persister::Close(std::unique_lock<std::mutex>& lock, Status why) {
  is_closed_ = true;
  waiting_.clear();
  lock.unlock();
  work_.fail(std::move(why));
  lock.lock();
}

}  // namespace paxos::storage
