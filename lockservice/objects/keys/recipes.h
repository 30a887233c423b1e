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

// A name for the recipe of a contender's node. Empty: it is unknown.
std::string_view RecipeOfNode(std::string_view name);

// The tokens of a lock's contenders that do not wait.
struct RecipeTurns {
  std::set<Token> working{};
  std::set<Token> unknown{};
};
RecipeTurns TurnsAt(const KeyStore& keys, const std::string& lock);

}  // namespace lockservice::detail
