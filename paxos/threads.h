// How the other libraries start threads and lock. The core itself does neither. Each name has a row
// in docs/internals/architecture.md#threads.
#pragma once

#include <pthread.h>

#include <mutex>
#include <thread>
#include <utility>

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

// `name` is a literal. `run` may take a std::stop_token. Throws as std::jthread does.
template <class Run>
[[nodiscard]] std::jthread StartThread(const char* name, Run run) {
  return std::jthread(
      [name, run = std::move(run)]([[maybe_unused]] const std::stop_token& stop) mutable {
        NameThisThread(name);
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
