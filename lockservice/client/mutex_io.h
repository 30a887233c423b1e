// A lock of the service as a mutex of the standard library: it is TimedLockable, so
// std::unique_lock, std::scoped_lock and std::lock take it.
//
//   DistributedMutex mutex(*session, "jobs/nightly");
//   const std::scoped_lock held(mutex);
//   while (mutex.valid() && more()) write(step, mutex.token());
//
// It excludes everybody who locks the same name: threads that share this object, other objects,
// and other machines. They get it in the order of the log (S06). It is not recursive.
//
// Unlike a std::mutex, it can be lost while it is held, when no server confirms the session in
// time. So ask valid() or stop_token(), and give token() to whatever the mutex protects (S05).
// A forked child does not hold it, and its unlock() does nothing.
#pragma once

#include <algorithm>
#include <chrono>
#include <mutex>
#include <optional>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "lockservice/client/session_io.h"

namespace lockservice {

// The standard's lock() has no other way to fail. session_io.h says what the codes mean.
class MutexError : public std::runtime_error {
 public:
  explicit MutexError(const paxos::Status& why)
      : std::runtime_error(why.message()), code_(why.code()) {}
  [[nodiscard]] paxos::ErrorCode code() const { return code_; }

 private:
  paxos::ErrorCode code_;
};

class DistributedMutex {
 public:
  // `session` must outlive the mutex. `note` says who holds it and why, to whoever asks.
  DistributedMutex(Session& session, std::string name, std::string note = {})
      : session_(session), name_(std::move(name)), note_(std::move(note)) {}

  // A try returns false if the mutex was not granted in time. All four throw MutexError for other
  // failures, such as a session that has ended; the mutex is then not held. If no server answers,
  // a try may outlast its time by the session's patience or its TTL (S14).
  void lock() { Wait(Mode::kExclusive); }
  [[nodiscard]] bool try_lock() { return TryFor(Mode::kExclusive, Seconds{0}); }
  template <class Rep, class Period>
  [[nodiscard]] bool try_lock_for(const std::chrono::duration<Rep, Period>& time) {
    return TryFor(Mode::kExclusive, time);
  }
  template <class Clock, class Duration>
  [[nodiscard]] bool try_lock_until(const std::chrono::time_point<Clock, Duration>& end) {
    return TryUntil(Mode::kExclusive, end);
  }

  // From any thread, also after the lock was lost. Waits for the servers as Lock::Release does.
  void unlock() noexcept;

  // As those of Lock, for the holder. While nobody holds this object: no token, false, and stopped.
  [[nodiscard]] Token token() const;
  [[nodiscard]] bool valid() const;
  [[nodiscard]] std::stop_token stop_token() const;

 protected:
  // Holds every duration, max() included, without an overflow.
  using Seconds = std::chrono::duration<long double>;

  void Wait(Mode mode);
  bool TryFor(Mode mode, Seconds time);
  template <class Clock, class Duration>
  bool TryUntil(Mode mode, const std::chrono::time_point<Clock, Duration>& end) {
    const auto left = [&] {
      return Seconds(end.time_since_epoch()) - Seconds(Clock::now().time_since_epoch());
    };
    while (!TryFor(mode, left())) {
      if (left() <= Seconds{0}) return false;
    }
    return true;
  }

 private:
  paxos::Status Acquire(Mode mode, std::optional<std::chrono::milliseconds> timeout);

  Session& session_;
  const std::string name_;
  const std::string note_;
  // Guards held_. A forked child leaves it alone, since it may have inherited it locked.
  mutable std::mutex mutex_;
  // One for each holder. The last is released first, so the first lasts as long as any holder.
  std::vector<Lock> held_;
};

// It is SharedTimedLockable too, for std::shared_lock. A reader does not pass a writer that waits
// (S11). Readers that hold this object together all see the token and the stop token of the first,
// whose lock is kept until the last of them unlocks.
class DistributedSharedMutex : public DistributedMutex {
 public:
  using DistributedMutex::DistributedMutex;

  void lock_shared() { Wait(Mode::kShared); }
  [[nodiscard]] bool try_lock_shared() { return TryFor(Mode::kShared, Seconds{0}); }
  template <class Rep, class Period>
  [[nodiscard]] bool try_lock_shared_for(const std::chrono::duration<Rep, Period>& time) {
    return TryFor(Mode::kShared, time);
  }
  template <class Clock, class Duration>
  [[nodiscard]] bool try_lock_shared_until(const std::chrono::time_point<Clock, Duration>& end) {
    return TryUntil(Mode::kShared, end);
  }
  void unlock_shared() noexcept { unlock(); }
};

}  // namespace lockservice
