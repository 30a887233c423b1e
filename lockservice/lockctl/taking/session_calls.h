// What `renew` and `release` do in the session that `acquire` opened, of which they know the number
// alone.
#pragma once

#include <cstdint>
#include <optional>

#include "lockservice/lockctl/cluster.h"

namespace lockservice {

// Goes on with another process's session. Calls in it are possible with a `first_seq` only.
void Adopt(Cluster& cluster, std::uint64_t session, std::optional<std::uint64_t> first_seq);

// Cluster::Explain, with the number of a session that has ended.
int ExplainInSession(Cluster& cluster, const CallError& error, std::uint64_t session);

}  // namespace lockservice
