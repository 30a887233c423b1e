// How a server's state machine fails. In Answer it fails one question, and elsewhere the server.
#pragma once

#include <stdexcept>

#include "quorate/result.h"

namespace paxos::service {

// Takes the place of whatever the state machine threw, and says what to do.
struct MachineThrew : std::runtime_error {
  using std::runtime_error::runtime_error;
  explicit MachineThrew(const Status& why) : runtime_error(why.message()), code(why.code()) {}
  ErrorCode code = ErrorCode::kInternal;
};

}  // namespace paxos::service
