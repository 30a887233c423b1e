// The commands and errors of Redis' door, as its simulated clients write and read them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "lockservice/doors/redis/scripts/scripts.h"

namespace paxos::sim {

std::string RespOf(const std::vector<std::string>& words);
// An EVALSHA of the library's script that the door carries out with `procedure`.
std::string ScriptCallOf(lockservice::doors::redis::Procedure procedure,
                         const std::vector<std::string>& keys,
                         const std::vector<std::string>& argv);

inline bool SaysNothingWasDone(std::string_view answer) {
  return answer.starts_with("-LOADING") || answer.starts_with("-TRYAGAIN");
}

}  // namespace paxos::sim
