#include "storage/worker.h"

#include <pthread.h>

#include <algorithm>
#include <ctime>
#include <system_error>

namespace paxos::storage {

using paxos::detail::MutexLock;

Worker::Worker(detail::ThreadPool* pool, const char* name)
    : own_pool_(pool == nullptr ? std::make_unique<detail::ThreadPool>(1, name) : nullptr),
      pool_(pool == nullptr ? *own_pool_ : *pool) {}

void Worker::Do(std::function<void()> work) {
  detail::ThreadPool& pool = pool_;  // the work may lead to this worker's end
  MutexLock lock(pool.mutex_);
  if (!pool.Queue(*this, std::move(work))) return;
  lock.unlock();
  pool.more_.notify_one();
}

void Worker::DoAfter(std::chrono::milliseconds pause, std::function<void()> work) {
  DoAt(std::chrono::steady_clock::now() + pause, std::move(work));
}

// Each idle thread sleeps until the first alarm, since any of the others may get long work.
void Worker::DoAt(std::chrono::steady_clock::time_point when, std::function<void()> work) {
  const MutexLock lock(pool_.mutex_);
  if (is_stopping_) return;
  pool_.alarms_.erase({later_at_, this});
  if (pool_.alarms_.empty() || when < pool_.alarms_.begin()->first) pool_.more_.notify_all();
  later_.swap(work);
  later_at_ = when;
  pool_.alarms_.emplace(when, this);
}

void Worker::Stop() {
  const MutexLock lock(pool_.mutex_);
  is_stopping_ = true;
  pool_.alarms_.erase({later_at_, this});
  std::erase(pool_.ready_, this);
}

void Worker::Join() {
  Stop();
  MutexLock lock(pool_.mutex_);
  pool_.done_.wait(lock, [this] { return !is_working_; });
}

namespace detail {

ThreadPool::ThreadPool(std::size_t threads, const char* name) : size_(threads), name_(name) {
  try {
    const MutexLock lock(mutex_);
    while (threads_.size() < size_) AddThread();
  } catch (const std::system_error&) {
    End();
    throw;
  }
}

void ThreadPool::AddThread() {
  std::list<Thread> added(1);
  added.front().thread =
      paxos::detail::StartThread(name_, [this, self = added.begin()] { Run(self); });
  threads_.splice(threads_.end(), added);
}

void ThreadPool::Do(std::function<void()> work) {
  const MutexLock lock(mutex_);
  loose_.push_back(std::move(work));
  ready_.push_back(nullptr);
  more_.notify_one();
}

bool ThreadPool::Thread::IsStuck() {
  clockid_t clock{};
  timespec time{};
  if (::pthread_getcpuclockid(thread.native_handle(), &clock) == 0) ::clock_gettime(clock, &time);
  const Clock::duration total =
      std::chrono::seconds{time.tv_sec} + std::chrono::nanoseconds{time.tv_nsec};
  const Clock::duration lately = total - std::exchange(cpu_time, total);
  computed = std::exchange(is_measured, true) ? computed + lately : Clock::duration{};
  return lately < std::chrono::milliseconds{1} || computed >= std::chrono::seconds{1};
}

// Each long piece brings two threads, so that a quick piece soon passes a whole round of long ones.
void ThreadPool::MakeUpForLongWork(std::size_t cores) {
  constexpr std::chrono::milliseconds kLong{50};
  std::list<Thread> joined;  // after the lock is released
  const MutexLock lock(mutex_);
  joined.swap(retired_);
  const Clock::time_point long_ago = Clock::now() - kLong;
  std::size_t demand = ready_.size();
  std::size_t stuck = 0;
  std::size_t computing = 0;
  for (Thread& each : threads_) {
    if (each.busy_since != Clock::time_point::max()) ++demand;
    if (each.busy_since <= long_ago) ++(each.IsStuck() ? stuck : computing);
  }
  wanted_ = std::clamp(cores, size_, size_ + 2 * computing) + 2 * stuck;
  if (threads_.size() > wanted_) more_.notify_all();
  if (std::exchange(has_done_loose_, false)) return;
  try {
    while (threads_.size() < std::min(wanted_, demand)) AddThread();
  } catch (const std::system_error&) {
    // The work waits for a thread that there is, or for the next call.
  }
}

void ThreadPool::End() {
  std::list<Thread> joined;
  const MutexLock lock(mutex_);
  is_ending_ = true;
  joined.swap(threads_);
  more_.notify_all();
}

bool ThreadPool::Queue(Worker& worker, std::function<void()> work) {
  const bool was_idle = worker.waiting_.empty() && !worker.is_working_ && !worker.is_stopping_;
  worker.waiting_.push_back(std::move(work));
  if (was_idle) ready_.push_back(&worker);
  return was_idle;
}

void ThreadPool::Run(std::list<Thread>::iterator self) {
  MutexLock lock(mutex_);
  while (!is_ending_) {
    if (threads_.size() > wanted_) {
      more_.notify_one();  // it may have been woken for work
      return retired_.splice(retired_.end(), threads_, self);
    }
    QueueWhatIsDue();
    if (!ready_.empty())
      RunNext(lock, *self);
    else if (alarms_.empty())
      more_.wait(lock);
    else
      more_.wait_until(lock, Clock::time_point(alarms_.begin()->first));
  }
}

void ThreadPool::QueueWhatIsDue() {
  while (!alarms_.empty() && alarms_.begin()->first <= Clock::now()) {
    Worker& worker = *alarms_.extract(alarms_.begin()).value().second;
    Queue(worker, std::exchange(worker.later_, nullptr));
  }
}

void ThreadPool::RunNext(std::unique_lock<std::mutex>& lock, Thread& self) {
  Worker* const worker = ready_.front();
  ready_.pop_front();
  auto& waiting = worker != nullptr ? worker->waiting_ : loose_;
  std::function<void()> work = std::move(waiting.front());
  waiting.pop_front();
  if (worker != nullptr) worker->is_working_ = true;
  self.busy_since = Clock::now();
  self.is_measured = false;
  lock.unlock();
  work();
  work = nullptr;  // what it holds may take long to end, too
  lock.lock();
  self.busy_since = Clock::time_point::max();
  if (worker == nullptr) {
    has_done_loose_ = true;
    return;
  }
  worker->is_working_ = false;
  if (worker->is_stopping_)
    done_.notify_all();
  else if (!waiting.empty())
    ready_.push_back(worker);
}

}  // namespace detail
}  // namespace paxos::storage
