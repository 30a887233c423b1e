// Overwrites a block of a server's disk with zeros or garbage. The server has lost power. Each
// function returns false if the disk has no such block.
#pragma once

#include "sim/real/world.h"

namespace paxos::sim::real {

// A block of a log or a snapshot that was last written before `settled`. All that it held is
// chosen, and peers have it, so the server's replicas stay whole.
bool LoseOldBlock(Server& server, Time settled, Random& random);
// The last block of a log, which may hold votes and promises.
bool LoseLastBlock(Server& server, Random& random);
bool LoseAnyBlock(Server& server, Random& random);

}  // namespace paxos::sim::real
