// Says so when a thread stays in one piece of work for too long. Another thread looks, since
// work that never ends could not report itself.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "net/service/log.h"
#include "storage/worker.h"

namespace paxos::service::detail {

class HangWatch;

// The thread that looks: at all its watches in one pass, ten times a second.
class HangWatcher {
 public:
  // `after_pass` is called on that thread.
  explicit HangWatcher(std::function<void()> after_pass = [] {});

 private:
  friend HangWatch;
  void LookLater();

  const std::function<void()> after_pass_;
  std::mutex mutex_;  // held during a pass
  std::vector<HangWatch*> watches_;
  storage::Worker worker_{nullptr, "q-watch"};
};

class HangWatch {
 public:
  struct Work {
    const char* name = nullptr;
    const char* advice = nullptr;  // null: it may take any time
    std::chrono::milliseconds patience{200};
  };

  // It logs "`worker`'s `name` has been running for 300 ms", and the advice. `watcher` must outlive
  // it; null: it has its own.
  HangWatch(std::string worker, Log log, HangWatcher* watcher = nullptr);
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
  friend HangWatcher;
  void Look();

  const std::string worker_;
  const Log log_;
  std::atomic<const char*> effect_{
      "This server does nothing else meanwhile, and the others take it for dead"};
  std::atomic<const Work*> work_{nullptr};
  std::atomic<std::uint64_t> begun_{0};
  mutable std::mutex mutex_;  // guards the complaint
  std::string complaint_;

  // The watcher's own.
  std::uint64_t seen_ = 0;  // of `begun_`
  std::int64_t looks_ = 0;  // that found the same work again
  int looks_until_warning_ = 0;

  const std::unique_ptr<HangWatcher> own_watcher_;
  HangWatcher& watcher_;
};

}  // namespace paxos::service::detail
