// Whose turn it is in the lock recipes that are known by the names of their keys (S34). A contender
// waits while an older key of the same recipe exists, unless both are readers. The contenders of
// an unknown recipe never count as waiting, since it may be a semaphore.
//
// Replies depend on these rules, so changing them needs a new machine level [U1].
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "lockservice/objects/keys/key_store.h"

namespace lockservice::detail {

// Whether a node's name, without its parent and its number, is one that Curator, kazoo or
// go-zookeeper gives a contender.
bool IsNamedByALibrary(std::string_view stem);

// What a contender's node is, by its name. Both fields are empty if its recipe is unknown.
struct RecipeRole {
  std::string_view ending{};
  std::string_view recipe{};  // the ending of its writers
  [[nodiscard]] bool writes() const { return !recipe.empty() && ending == recipe; }
};
RecipeRole RoleOfNode(std::string_view name);

// Those of the `waiting` contenders of a lock whose turn has come. Its cost does not grow with the
// length of a queue, or with the number of readers that work.
std::set<Token> TurnsAmong(const KeyStore& keys, const std::string& lock,
                           const std::set<Token>& waiting);
// All contenders of known recipes that do not wait.
std::set<Token> WorkersAt(const KeyStore& keys, const std::string& lock);
bool HasUnknownRecipe(const KeyStore& keys, const std::string& lock);

}  // namespace lockservice::detail
