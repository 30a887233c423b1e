// Load and faults for a GroupsWorld.
#pragma once

#include "sim/groups/groups_world.h"

namespace paxos::sim::detail {

// Passes about so much time with commands and reads. Some groups get few, so their leaders rest.
void LoadGroups(GroupsWorld& world, Duration time);

// Passes some seconds with load and overlapping faults, and returns when the last fault has ended.
void DisturbGroups(GroupsWorld& world);

}  // namespace paxos::sim::detail
