// The leases that hold locks for the clients of the doors: how they are read, and how they are
// shown.
#pragma once

#include <boost/json/object.hpp>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "lockservice/lockctl/cluster.h"
#include "lockservice/objects/lease.h"

namespace lockservice {

struct SeenLease {
  Tenant tenant{};
  std::chrono::milliseconds ttl = kEndless;
  std::optional<paxos::Duration> left{};  // none: it has no deadline
};
using SeenLeases = std::map<LeaseId, SeenLease>;

// Those of the holders that are leases, as far as the servers tell in a short time. It says
// nothing, does not fail, and asks nothing if the settings want stale reads.
SeenLeases PeekAtLeases(Cluster& cluster, const std::vector<HoldView>& holds);

// "through the http door by user ann"
std::string HumanTenant(const Tenant& tenant);
// " (through the http door by user ann, TTL 30s, 12s left)"; empty if `holder` is no lease.
std::string LeasePhrase(const SeenLeases& leases, const Holder& holder);
// Adds `door`, `user`, `ttl_ms` and `expires_in_ms` if `holder` is a lease.
void AddLease(boost::json::object& object, const SeenLeases& leases, const Holder& holder);

}  // namespace lockservice
