// Stands between a real server and its state machine, and tells a CallJudge what the machine is
// given and what it replies. Clients append the id of each call to its bytes, and this takes the id
// off again. In a run with subscribers, each call also emits its id as an event.
#pragma once

#include <memory>
#include <string>

#include "quorate/machine.h"
#include "sim/real/call_judge.h"

namespace paxos::sim::real {

inline constexpr const char* kKeyOfIds = "realsim/call";

std::string WithId(std::string call, CallJudge::Id id);

// Without a judge, it only handles the ids.
std::unique_ptr<ServiceMachine> Observed(std::unique_ptr<ServiceMachine> machine, CallJudge* judge,
                                         bool emits_ids);

}  // namespace paxos::sim::real
