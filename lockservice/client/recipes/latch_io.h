// A latch opens once it has been counted down so many times, and stays open until it is reset.
//
// It is a value that counts the steps made so far. So nobody has to create it first, and a step
// outlasts the session that made it. Each step is also added to the tally NAME/.latch, which tells
// a latch from any other counter.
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
  // Deletes the value and its tally. kInvalidArgument: CountDown has not made the value, and it is
  // not from 1 to `count` either, as a latch of a client before release 0.3 would be.
  paxos::Status Reset();

 private:
  Session& session_;
  const std::string name_;
  const std::uint32_t count_;
};

}  // namespace lockservice
