#include "lockservice/client/mutex_io.h"

#include "paxos/check.h"

namespace lockservice {

void DistributedMutex::lock() {
  if (const paxos::Status status = Acquire(std::nullopt); !status.ok()) throw MutexError(status);
}

bool DistributedMutex::TryFor(std::chrono::milliseconds time) {
  const paxos::Status status = Acquire(time);
  const paxos::ErrorCode code = status.code();
  if (code == paxos::ErrorCode::kConflict || code == paxos::ErrorCode::kTimeout) return false;
  if (!status.ok()) throw MutexError(status);
  return true;
}

// Each call is an owner of its own, so the servers keep this object's threads apart too (S10).
paxos::Status DistributedMutex::Acquire(std::optional<std::chrono::milliseconds> timeout) {
  paxos::Result<Lock> granted = session_.Acquire(name_, {.note = note_, .timeout = timeout});
  if (!granted.has_value()) return granted.error();
  const std::lock_guard guard(mutex_);
  PAXOS_CHECK("S10", !held_.has_value(), name_);
  held_ = std::move(*granted);
  return paxos::Status::Ok();
}

void DistributedMutex::unlock() noexcept {
  if (session_.IsInherited()) return;
  std::unique_lock guard(mutex_);
  std::optional<Lock> held = std::exchange(held_, std::nullopt);
  guard.unlock();
  // If the release fails, the session has ended or goes on trying.
  if (held) static_cast<void>(held->Release());
}

Token DistributedMutex::token() const {
  if (session_.IsInherited()) return Token{};
  const std::lock_guard guard(mutex_);
  return held_ ? held_->token() : Token{};
}

bool DistributedMutex::valid() const {
  if (session_.IsInherited()) return false;
  const std::lock_guard guard(mutex_);
  return held_ && held_->valid();
}

std::stop_token DistributedMutex::stop_token() const {
  if (!session_.IsInherited()) {
    const std::lock_guard guard(mutex_);
    if (held_) return held_->stop_token();
  }
  std::stop_source stopped;
  stopped.request_stop();
  return stopped.get_token();
}

}  // namespace lockservice
