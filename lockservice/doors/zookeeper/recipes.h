// Which nodes contend for a lock [S34], by their names, and how their placeholders are named.
//
// A hand-written recipe may filter nodes by name, so its placeholder copies the contender's name,
// with two changes. Ids, numbers, and the digits of any word with three or more digits become
// zeros, so that the client does not take the placeholder for its own node. And "read" becomes
// "write", so that readers wait too. Words and numbers that the lock's path has too stay as they
// are, as in /orders/4711/order-4711-lock-. See also AliasOf.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "lockservice/objects/edit.h"

namespace lockservice::doors::zookeeper {

inline constexpr std::size_t kSequenceDigits = 10;
inline constexpr std::string_view kCuratorReader = "__READ__";
inline constexpr std::string_view kCuratorWriter = "__WRIT__";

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
// -1: the name ends in no number.
std::int64_t SequenceOf(std::string_view name);
bool MayBeContender(std::string_view name);

}  // namespace lockservice::doors::zookeeper
