// Where a server or a client runs: a Runtime on a thread of its own, or on the program's
// io_context.
#pragma once

#include <atomic>
#include <functional>
#include <future>
#include <memory>
#include <utility>

#include "net/runtime.h"
#include "paxos/base/threads.h"

namespace paxos::net::detail {

// This thread runs callbacks that others wait for, so it must not wait for a Future itself.
bool& LoopThreadMark();

class Loop {
 public:
  using Elsewhere = std::function<void(std::function<void()>)>;

  // Null: a thread of its own. Once it is started, Join must be called before it is destroyed.
  explicit Loop(boost::asio::io_context* io);
  ~Loop();
  Loop(const Loop&) = delete;
  Loop& operator=(const Loop&) = delete;

  // Before Start, and on the loop.
  Runtime& runtime() { return runtime_; }
  // When the runtime has stopped, `tear_down` destroys what was built on it. The runtime goes next,
  // with its sockets and signals, and then `when_gone` is called. If either throws, the process
  // ends.
  void Start(Runtime::AtStop tear_down, std::function<void()> when_gone = {});

  // Before Start, if the io_context is sure to run until Join has returned.
  void TrustContext() { trusts_context_ = true; }
  // The same for a tenant, and `elsewhere` runs the loop's end, which may block. `at_stop` is
  // called after the last turn, without waiting for `elsewhere` or for an errand.
  void EndThrough(Elsewhere elsewhere, std::function<void()> at_stop) {
    TrustContext();
    elsewhere_ = std::move(elsewhere);
    at_stop_ = std::move(at_stop);
  }

  // ---- from any thread
  // These two do nothing once the runtime is gone.
  void Post(std::function<void()> function);
  void Stop();
  // Returns once the runtime is gone. A thread of its own, or a trusted context, runs until
  // somebody stops the runtime. The program's io_context may never run again, so there the runtime
  // is stopped at once, after what was posted. Not from the loop.
  void Join();

  // Whether this thread runs an io_context on which there is a Loop.
  static bool IsHostedByThisThread();

 private:
  void ForgetContext();
  std::shared_ptr<Runtime> ShareRuntime();
  bool IsInTurnHere();

  boost::asio::io_context* io_;  // until Join
  bool trusts_context_ = false;
  Elsewhere elsewhere_;
  std::function<void()> at_stop_;
  paxos::detail::Mutex mutex_;
  std::shared_ptr<Runtime> shared_ PAXOS_GUARDED_BY(mutex_);  // null once the runtime is gone
  Runtime& runtime_;
  std::future<void> gone_;
  std::once_flag joined_;
  std::jthread thread_;
  std::atomic<std::thread::id> must_not_join_{};
};

}  // namespace paxos::net::detail
