// What a cluster that is upgraded node by node must keep to [U1]: no program is ever given an entry
// that raises the log beyond what it understands, neither by a peer nor by its own disk.
#pragma once

#include "paxos/core/message.h"
#include "paxos/levels.h"
#include "sim/world/disk_image.h"

namespace paxos::sim {

// What a program must understand to read it.
Levels LevelsIn(const Message& message);
Levels LevelsOn(const DiskImage& image);
// Without chosen entries that are void [V1], which a start behind a checkpoint does not read.
Levels LevelsInForceOn(const DiskImage& image);

}  // namespace paxos::sim
