// What an object with threads of its own must know of fork and exit. The core itself has none.
#pragma once

#include <pthread.h>

#include <atomic>
#include <cstdint>
#include <memory>
#include <system_error>
#include <utility>

namespace paxos::detail {

// A callback or a state machine has called exit.
inline std::atomic<bool> exits_in_callback = false;

// It exists while a thread runs work of the library, which may call the program back.
class ExitWatch {
 public:
  ExitWatch() { [[maybe_unused]] thread_local const AtThreadEnd at_end; }
  ~ExitWatch() { is_in_library = was_in_library_; }
  ExitWatch(const ExitWatch&) = delete;
  ExitWatch& operator=(const ExitWatch&) = delete;

 private:
  // exit destroys the thread-local objects of its caller first, and unwinds no stack.
  struct AtThreadEnd {
    ~AtThreadEnd() {
      if (is_in_library) exits_in_callback = true;
    }
  };

  static inline thread_local bool is_in_library = false;
  const bool was_in_library_ = std::exchange(is_in_library, true);
};

// The process that has made an object. A forked child has a copy of the object without its threads,
// and shares its descriptors with the parent. So the child must neither use nor destroy the copy.
class OwningProcess {
 public:
  [[nodiscard]] bool IsInherited() const { return forks != forks_; }
  // Its destructor would disturb the parent, or wait for a thread that never ends. For the data,
  // leaving the object as it is comes to the same as a crash.
  [[nodiscard]] bool MustLeak() const { return IsInherited() || exits_in_callback; }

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

// A static object with a thread, of which a forked child needs its own. It is never destroyed,
// since other threads may use it until the end.
template <class T>
class PerProcess {
 public:
  // Null: this process has none yet.
  [[nodiscard]] T* Find() const {
    Made* const present = made_;
    return present != nullptr && !present->owner.IsInherited() ? &present->object : nullptr;
  }
  // The first call in a process makes it from the arguments.
  template <class... Arguments>
  T& Provide(const Arguments&... arguments) {
    for (Made* present = made_;;) {
      if (present != nullptr && !present->owner.IsInherited()) return present->object;
      std::unique_ptr<Made> own(new Made{{}, T(arguments...)});
      if (made_.compare_exchange_strong(present, own.get())) return own.release()->object;
    }
  }

 private:
  struct Made {
    OwningProcess owner;
    T object;
  };
  std::atomic<Made*> made_ = nullptr;
};

}  // namespace paxos::detail
