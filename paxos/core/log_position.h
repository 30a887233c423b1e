// Where the log stands behind a slot: all that the standing of the next entry depends on.
#pragma once

#include <cstdint>
#include <string>

#include "paxos/levels.h"
#include "paxos/types.h"

namespace paxos {

// Void entries (V1) are delivered too, so that observers see them; they have no effect.
enum class EntryStanding : std::uint8_t { kInForce, kVoid };
bool IsKnown(EntryStanding standing);
std::string ShortText(EntryStanding standing);

// False for the entries that replicas propose for themselves: they raise the log, hold a
// configuration, have the states compared, or pick the state to keep.
bool IsForStateMachine(const Entry& entry);

// A value, so that a new leader can look ahead over what it recovered without delivering it.
struct LogPosition {
  Ballot last_first_ballot{};  // the highest first ballot so far
  LogTime log_time{};          // the highest stamp of an entry in force
  CommandIndex last_index{};
  Levels levels{};           // in force [U1]
  std::uint32_t digest = 0;  // of the entries in force, from the raise to kComparingLevel on [C3]
  detail::Instance instance{};  // from just after the raise to kInstanceLevel on [N3]
  CommandIndex kept_from{};  // the first command after the last KeepCommand; 0: there is none [C5]

  // Moves over `entry` and says whether it is in force. [V1] [T1]
  EntryStanding Pass(const Entry& entry);

  friend bool operator==(const LogPosition&, const LogPosition&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, LogPosition& p, unsigned /*version*/) {
    ar& Named("last_first", p.last_first_ballot) & Named("log_time", p.log_time) &
        Named("last_index", p.last_index) & Named("levels", p.levels);
    if (p.levels.core >= kComparingLevel) ar& Named("digest", p.digest);  // [U1]
    if (p.levels.core >= kInstanceLevel) ar& Named("instance", p.instance);
    if (p.levels.core >= kTermsLevel) ar& Named("kept_from", p.kept_from);
  }
};

}  // namespace paxos
