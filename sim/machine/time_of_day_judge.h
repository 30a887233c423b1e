// U3: each copy of a state machine gets the same time of day at a command, and that never falls.
#pragma once

#include <iterator>
#include <map>
#include <optional>
#include <string>

#include "paxos/state_machine.h"

namespace paxos::sim::detail {

class TimeOfDayJudge {
 public:
  // Empty, or what is wrong with the time of day in `context`.
  [[nodiscard]] std::string Judge(const ApplyContext& context) {
    const auto at = seen_.emplace(context.index, context.time_of_day).first;
    const Seen::value_type given{context.index, context.time_of_day};
    if (*at != given) return "the time of day is " + TextOf(given) + ", and was " + TextOf(*at);
    if (at != seen_.begin() && std::prev(at)->second > at->second) return Falls(std::prev(at));
    if (std::next(at) != seen_.end() && at->second > std::next(at)->second) return Falls(at);
    return "";
  }
  // The log is lost after that command.
  void ForgetAfter(CommandIndex index) { seen_.erase(seen_.upper_bound(index), seen_.end()); }

 private:
  using Seen = std::map<CommandIndex, std::optional<TimeOfDay>>;

  static std::string TextOf(const Seen::value_type& seen) {
    return (seen.second ? std::to_string(seen.second->time_since_epoch().count()) + " us"
                        : "unset") +
           " at index " + std::to_string(seen.first.value());
  }
  static std::string Falls(Seen::const_iterator from) {
    return "the time of day falls from " + TextOf(*from) + " to " + TextOf(*std::next(from));
  }

  Seen seen_;
};

}  // namespace paxos::sim::detail
