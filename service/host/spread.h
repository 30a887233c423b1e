// Decides which groups a Host hands over, so that leaders are spread evenly. Liveness only.
//
// Hosts do not talk about this. A host sees only its own groups, so it would take any other host
// for less busy than it is, and the lead would go round for ever. But all voters of a group see all
// groups that have the same voters. So each such set of groups is divided by itself, and a hash of
// the addresses says which hosts get the remainder.
#pragma once

#include <map>
#include <set>
#include <string>

#include "paxos/members/change.h"

namespace paxos::service::detail {

class LeaderSpread {
 public:
  // Takes this host's view of each group that runs, and returns the successor for some of them. A
  // group is tried at most once in 10 s, since its calls wait during an attempt that fails.
  // The groups in `staying` count, but are not moved.
  std::map<std::string, NodeId> Plan(Instant now,
                                     const std::map<std::string, MembersStatus>& groups,
                                     const std::set<std::string>& staying = {});

 private:
  std::map<std::string, Instant> tried_;
};

}  // namespace paxos::service::detail
