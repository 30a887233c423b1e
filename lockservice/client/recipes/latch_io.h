// A latch opens once it has been counted down so many times, and stays open until it is reset.
//
// It is a value that counts the steps made so far. So nobody has to create it first, and a step
// outlasts the session that made it.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "lockservice/client/session_io.h"

namespace lockservice {

// Any thread may call it.
class Latch {
 public:
  // `session` must outlive it.
  Latch(Session& session, std::string name, std::uint32_t count)
      : session_(session), name_(std::move(name)), count_(count) {}

  // Both return how many steps are left; 0: it is open.
  paxos::Result<std::uint32_t> CountDown(std::uint32_t steps = 1);
  paxos::Result<std::uint32_t> Remaining();
  paxos::Status Wait(const WaitOptions& wait = {});
  // Deletes the value. One that is no number belongs to no latch, and is refused.
  paxos::Status Reset();

 private:
  Session& session_;
  const std::string name_;
  const std::uint32_t count_;
};

}  // namespace lockservice
