// The words that say how to take a lock, and the request that they make. They are flock(1)'s, as
// far as those have a meaning here.
#pragma once

#include <vector>

#include "lockservice/lockctl/command.h"

namespace lockservice {

// NAME, how long to wait for it, and how long it is held.
void AddLockWords(Command& command, AcquireFlags& flags);
// Which kind of lock: modes, permits, more names, durability.
void AddKindWords(Command& command, AcquireFlags& flags);
// "2/5" is two of five permits, and "5" is one of five.
Reader PermitsInto(Claim& claim);

// What `run`, `sem` and `elect` share: the words about CMD, and what is done with them.
void AddRunWords(Command& command, RunFlags& flags);
int CheckAndRun(const Settings& settings, RunFlags flags);

// kInvalidArgument: the words do not go together.
paxos::Status ValidateFlags(const AcquireFlags& flags);
// The same for flags that take a lock. A release may name what an older version has granted.
paxos::Status ValidateFlagsToTake(const AcquireFlags& flags);
// Of valid flags: all names, sorted, with their ancestors.
std::vector<Claim> ClaimsOf(const AcquireFlags& flags);
std::vector<std::string> NamesOf(const AcquireFlags& flags);
// One exclusive name and no terms. It goes out as Acquire and Release, which every server knows.
bool IsPlain(const AcquireFlags& flags);

}  // namespace lockservice
