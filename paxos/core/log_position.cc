#include "paxos/core/log_position.h"

#include <algorithm>

#include "paxos/members/configuration.h"

namespace paxos {

bool IsKnown(EntryStanding standing) { return standing <= EntryStanding::kVoid; }

std::string ShortText(EntryStanding standing) {
  return standing == EntryStanding::kVoid ? "void" : "in force";
}

bool IsForStateMachine(const Entry& entry) { return !RaiseOf(entry) && !ConfigurationOf(entry); }

EntryStanding LogPosition::Pass(const Entry& entry) {
  if (entry.first_ballot < last_first_ballot) return EntryStanding::kVoid;  // [V1]
  last_first_ballot = entry.first_ballot;
  log_time = std::max(log_time, entry.log_time);                     // [T1] the running maximum
  if (const auto to = RaiseOf(entry)) levels = Higher(levels, *to);  // [U1]
  if (IsForStateMachine(entry)) last_index = last_index + entry.commands.size();
  return EntryStanding::kInForce;
}

}  // namespace paxos
