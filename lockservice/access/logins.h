// Several logins on one connection, whose rights add up, as ZooKeeper's clients expect.
#pragma once

#include <cstdint>
#include <vector>

#include "lockservice/access/caller.h"

namespace lockservice::detail {

struct EarlierLogins {
  std::vector<Caller> callers{};  // distinct, and without earlier logins of their own
  // Access keeps the rights of all logins here, the newest included.
  std::optional<Rights> sum{};  // none: the rules accept no login any more
  std::uint64_t rules_version = 0;
};

// The oldest first. An anonymous caller has none.
std::vector<Caller> LoginsOf(Caller caller);

// Makes `newest` the caller, who keeps the rights of the users that it was before.
void AddLogin(Caller& caller, Caller newest);

}  // namespace lockservice::detail
