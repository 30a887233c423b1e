// Is a history linearizable, with the state machine itself as the model? That is: can its calls and
// questions be put into one order, each between its asking and its answer, in which one machine
// gives all the replies and answers?
//
// If the history says where its calls stand in the log, that order is tried first, which takes
// about one step for each exchange. Then all orders are searched (judges/linearizability.h). A step
// restores a snapshot, and takes one.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "quorate/machine.h"
#include "sim/history/call_history.h"
#include "sim/judges/linearizability.h"

namespace paxos::sim {

// Makes a new machine.
using CallModel = std::function<std::unique_ptr<ServiceMachine>()>;
// For a machine without sessions: a call is a command, and there are no questions.
CallModel ModelOfCommands(std::function<std::unique_ptr<StateMachine>()> make);

struct CallOrder {
  // Never kNo if the model cannot follow the history: if a call waits, say.
  Linearizable verdict = Linearizable::kUnknown;
  std::string why{};  // unless kYes
  std::uint64_t steps = 0;
};

inline constexpr std::uint64_t kCallOrderStepsMax = 100'000;
// `steps_max` is for each of the two searches.
CallOrder FindCallOrder(const CallHistory& history, const CallModel& model,
                        std::uint64_t steps_max = kCallOrderStepsMax);

}  // namespace paxos::sim
