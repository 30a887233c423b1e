#include "storage/worker.h"

#include <utility>

namespace paxos::storage {

Worker::~Worker() {
  Stop();
  thread_.join();
}

void Worker::Do(std::function<void()> work) {
  {
    const std::lock_guard lock(mutex_);
    waiting_.push_back(std::move(work));
  }
  more_.notify_one();
}

void Worker::DoAfter(std::chrono::milliseconds pause, std::function<void()> work) {
  {
    const std::lock_guard lock(mutex_);
    later_ = std::move(work);
    later_at_ = std::chrono::steady_clock::now() + pause;
  }
  more_.notify_one();
}

void Worker::Stop() {
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
  }
  more_.notify_one();
}

void Worker::Run() {
  std::unique_lock lock(mutex_);
  while (!is_stopping_) {
    if (later_ && std::chrono::steady_clock::now() >= later_at_)
      waiting_.push_back(std::exchange(later_, nullptr));
    if (waiting_.empty()) {
      if (later_)
        more_.wait_until(lock, std::chrono::steady_clock::time_point(later_at_));
      else
        more_.wait(lock);
      continue;
    }
    std::function<void()> work = std::move(waiting_.front());
    waiting_.pop_front();
    lock.unlock();
    work();
    work = nullptr;  // what it holds may take long to end, too
    lock.lock();
  }
}

}  // namespace paxos::storage
