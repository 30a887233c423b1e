// LockSpec: whose turn it is in a recipe (S34). Each contender is compared with every older one.
#include <algorithm>

#include "sim/locks/spec/locks.h"

namespace paxos::sim {
namespace {

// A letter for the recipe, in lower case for a reader. 0: it is unknown.
char RecipeLetterOf(const lockservice::KeyRecord& key) {
  if (key.space == lockservice::KeySpace::kFlat) return 'E';
  std::string stem = key.name.substr(key.name.rfind('/') + 1);
  stem.resize(stem.size() - std::min<std::size_t>(stem.size(), 10));
  if (stem.ends_with("__lock__")) return 'K';
  if (stem.ends_with("__rlock__")) return 'k';
  if (stem.ends_with("__WRIT__")) return 'C';
  if (stem.ends_with("__READ__")) return 'c';
  if (stem == "lock-") return 'M';
  if (!stem.starts_with("_c_")) return 0;
  stem.erase(0, stem.find_first_not_of("abcdef0123456789-", 3));
  if (stem == "latch-") return 'L';
  return stem == "lock-" ? 'M' : '\0';
}

}  // namespace

std::vector<const LockSpec::Hold*> LockSpec::ContendersOf(const std::string& name) const {
  std::vector<const Hold*> holds = HoldsOn(name);
  std::erase_if(holds, [](const Hold* hold) { return !hold->waits; });
  return holds;
}

LockSpec::Turn LockSpec::TurnOf(const Hold& hold) const {
  std::string own;
  std::string older;
  for (const auto& [place, key] : keys_.all()) {
    if (!key.tie || key.tie->lock != hold.claim.name || key.token == Token{}) continue;
    if (key.token == hold.holder.token) own += RecipeLetterOf(key);
    if (key.token < hold.holder.token) older += RecipeLetterOf(key);
  }
  Turn turn = Turn::kWaits;
  for (const char letter : own) {
    const auto conflicts = [letter](char other) {
      return std::toupper(letter) == other || std::toupper(other) == letter;
    };
    if (letter == 0) turn = Turn::kUnknown;
    if (letter != 0 && std::ranges::none_of(older, conflicts)) return Turn::kWorks;
  }
  return turn;
}

void LockSpec::Settle() {
  claims_.Settle();
  std::map<std::pair<std::string, Token>, Hold*> due;
  for (Hold& hold : holds_) {
    if (hold.waits && TurnOf(hold) != Turn::kWaits)
      due[{hold.claim.name, hold.holder.token}] = &hold;
  }
  for (const auto& [order, hold] : due) {
    hold->waits = false;
    hold->holder.since = now_.log_time;
    Record(*hold, Change::kGranted, hold->holder.note);
  }
}

}  // namespace paxos::sim
