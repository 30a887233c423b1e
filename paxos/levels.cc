#include "paxos/levels.h"

#include <string_view>
#include <utility>

namespace paxos {
namespace {

// Drawn at random, so that no other command begins in this way.
constexpr std::string_view kReserved{
    "\x00\x9d\xc1\x5e\x77\xf2\x0b\xa6\x38\xe4\x91\x2f\xd8\x43\x6a\xbc", 16};

std::optional<std::pair<Levels, detail::Instance>> LongRaiseOf(const Entry& entry) {
  const std::optional<std::string_view> body = ReservedBodyOf(entry);
  if (!body) return std::nullopt;
  const auto both = Decode<std::pair<Levels, detail::Instance>>(*body);
  return both && both->first.core >= kInstanceLevel ? std::optional(*both) : std::nullopt;
}

}  // namespace

std::string ShortText(const Levels& levels) {
  return std::to_string(levels.core) + "." + std::to_string(levels.machine);
}

Command ReservedCommand(std::string_view body) { return Command(kReserved).append(body); }

bool IsReserved(const Command& command) { return command.starts_with(kReserved); }

std::optional<std::string_view> ReservedBodyOf(const Entry& entry) {
  if (entry.commands.size() != 1 || !IsReserved(entry.commands.front())) return std::nullopt;
  return std::string_view(entry.commands.front()).substr(kReserved.size());
}

Command RaiseCommand(const Levels& to) { return ReservedCommand(Encode(to)); }

std::optional<Levels> RaiseOf(const Entry& entry) {
  const std::optional<std::string_view> body = ReservedBodyOf(entry);
  if (!body) return std::nullopt;
  if (const auto levels = Decode<Levels>(*body)) return *levels;
  const auto both = LongRaiseOf(entry);
  return both ? std::optional(both->first) : std::nullopt;
}

Command detail::RaiseWithInstance(const Levels& to, const Instance& instance) {
  return RaiseCommand(to) + Encode(instance);
}

std::optional<detail::Instance> detail::InstanceOf(const Entry& entry) {
  const auto both = LongRaiseOf(entry);
  return both ? std::optional(both->second) : std::nullopt;
}

}  // namespace paxos
