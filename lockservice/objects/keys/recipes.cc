#include "lockservice/objects/keys/recipes.h"

#include <algorithm>
#include <array>
#include <map>

namespace lockservice::detail {
namespace {

struct RecipeRole {
  std::string_view ending;
  std::string_view recipe;  // the ending of its writers
};
constexpr auto kRecipeRoles = std::to_array<RecipeRole>({{"lock-", "lock-"},
                                                         {"latch-", "latch-"},
                                                         {"__READ__", "__WRIT__"},
                                                         {"__WRIT__", "__WRIT__"},
                                                         {"__rlock__", "__lock__"},
                                                         {"__lock__", "__lock__"}});

// Null: the recipe is unknown. A bare "lock-" is that of ZooKeeper's own manual.
const RecipeRole* RoleOfNode(std::string_view name) {
  constexpr std::size_t kDigits = 10;
  std::string_view stem = name.substr(name.rfind('/') + 1);
  stem.remove_suffix(std::min(stem.size(), kDigits));
  if (stem != "lock-" && !IsNamedByALibrary(stem)) return nullptr;
  const auto* role = std::ranges::find_if(
      kRecipeRoles, [stem](const RecipeRole& each) { return stem.ends_with(each.ending); });
  return role == kRecipeRoles.end() ? nullptr : role;
}

}  // namespace

bool IsNamedByALibrary(std::string_view stem) {
  if (stem.ends_with("__")) return true;
  if (!stem.starts_with("_c_")) return false;
  stem.remove_prefix(std::min(stem.find_first_not_of("0123456789abcdef-", 3), stem.size()));
  return stem == "lock-" || stem == "latch-";
}

std::string_view RecipeOfNode(std::string_view name) {
  const RecipeRole* role = RoleOfNode(name);
  return role == nullptr ? std::string_view{} : role->recipe;
}

// A writer that has also become a reader has two keys with one token.
RecipeTurns TurnsAt(const KeyStore& keys, const std::string& lock) {
  RecipeTurns turns;
  std::map<std::string_view, Token> oldest;  // by recipe
  std::map<std::string_view, Token> oldest_writer;
  const auto& all = keys.granted();
  const bool has_one_recipe = keys.CountRecipesAt(lock) == 1;
  for (auto at = all.lower_bound({lock, Token{}}); at != all.end() && at->first.first == lock;
       ++at) {
    const KeyRecord& key = *at->second;
    if (!key.tie || !IsOfRecipe(key.tie->mode)) break;
    if (key.space == KeySpace::kFlat) return {{key.token}};
    if (has_one_recipe && !oldest_writer.empty() && key.token > oldest_writer.begin()->second)
      break;
    const RecipeRole* role = RoleOfNode(key.name);
    if (role == nullptr) {
      turns.unknown.insert(key.token);
      continue;
    }
    const bool writes = role->ending == role->recipe;
    oldest.emplace(role->recipe, key.token);
    if (writes) oldest_writer.emplace(role->recipe, key.token);
    const auto& rivals = writes ? oldest : oldest_writer;
    if (!rivals.contains(role->recipe) || rivals.at(role->recipe) == key.token)
      turns.working.insert(key.token);
  }
  return turns;
}

}  // namespace lockservice::detail
