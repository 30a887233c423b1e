// Work that may take long, done in the order in which it comes and one piece at a time: on a thread
// of its own, or on a pool that many workers share.
//
// Asio's thread_pool and strand would do the same, but a strand cannot drop what waits, or be
// waited for while its pool goes on.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <set>
#include <thread>
#include <utility>
#include <vector>

#include "paxos/base/threads.h"

namespace paxos::storage {

class Worker;

namespace detail {

// Workers take turns piece by piece, so a slow one holds one thread and no more.
class ThreadPool {
 public:
  // Throws std::system_error if it cannot have so many threads.
  explicit ThreadPool(std::size_t threads, const char* name = "q-worker");
  // After its workers.
  ~ThreadPool() { End(); }
  ThreadPool(const ThreadPool&) = delete;
  ThreadPool& operator=(const ThreadPool&) = delete;

  // From any thread: a piece that needs no order, and so no worker.
  void Do(std::function<void()> work);

  // From any thread, ten times a second. Nobody knows beforehand which piece will be long. So if
  // long pieces have kept other work waiting, the pool gets more threads, until a later call finds
  // them unneeded. For pieces that compute it grows only up to `cores`, since more threads would
  // just starve the rest of the process. It never starts more than one for each worker or piece.
  // While pieces without a worker get done, it starts none.
  void MakeUpForLongWork(std::size_t cores);

 private:
  friend Worker;
  using Clock = std::chrono::steady_clock;
  struct Thread {
    // For a long piece: it waits, or has computed for so long that it may never end.
    bool IsStuck();

    Clock::time_point busy_since = Clock::time_point::max();
    Clock::duration cpu_time{};  // at the last IsStuck
    Clock::duration computed{};  // by this piece, as far as IsStuck has seen
    bool is_measured = false;    // this piece
    std::jthread thread{};
  };

  void AddThread() PAXOS_REQUIRES(mutex_);
  void Run(std::list<Thread>::iterator self);
  void QueueWhatIsDue() PAXOS_REQUIRES(mutex_);
  void RunNext(std::unique_lock<std::mutex>& lock, Thread& self) PAXOS_REQUIRES(mutex_);
  // Says whether the worker has become ready.
  bool Queue(Worker& worker, std::function<void()> work) PAXOS_REQUIRES(mutex_);
  void End();

  const std::size_t size_;
  const char* const name_;
  paxos::detail::Mutex mutex_;  // also guards the queue and the flags of each worker
  std::condition_variable more_;
  std::condition_variable done_;                        // a stopped worker's last piece
  std::deque<Worker*> ready_ PAXOS_GUARDED_BY(mutex_);  // null stands for the first of `loose_`
  std::deque<std::function<void()>> loose_ PAXOS_GUARDED_BY(mutex_);
  bool has_done_loose_ PAXOS_GUARDED_BY(mutex_) = false;  // since MakeUpForLongWork
  std::set<std::pair<Clock::time_point, Worker*>> alarms_ PAXOS_GUARDED_BY(mutex_);
  bool is_ending_ PAXOS_GUARDED_BY(mutex_) = false;
  std::size_t wanted_ PAXOS_GUARDED_BY(mutex_) = size_;
  std::list<Thread> threads_ PAXOS_GUARDED_BY(mutex_);
  std::list<Thread> retired_ PAXOS_GUARDED_BY(mutex_);  // still to be joined
};

}  // namespace detail

class Worker {
 public:
  Worker() : Worker(nullptr) {}
  // `pool` must outlive it. Null: it has a thread of its own, with this name.
  explicit Worker(detail::ThreadPool* pool, const char* name = "q-worker");
  ~Worker() { Join(); }

  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  // From any thread.
  void Do(std::function<void()> work);
  // Other work is done meanwhile. Each of these two replaces what waits in this way.
  void DoAfter(std::chrono::milliseconds pause, std::function<void()> work);
  void DoAt(std::chrono::steady_clock::time_point when, std::function<void()> work);
  // Nothing more is begun: what waits is dropped with the worker.
  void Stop();
  // Stops it, and waits for the work that is being done. Not from that work.
  void Join();

 private:
  friend detail::ThreadPool;

  const std::unique_ptr<detail::ThreadPool> own_pool_;
  detail::ThreadPool& pool_;
  std::deque<std::function<void()>> waiting_;
  std::function<void()> later_;
  std::chrono::steady_clock::time_point later_at_;
  bool is_working_ = false;
  bool is_stopping_ = false;
};

}  // namespace paxos::storage
