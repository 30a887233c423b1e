// When clients have learned of which commands. That is what the age of a state is judged by [R2].
#pragma once

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "paxos/types.h"
#include "sim/world/true_time.h"

namespace paxos::sim {

class Acknowledgements {
 public:
  void Add(CommandIndex index, Time now) {
    if (index > last()) rises_.emplace_back(index, now);
  }
  // The last command whose reply a client has.
  [[nodiscard]] CommandIndex last() const {
    return rises_.empty() ? CommandIndex{} : rises_.back().first;
  }
  [[nodiscard]] CommandIndex LastBefore(Time time) const {
    const auto later = std::ranges::lower_bound(rises_, time, {}, &Rise::second);
    return later == rises_.begin() ? CommandIndex{} : std::prev(later)->first;
  }
  // For how long before `asked` a client has known a command that `state` lacks. None: it lacks
  // none.
  [[nodiscard]] std::optional<Duration> MissedFor(CommandIndex state, Time asked) const {
    const auto missed = std::ranges::upper_bound(rises_, state, {}, &Rise::first);
    return missed == rises_.end() ? std::nullopt : std::optional(asked - missed->second);
  }

 private:
  using Rise = std::pair<CommandIndex, Time>;
  std::vector<Rise> rises_;
};

}  // namespace paxos::sim
