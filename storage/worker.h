#pragma once

#include <chrono>
#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>

namespace paxos::storage {

// A thread for work that may take long, done in the order in which it comes.
class Worker {
 public:
  Worker() : thread_([this] { Run(); }) {}
  // Waits for the work that is being done; what waits is dropped.
  ~Worker();

  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  // From any thread.
  void Do(std::function<void()> work);
  // The same after a pause, in which other work is done. It replaces what waits in this way.
  void DoAfter(std::chrono::milliseconds pause, std::function<void()> work);
  // Nothing more is begun.
  void Stop();

 private:
  void Run();

  std::mutex mutex_;  // guards this group
  std::deque<std::function<void()>> waiting_;
  std::function<void()> later_;
  std::chrono::steady_clock::time_point later_at_;
  bool is_stopping_ = false;
  std::condition_variable more_;
  std::thread thread_;  // last: it uses the rest
};

}  // namespace paxos::storage
