#pragma once

#include <istream>
#include <string>
#include <vector>

#include "quorate/result.h"
#include "tests/rig/lock_history.h"

namespace rig {

struct History {
  std::vector<Belief> beliefs{};
  std::vector<Answer> answers{};
  std::vector<Strike> strikes{};
};

// kDamaged names the first line that is not a HistoryLine.
paxos::Result<History> ReadHistory(std::istream& in);

}  // namespace rig
