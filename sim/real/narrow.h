// The workload `narrow`: up to 100 groups on three or five hosts, whose links become narrow. There
// is no other fault. The seed chooses one load, which a single group would bear:
//
//   a burst       a client makes large calls in all groups at once, and may be killed meanwhile
//   a catch-up    a host comes back, and lacks entries or a snapshot in each group
//
// The load must get through in little more than the time of the links (STUCK), with no call
// applied twice (DOUBLED). The links carry little more than is needed (COPIES), few leaders change
// (ELECTIONS), a healthy host does not hold all that it has to send (MEMORY), and when the load has
// ended, the links grow as quiet as they were before (NOISE).
#pragma once

#include "sim/real/world.h"

namespace paxos::sim::real {

// In the director. Until the end, or until the world has a violation.
void RunNarrow(World& world);

}  // namespace paxos::sim::real
