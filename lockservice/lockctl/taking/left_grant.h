// S18: a durable grant that its session has left behind is taken over only by a request for exactly
// its names and modes. The servers refuse other requests, and name one lock at which they differ.
#pragma once

#include <string>

#include "lockservice/lockctl/cluster.h"

namespace lockservice {

// What a request asks for to get this hold of the lock `name`.
Claim ClaimOfHold(const std::string& name, const LockDetail& lock, const HoldView& hold);

// What to change in `flags`, which were refused at `name`: "add --also 'x'". Empty if the servers
// do not answer.
std::string HowToTakeOver(Cluster& cluster, const AcquireFlags& flags, const std::string& name);

// Takes over the grant that holds `left`, in the session of `cluster`, and gives all of it back.
// The claims of `take` are a first guess, in which some claim must be more than an intention.
CallResult TakeOverAndGive(Cluster& cluster, const HeldWith& left, Take take);

}  // namespace lockservice
