// The rules for disputed locks (kit/disputes.h), for Redis' commands, transactions and scripts. The
// Planner says which locks of a request are disputed.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "lockservice/doors/redis/locks/rehearsal.h"

namespace lockservice::doors::redis {

// Forgets the connection's earlier grant of `name`, unless that shows the connection to be late at
// the present `lock`, which must be from a linearizable read.
void ForgetUnlessLate(Gateway& gateway, const Caller& caller, const std::string& name,
                      const LeaseView& lock, OwnGrants& grants);

// The values of the caller's locks that its connection knows once it has the answer, by name.
using Readings = std::vector<std::pair<std::string, OwnGrants::Reading>>;
Readings ReadingsIn(const LockRequest& request, const LockOutcome& outcome, const Caller& caller);

// Reports the disputes that `requests` have met, or a script if there are none. Gives the calls
// that record a refusal.
std::vector<LeaseAction> ReportDisputes(Client& client, const Rehearsal& rehearsal,
                                        const std::vector<LockRequest>& requests);

}  // namespace lockservice::doors::redis
