// The search for a cycle of waits (S21): breadth first, so it finds a shortest one.
//
// A waiter waits for the owners of the holds that exclude it, and so for whatever these wait for.
// It also waits for the waiters before it, compatible or not, since it may not pass them. Those of
// one mode wait for the same holds, so the first of them stands for all, however long the queue.
// Holders of permits do not exclude one another, and holds without a session wait for nothing.
#pragma once

#include <cstddef>
#include <vector>

#include "lockservice/objects/locks/lock_store.h"

namespace lockservice::detail {

// Empty: there is no cycle. `steps` is set to how many the search took.
std::vector<CycleLink> FindCycle(const LockStore& store, const LockRequest& start,
                                 std::size_t& steps);
// False: no cycle can pass through this owner.
bool MayBeWaitedFor(const LockStore& store, const LockOwner& owner);

}  // namespace lockservice::detail
