#include "lockservice/objects/keys/recipes.h"

#include <algorithm>
#include <array>
#include <optional>

namespace lockservice::detail {
namespace {

constexpr auto kRecipeRoles = std::to_array<RecipeRole>({{"lock-", "lock-"},
                                                         {"latch-", "latch-"},
                                                         {"__READ__", "__WRIT__"},
                                                         {"__WRIT__", "__WRIT__"},
                                                         {"__rlock__", "__lock__"},
                                                         {"__lock__", "__lock__"}});

// etcd's recipe has only writers, and shares no lock with ZooKeeper's.
std::optional<Token> OldestFlatContender(const KeyStore& keys, const std::string& lock) {
  const auto first = keys.granted().lower_bound({lock, Token{}});
  if (first == keys.granted().end() || first->first.first != lock) return std::nullopt;
  const KeyRecord& key = *first->second;
  if (key.space != KeySpace::kFlat || !key.tie || !IsOfRecipe(key.tie->mode)) return std::nullopt;
  return key.token;
}

std::optional<Token> WorkingWriter(const RecipeNodes& nodes) {
  if (nodes.writers.empty()) return std::nullopt;
  const Token oldest = *nodes.writers.begin();
  if (!nodes.readers.empty() && *nodes.readers.begin() < oldest) return std::nullopt;
  return oldest;
}

// A writer that has also become a reader has two keys with one token.
bool MayRead(const RecipeNodes& nodes, Token reader) {
  return nodes.writers.empty() || reader <= *nodes.writers.begin();
}

}  // namespace

bool IsNamedByALibrary(std::string_view stem) {
  if (stem.ends_with("__")) return true;
  if (!stem.starts_with("_c_")) return false;
  stem.remove_prefix(std::min(stem.find_first_not_of("0123456789abcdef-", 3), stem.size()));
  return stem == "lock-" || stem == "latch-";
}

// A bare "lock-" is that of ZooKeeper's own manual.
RecipeRole RoleOfNode(std::string_view name) {
  constexpr std::size_t kDigits = 10;
  std::string_view stem = name.substr(name.rfind('/') + 1);
  stem.remove_suffix(std::min(stem.size(), kDigits));
  if (stem != "lock-" && !IsNamedByALibrary(stem)) return {};
  const auto* role = std::ranges::find_if(
      kRecipeRoles, [stem](const RecipeRole& each) { return stem.ends_with(each.ending); });
  return role == kRecipeRoles.end() ? RecipeRole{} : *role;
}

// The readers and the waiting contenders each skip ahead to the other's next token.
std::set<Token> TurnsAmong(const KeyStore& keys, const std::string& lock,
                           const std::set<Token>& waiting) {
  std::set<Token> turns;
  const auto add_if_waiting = [&](std::optional<Token> token) {
    if (token && waiting.contains(*token)) turns.insert(*token);
  };
  add_if_waiting(OldestFlatContender(keys, lock));
  for (const auto& [recipe, nodes] : keys.RecipesAt(lock)) {
    add_if_waiting(WorkingWriter(nodes));
    for (auto waiter = waiting.begin(); waiter != waiting.end();) {
      const auto reader = nodes.readers.lower_bound(*waiter);
      if (reader == nodes.readers.end() || !MayRead(nodes, *reader)) break;
      add_if_waiting(*reader);
      waiter = waiting.upper_bound(*reader);
    }
  }
  return turns;
}

std::set<Token> WorkersAt(const KeyStore& keys, const std::string& lock) {
  if (const auto oldest = OldestFlatContender(keys, lock)) return {*oldest};
  std::set<Token> workers;
  for (const auto& [recipe, nodes] : keys.RecipesAt(lock)) {
    if (recipe.empty()) continue;
    if (const auto writer = WorkingWriter(nodes)) workers.insert(*writer);
    for (const Token reader : nodes.readers) {
      if (!MayRead(nodes, reader)) break;
      workers.insert(reader);
    }
  }
  return workers;
}

bool HasUnknownRecipe(const KeyStore& keys, const std::string& lock) {
  return keys.RecipesAt(lock).contains({});
}

}  // namespace lockservice::detail
