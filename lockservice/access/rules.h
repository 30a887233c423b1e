// The access file: who the users are, and what each may do. See docs/operate/security.md.
//
//   {
//     "anonymous": {"read": ["public/"]},
//     "users": [
//       {"name": "ci", "tokens": ["sha256:9f86..."], "take": ["jobs/"], "read": [""]},
//       {"name": "ops", "certificate": true, "administer": true}
//     ]
//   }
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "lockservice/access/caller.h"
#include "quorate/result.h"

namespace lockservice {

// The user of callers with a member's certificate. No user of the file can have this name.
inline constexpr std::string_view kServerUser = "(server)";

struct UserRule {
  std::vector<std::string> token_digests{};
  bool has_certificate = false;  // a client certificate of this name is accepted
  Rights rights{};               // those of anonymous callers included
  friend bool operator==(const UserRule&, const UserRule&) = default;
};

struct Rules {
  Rights anonymous{};
  std::map<std::string, UserRule, std::less<>> users{};
  friend bool operator==(const Rules&, const Rules&) = default;
};

// kInvalidArgument names the field: "users[1].take[0]: must be a text".
paxos::Result<Rules> ParseRules(std::string_view text);
// Its errors also name the file, the line and the column.
paxos::Result<Rules> ReadRules(const std::string& path);

// Whether `name` begins with one of `prefixes`, which are a list of Rights.
bool LiesWithin(std::string_view name, const std::vector<std::string>& prefixes);

namespace detail {
Rights SumOfRights(const Rights& some, const Rights& others);
}  // namespace detail

}  // namespace lockservice
