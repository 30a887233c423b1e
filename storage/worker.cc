#include "storage/worker.h"

#include <system_error>

namespace paxos::storage {

Worker::Worker(detail::ThreadPool* pool, const char* name)
    : own_pool_(pool == nullptr ? std::make_unique<detail::ThreadPool>(1, name) : nullptr),
      pool_(pool == nullptr ? *own_pool_ : *pool) {}

void Worker::Do(std::function<void()> work) {
  detail::ThreadPool& pool = pool_;  // the work may lead to this worker's end
  std::unique_lock lock(pool.mutex_);
  if (!Queue(std::move(work))) return;
  lock.unlock();
  pool.more_.notify_one();
}

bool Worker::Queue(std::function<void()> work) {
  const bool was_idle = waiting_.empty() && !is_working_ && !is_stopping_;
  waiting_.push_back(std::move(work));
  if (was_idle) pool_.ready_.push_back(this);
  return was_idle;
}

void Worker::DoAfter(std::chrono::milliseconds pause, std::function<void()> work) {
  DoAt(std::chrono::steady_clock::now() + pause, std::move(work));
}

// Each idle thread sleeps until the first alarm, since any of the others may get long work.
void Worker::DoAt(std::chrono::steady_clock::time_point when, std::function<void()> work) {
  const std::lock_guard lock(pool_.mutex_);
  if (is_stopping_) return;
  pool_.alarms_.erase({later_at_, this});
  if (pool_.alarms_.empty() || when < pool_.alarms_.begin()->first) pool_.more_.notify_all();
  later_.swap(work);
  later_at_ = when;
  pool_.alarms_.emplace(when, this);
}

void Worker::Stop() {
  const std::lock_guard lock(pool_.mutex_);
  is_stopping_ = true;
  pool_.alarms_.erase({later_at_, this});
  std::erase(pool_.ready_, this);
}

void Worker::Join() {
  Stop();
  std::unique_lock lock(pool_.mutex_);
  pool_.done_.wait(lock, [this] { return !is_working_; });
}

namespace detail {

ThreadPool::ThreadPool(std::size_t threads, const char* name) {
  try {
    while (threads_.size() < threads)
      threads_.push_back(paxos::detail::StartThread(name, [this] { Run(); }));
  } catch (const std::system_error&) {
    End();
    throw;
  }
}

void ThreadPool::End() {
  {
    const std::lock_guard lock(mutex_);
    is_ending_ = true;
  }
  more_.notify_all();
  threads_.clear();
}

void ThreadPool::Run() {
  std::unique_lock lock(mutex_);
  while (!is_ending_) {
    QueueWhatIsDue();
    if (!ready_.empty())
      RunNext(lock);
    else if (alarms_.empty())
      more_.wait(lock);
    else
      more_.wait_until(lock, Clock::time_point(alarms_.begin()->first));
  }
}

void ThreadPool::QueueWhatIsDue() {
  while (!alarms_.empty() && alarms_.begin()->first <= Clock::now()) {
    Worker& worker = *alarms_.extract(alarms_.begin()).value().second;
    worker.Queue(std::exchange(worker.later_, nullptr));
  }
}

void ThreadPool::RunNext(std::unique_lock<std::mutex>& lock) {
  Worker& worker = *ready_.front();
  ready_.pop_front();
  std::function<void()> work = std::move(worker.waiting_.front());
  worker.waiting_.pop_front();
  worker.is_working_ = true;
  lock.unlock();
  work();
  work = nullptr;  // what it holds may take long to end, too
  lock.lock();
  worker.is_working_ = false;
  if (worker.is_stopping_)
    done_.notify_all();
  else if (!worker.waiting_.empty())
    ready_.push_back(&worker);
}

}  // namespace detail
}  // namespace paxos::storage
