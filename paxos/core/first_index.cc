#include "paxos/core/first_index.h"

#include <string_view>

#include "paxos/codec/archive.h"
#include "paxos/levels.h"

namespace paxos::detail {
namespace {

// It begins like no raise and no configuration.
Command Prefix() { return ReservedCommand(std::string_view{"\1\0from", 6}); }

}  // namespace

Command OpeningCommand(CommandIndex first) { return Prefix() + Encode(first); }

std::optional<CommandIndex> FirstIndexIn(const Command& command) {
  if (!IsReserved(command)) return std::nullopt;
  const Command prefix = Prefix();
  if (!command.starts_with(prefix)) return std::nullopt;
  const auto first = Decode<CommandIndex>(std::string_view(command).substr(prefix.size()));
  return first && *first != CommandIndex{} ? std::optional(*first) : std::nullopt;
}

std::optional<CommandIndex> FirstIndexIn(const Entry& entry) {
  return entry.commands.empty() ? std::nullopt : FirstIndexIn(entry.commands.front());
}

}  // namespace paxos::detail
