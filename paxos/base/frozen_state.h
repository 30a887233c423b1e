// The state of a state machine as it was at one moment, while the machine goes on.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "quorate/result.h"

namespace paxos {

class FrozenState {
 public:
  // Takes the next piece; a failure ends the writing. A state that has to wait for its bytes passes
  // an empty piece now and then, so that a storage that is closing can end the wait.
  using Sink = std::function<Status(std::string_view piece)>;

  virtual ~FrozenState() = default;
  // The bytes that StateMachine::Snapshot() would have given, in order. Once, on any thread.
  // After a failure the node pauses before it tries again, except after kTimeout.
  virtual Status WriteTo(const Sink& sink) = 0;
};

// A copy of the whole state.
std::unique_ptr<FrozenState> FrozenCopy(std::string state);
// The same, or a state whose writing fails with this error.
std::unique_ptr<FrozenState> FrozenOutcome(Result<std::string> state);

// All of its bytes at once, or why they cannot be had.
Result<std::string> ReadAll(FrozenState& state);
Result<std::string> ReadAll(const std::function<Status(const FrozenState::Sink& sink)>& write_to);

}  // namespace paxos
