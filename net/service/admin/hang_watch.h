// Says so when a thread stays in one piece of work for too long. A thread of its own looks, since
// work that never ends could not report itself.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <string>
#include <thread>

#include "net/service/log.h"

namespace paxos::service::detail {

class HangWatch {
 public:
  struct Work {
    const char* name = nullptr;
    const char* advice = nullptr;  // null: it may take any time
    std::chrono::milliseconds patience{200};
  };

  // It logs "`worker`'s `name` has been running for 300 ms", and the advice.
  HangWatch(std::string worker, Log log);
  ~HangWatch();
  HangWatch(const HangWatch&) = delete;
  HangWatch& operator=(const HangWatch&) = delete;

  // From one thread at a time. It ends the work before it. `work` must outlive the watch.
  void Begin(const Work& work) {
    begun_.store(begun_.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
    work_.store(&work, std::memory_order_relaxed);
  }
  void End() { work_.store(nullptr, std::memory_order_relaxed); }

  // What it says of the harm, if the server goes on meanwhile. `words` must outlive the watch.
  void SetEffect(const char* words) { effect_ = words; }

  // From any thread. Empty if nothing hangs.
  [[nodiscard]] std::string Complaint() const;

 private:
  void Watch();

  const std::string worker_;
  const Log log_;
  std::atomic<const char*> effect_{
      "This server does nothing else meanwhile, and the others take it for dead"};
  std::atomic<const Work*> work_{nullptr};
  std::atomic<std::uint64_t> begun_{0};
  mutable std::mutex mutex_;  // guards the two below
  bool is_ending_ = false;
  std::string complaint_;
  std::condition_variable wake_;
  std::thread watcher_;
};

}  // namespace paxos::service::detail
