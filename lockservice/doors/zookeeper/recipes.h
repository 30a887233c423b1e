// Which nodes contend for a lock [S34], by their names, and how their placeholders are named.
//
// A hand-written recipe may filter nodes by name, so its placeholder copies the contender's name,
// with two changes. Ids, numbers, and the digits of any word with three or more digits become
// zeros, so that the client does not take the placeholder for its own node. And "read" becomes
// "write", so that readers wait too. Words and numbers that the lock's path has too stay as they
// are, as in /orders/4711/order-4711-lock-. See also AliasOf.
//
// The libraries' recipes pass over each other's nodes. So a contender's session sees an older
// contender of another recipe under a *translated* name, which ends as its own writers' names do:
// to Curator's mutex, 3fa8__lock__0000000007 is 3fa8__lock__lock-0000000007.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>

#include "lockservice/objects/edit.h"

namespace lockservice::doors::zookeeper {

inline constexpr std::size_t kSequenceDigits = 10;
inline constexpr std::string_view kCuratorReader = "__READ__";
inline constexpr std::string_view kCuratorWriter = "__WRIT__";
inline constexpr std::string_view kKazooWriter = "__lock__";
// Each recipe of a library, as the ending of its writers.
inline constexpr std::array<std::string_view, 4> kLibraryRecipes{"lock-", "latch-", kCuratorWriter,
                                                                 kKazooWriter};

// The lock that a node would contend for.
std::string LockOf(std::string_view name);
// The claim of an ephemeral sequential node whose name begins so, and which `session` creates.
std::optional<KeyClaim> ClaimOfContender(std::string_view beginning, LeaseId session = {});
// A number in a contender's name can be its client's id, which the placeholder must lack, or what
// the recipe filters by, which it must have. So the contender's session sees the placeholder under
// a second name too, its *alias*, which has those numbers. Its sequence number is the one before
// the contender's, so a client that takes it for its own node still waits for the placeholder.
// None: the two names would be equal.
std::optional<std::string> AliasOf(const KeyRecord& placeholder, const KeyRecord& contender);
// One of kLibraryRecipes. Empty: the node is no contender, or its recipe is hand-written.
std::string_view RecipeOf(const KeyRecord& node);
// The translated name of a contender, for the clients of `recipe`.
std::string TranslatedName(const KeyRecord& contender, std::string_view recipe);
// -1: the name ends in no number.
std::int64_t SequenceOf(std::string_view name);
bool MayBeContender(std::string_view name);

}  // namespace lockservice::doors::zookeeper
