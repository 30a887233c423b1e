// How the other libraries start threads and lock. The core itself does neither. Each name has a row
// in docs/internals/architecture.md#threads.
#pragma once

#include <pthread.h>

#include <csignal>
#include <mutex>
#include <thread>
#include <utility>

#include "paxos/base/forks.h"

// clang++ checks these with -Wthread-safety.
#ifdef __clang__
#define PAXOS_LOCKING(attribute) __attribute__((attribute))
#else
#define PAXOS_LOCKING(attribute)
#endif
#define PAXOS_GUARDED_BY(mutex) PAXOS_LOCKING(guarded_by(mutex))
#define PAXOS_REQUIRES(mutex) PAXOS_LOCKING(requires_capability(mutex))

namespace paxos::detail {

// For `top -H` and debuggers. A name has at most 15 bytes.
inline void NameThisThread(const char* name) { pthread_setname_np(pthread_self(), name); }

// While it exists, this thread takes no signal, and neither do the threads that it starts. Signals
// are for the program's own threads, and a blocked SIGPIPE or SIGXFSZ is only an error of the
// write. Faults and the ticks of profilers belong to the thread that they hit.
class BlockedSignals {
 public:
  BlockedSignals() {
    sigset_t blocked;
    sigfillset(&blocked);
    for (const int own : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGSYS, SIGPROF})
      sigdelset(&blocked, own);
    pthread_sigmask(SIG_BLOCK, &blocked, &before_);
  }
  ~BlockedSignals() { pthread_sigmask(SIG_SETMASK, &before_, nullptr); }
  BlockedSignals(const BlockedSignals&) = delete;
  BlockedSignals& operator=(const BlockedSignals&) = delete;

 private:
  sigset_t before_{};
};

// `name` is a literal. `run` may take a std::stop_token. Throws as std::jthread does.
template <class Run>
[[nodiscard]] std::jthread StartThread(const char* name, Run run) {
  const BlockedSignals blocked;
  return std::jthread(
      [name, run = std::move(run)]([[maybe_unused]] const std::stop_token& stop) mutable {
        NameThisThread(name);
        const ExitWatch watch;
        if constexpr (std::is_invocable_v<Run>)
          run();
        else
          run(stop);
      });
}

// The standard library's mutex and lock have no annotations.
struct PAXOS_LOCKING(capability("mutex")) Mutex : std::mutex {};

struct PAXOS_LOCKING(scoped_lockable) MutexLock : std::unique_lock<std::mutex> {
  explicit MutexLock(Mutex& held) PAXOS_LOCKING(acquire_capability(held)) : unique_lock(held) {}
  ~MutexLock() PAXOS_LOCKING(release_capability()) {}
  void lock() PAXOS_LOCKING(acquire_capability()) { unique_lock::lock(); }
  void unlock() PAXOS_LOCKING(release_capability()) { unique_lock::unlock(); }
};

}  // namespace paxos::detail
