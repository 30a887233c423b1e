#include "paxos/core/log_position.h"

#include <algorithm>
#include <array>

#include "paxos/codec/crc32c.h"
#include "paxos/core/configuration.h"
#include "paxos/core/first_index.h"

namespace paxos {
namespace {

// [C3] With the index, a fork from before the first digest mostly shows too.
std::uint32_t DigestBehind(const LogPosition& position, const Entry& entry) {
  std::array<char, 4 * sizeof(std::uint64_t)> head{};
  char* next = head.data();
  for (const std::uint64_t number :
       {entry.first_ballot.round, entry.first_ballot.node.value(),
        static_cast<std::uint64_t>(entry.log_time.time_since_epoch().count()),
        position.last_index.value()}) {
    for (unsigned shift = 0; shift < 64; shift += 8) *next++ = static_cast<char>(number >> shift);
  }
  std::uint32_t digest = Crc32c({head.data(), head.size()}, position.digest);
  for (const Command& command : entry.commands)
    digest = Crc32c(command, digest + static_cast<std::uint32_t>(command.size()));
  return digest;
}

}  // namespace

bool IsKnown(EntryStanding standing) { return standing <= EntryStanding::kVoid; }

std::string ShortText(EntryStanding standing) {
  return standing == EntryStanding::kVoid ? "void" : "in force";
}

bool IsForStateMachine(const Entry& entry) {
  return !RaiseOf(entry) && !ConfigurationOf(entry) && !detail::IsComparison(entry) &&
         !detail::IsKeep(entry);
}

EntryStanding LogPosition::Pass(const Entry& entry) {
  if (entry.first_ballot < last_first_ballot) return EntryStanding::kVoid;  // [V1]
  last_first_ballot = entry.first_ballot;
  log_time = std::max(log_time, entry.log_time);  // [T1] the running maximum
  if (const auto to = RaiseOf(entry)) {
    levels = Higher(levels, *to);                                                    // [U1]
    if (!instance.HasId()) instance = detail::InstanceOf(entry).value_or(instance);  // [N3]
  }
  if (detail::IsKeep(entry)) kept_from = last_index.next();  // [C5]
  if (last_index == CommandIndex{})
    last_index = detail::FirstIndexIn(entry).value_or(CommandIndex{1}).prev();
  if (IsForStateMachine(entry)) last_index = last_index + entry.commands.size();
  if (levels.core >= kComparingLevel) digest = DigestBehind(*this, entry);
  return EntryStanding::kInForce;
}

}  // namespace paxos
