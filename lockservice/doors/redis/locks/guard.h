// The rules for disputed locks (kit/disputes.h), for Redis' commands, transactions and scripts. The
// Planner says which locks of a request are disputed.
#pragma once

#include <string>
#include <vector>

#include "lockservice/doors/door.h"
#include "lockservice/doors/redis/locks/own_grants.h"

namespace lockservice::doors::redis {

// Forgets the connection's earlier grant of `name`, unless that shows the connection to be late at
// the present `lock`, which must be from a linearizable read.
void ForgetUnlessLate(Gateway& gateway, const Caller& caller, const std::string& name,
                      const LeaseView& lock, OwnGrants& grants);

// Reports a request that has met these `disputed` locks. True: it is refused and may be the
// holder's, so the caller must contest the locks that are left to expire.
bool ReportDisputes(const DoorContext& context, const OwnGrants& grants,
                    const std::vector<std::string>& disputed);

// Adds the call that contests a lock, if the caller may make it.
void AddContest(const Caller& caller, const LeaseView& lock, std::vector<LeaseAction>& calls);

}  // namespace lockservice::doors::redis
