#include "storage/log/persister.h"

#include <utility>

namespace paxos::storage {

Persister::Persister(Work work, std::chrono::milliseconds tidy_interval)
    : work_(std::move(work)), tidy_interval_(tidy_interval), thread_([this] { Run(); }) {}

Persister::~Persister() {
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
  }
  more_.notify_one();
  thread_.join();
}

void Persister::Borrow(Lend lend, std::chrono::microseconds quick) {
  lend_ = std::move(lend);
  quick_ = quick;
}

void Persister::Add(NumberedBatch batch) {
  std::unique_lock lock(mutex_);
  if (is_closed_) return;
  waiting_.push_back(std::move(batch));
  if (!is_asleep_ || is_borrowing_) return;
  is_borrowing_ = lend_ && last_commit_took_ < quick_;
  is_asleep_ = is_borrowing_;
  const bool borrows = is_borrowing_;
  lock.unlock();
  if (!borrows) return more_.notify_one();
  lend_([weak = std::weak_ptr(self_)] {
    if (const auto self = weak.lock()) (*self)->WorkOnLentThread();
  });
}

void Persister::AskForTidying() {
  const std::lock_guard lock(mutex_);
  is_tidying_asked_for_ = true;
  more_.notify_one();
}

// ---- the two threads that work ------------------------------------------------------------------

// The persister's thread gets what has come meanwhile, and does all tidying up.
void Persister::WorkOnLentThread() {
  std::unique_lock lock(mutex_);
  WorkOnWaiting(lock, &Persister::Commit);
  is_borrowing_ = false;
  const bool tidies_in_time = is_tidy_ || wakes_at_ != Clock::time_point::max();
  if (waiting_.empty() && tidies_in_time && !is_tidying_asked_for_ && !is_closed_) return;
  is_asleep_ = false;
  more_.notify_one();
}

void Persister::Run() {
  std::unique_lock lock(mutex_);
  while (!is_closed_ && !(is_stopping_ && waiting_.empty())) {
    WaitForWork(lock);
    if (!is_closed_) WorkOnWaiting(lock, &Persister::CommitAndTidy);
  }
  if (is_closed_) return;
  if (is_tidying_asked_for_) is_tidy_ = false;
  lock.unlock();
  Status tidied = Tidy();
  lock.lock();
  if (!tidied.ok()) Close(lock, std::move(tidied));
}

// For batches, for the time to tidy up, or for the end. What is left to the lent thread is no work:
// that thread wakes this one if there is more to do after it.
void Persister::WaitForWork(std::unique_lock<std::mutex>& lock) {
  while (!is_stopping_ && !is_closed_) {
    wakes_at_ = Clock::time_point::max();
    if (!is_borrowing_) {
      if (std::exchange(is_tidying_asked_for_, false)) {
        is_tidy_ = false;
        tidied_at_.reset();
        break;
      }
      if (!is_tidy_) wakes_at_ = *tidied_at_ + tidy_interval_;
      if (!waiting_.empty() || Clock::now() >= wakes_at_) break;
    }
    is_asleep_ = true;
    if (wakes_at_ == Clock::time_point::max())
      more_.wait(lock);
    else
      more_.wait_until(lock, wakes_at_);
  }
  is_asleep_ = false;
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
  const bool is_due = !tidied_at_ || Clock::now() >= *tidied_at_ + tidy_interval_;
  return is_due ? Tidy() : Status::Ok();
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
