// What an object with threads of its own must know of fork and exit. The core itself has none.
#pragma once

#include <pthread.h>

#include <atomic>
#include <cstdint>
#include <system_error>

namespace paxos::detail {

// One of the library's threads has called exit, in a callback or a state machine.
inline std::atomic<bool> exits_on_own_thread = false;

// The process that has made an object. A forked child has a copy of the object without its threads,
// and shares its descriptors with the parent. So the child must neither use nor destroy the copy.
class OwningProcess {
 public:
  [[nodiscard]] bool IsInherited() const { return forks != forks_; }
  // Its destructor would disturb the parent, or wait for a thread that never ends. For the data,
  // leaving the object as it is comes to the same as a crash.
  [[nodiscard]] bool MustLeak() const { return IsInherited() || exits_on_own_thread; }

 private:
  static std::uint64_t CountForks() {
    static const int error = pthread_atfork(nullptr, nullptr, [] { ++forks; });
    if (error != 0) throw std::system_error(error, std::generic_category(), "pthread_atfork");
    return forks;
  }

  // One more in a child than in its parent. getpid would cost each call a system call.
  static inline std::atomic<std::uint64_t> forks = 0;
  std::uint64_t forks_ = CountForks();
};

}  // namespace paxos::detail
