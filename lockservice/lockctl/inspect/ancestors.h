// S28: a request for a --tree name takes its ancestors first. While it waits at one of them, it is
// in no queue of the name itself.
#pragma once

#include <string>
#include <vector>

#include "lockservice/lockctl/inspect/lock_report.h"

namespace lockservice {

struct Ancestor {
  std::string name{};
  LockDetail lock{};
  paxos::LogTime now{};
};

// Those at which a --tree request for `name` may have to wait, the topmost first: somebody waits
// there, or holds more than an intention lock.
Answer<std::vector<Ancestor>> AskAboutAncestors(Cluster& cluster, const std::string& name);

// Whether somebody waits there on the way to a name below it.
bool HasTreeWaiter(const Ancestor& ancestor);

// A headline and a queue for each.
std::string AncestorsInWords(const std::vector<Ancestor>& ancestors);
boost::json::array AncestorsToJson(const std::vector<Ancestor>& ancestors);

}  // namespace lockservice
