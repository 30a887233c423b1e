// What a local read comes to (Client::AskLocal).
#pragma once

#include <optional>
#include <string>

#include "paxos/time.h"

namespace paxos::service {

struct LocalAnswer {
  // What ServiceMachine::Answer says.
  std::string answer{};
  // It reflects every call that was answered more than this before the question was asked [R2].
  // None: the server cannot tell, since no majority has confirmed its state since it started.
  std::optional<Duration> age{};
};

}  // namespace paxos::service
