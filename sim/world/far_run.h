// [INV-44] Runs in which the nodes are far apart, or their links narrow or half broken, while the
// leader gets commands at a steady rate. All sizes are a 64th of the defaults. The seed draws the
// distances, the bandwidths and the load.
//
//  - Nodes that are far apart choose all that is offered.
//  - Narrow links carry mostly new commands, hold up no heartbeat for long, and as streams carry no
//    Accept twice. Their leader lets no command wait for long, and refuses no small command for the
//    sake of large ones.
//  - A distant voter closes its gap under load, and votes again.
//  - A follower that is cut off only from the leader goes on learning and reading.
#pragma once

#include "sim/faults/swarm.h"

namespace paxos::sim::detail {

// All nodes are far apart, and a round trip's load is many batches. All of it is chosen.
void RunFarApart(const Swarm& swarm);

// The load is twice what the leader's links carry. They carry mostly new commands, heartbeats wait
// only briefly, and a stream carries no Accept twice. Whatever the leader takes is chosen within
// seconds, and it takes all small commands.
void RunOnNarrowLinks(const Swarm& swarm);

// A distant voter is down for seconds. It closes its gap, from the log or from a snapshot, although
// a round trip's load is more than a fetch brings. Then the cluster can do without other voters.
void RunWithDistantVoter(const Swarm& swarm);

// A follower's link to the leader is cut, in one direction or in both. It goes on learning the log,
// and making linearizable reads.
void RunWithOneLinkCut(const Swarm& swarm);

}  // namespace paxos::sim::detail
