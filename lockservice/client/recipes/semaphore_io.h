// A lock with so many permits. They end with their holder's session, so none can leak.
//
//   Semaphore gpus(*session, "gpus", 4);
//   auto permit = gpus.Acquire();
//   train_on(permit->places().front());
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "lockservice/client/session_io.h"

namespace lockservice {

// Any thread may call it.
class Semaphore {
 public:
  // `session` must outlive it. `note` says who holds permits and why, to whoever asks.
  Semaphore(Session& session, std::string name, std::uint32_t limit, std::string note = {})
      : session_(session), name_(std::move(name)), limit_(limit), note_(std::move(note)) {}

  // Waits in line for all of them at once. Denial::kLimitDiffers: others use another limit.
  Deniable<Lock> Acquire(std::uint32_t permits = 1, const WaitOptions& wait = {}) {
    return session_.Take(name_,
                         {note_, wait.timeout, wait.cancel, Mode::kPermits, permits, limit_});
  }

 private:
  Session& session_;
  const std::string name_;
  const std::uint32_t limit_;
  const std::string note_;
};

}  // namespace lockservice
