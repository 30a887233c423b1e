#include "lockservice/client/mutex_io.h"

#include "lockservice/client/deadline_io.h"
#include "lockservice/client/session_thread_io.h"

namespace lockservice {

void DistributedMutex::Wait(Mode mode) {
  if (const paxos::Status status = Acquire(mode, std::nullopt); !status.ok())
    throw MutexError(status);
}

bool DistributedMutex::TryFor(Mode mode, Seconds time) {
  const Seconds bounded = std::clamp<Seconds>(time, Seconds{0}, kLongestWait);
  const paxos::Status status = Acquire(mode, std::chrono::ceil<std::chrono::milliseconds>(bounded));
  const paxos::ErrorCode code = status.code();
  if (code == paxos::ErrorCode::kConflict || code == paxos::ErrorCode::kTimeout) return false;
  if (!status.ok()) throw MutexError(status);
  return true;
}

// Each call is an owner of its own, so the servers keep this object's threads apart too (S10).
paxos::Status DistributedMutex::Acquire(Mode mode,
                                        std::optional<std::chrono::milliseconds> timeout) {
  paxos::Result<Lock> granted =
      session_.Acquire(name_, {.note = note_, .timeout = timeout, .mode = mode});
  if (!granted.has_value()) return granted.error();
  const std::lock_guard guard(mutex_);
  // A break at once (S19) passes the lock on while its holder is still inside.
  if (!held_.empty() && !AreCompatible(held_.front().mode(), mode)) {
    return paxos::Status(paxos::ErrorCode::kUnavailable,
                         name_ + ": the lock was broken; open another session")
        .WithReason(paxos::ErrorReason::kSessionEnded);
  }
  held_.push_back(std::move(*granted));
  return paxos::Status::Ok();
}

void DistributedMutex::unlock() noexcept {
  if (session_.IsInherited()) return;
  std::unique_lock guard(mutex_);
  if (held_.empty()) return;
  Lock held = std::move(held_.back());
  held_.pop_back();
  guard.unlock();
  // If the release fails, the session has ended or goes on trying.
  static_cast<void>(held.Release());
}

Token DistributedMutex::token() const {
  if (session_.IsInherited()) return Token{};
  const std::lock_guard guard(mutex_);
  return held_.empty() ? Token{} : held_.front().token();
}

bool DistributedMutex::valid() const {
  if (session_.IsInherited()) return false;
  const std::lock_guard guard(mutex_);
  return !held_.empty() && held_.front().valid();
}

std::stop_token DistributedMutex::stop_token() const {
  if (session_.IsInherited()) return StoppedToken();
  const std::lock_guard guard(mutex_);
  return held_.empty() ? StoppedToken() : held_.front().stop_token();
}

}  // namespace lockservice
