// The rules for disputed locks (kit/disputes.h), for the keys of etcd and Consul. The table refuses
// an edit that would free or move a disputed key which it has not compared. If the rules let the
// request pass, the door sends the edit again with a comparison of that key's token.
#pragma once

#include <set>

#include "lockservice/doors/leasing/steps.h"

namespace lockservice::doors::leasing {

// As Steps::Edit, for an edit that a client has composed. EditFault::kGuarded is final, and has
// been reported if a dispute is its reason.
void EditUnderGuard(const Steps& steps, EditKeys edit, LeaseId believed, Then<Edited> then);

// Records that a request to free locks of these leases is refused.
void Contest(const Steps& steps, const std::set<LeaseId>& leases, const Then<>& then);

}  // namespace lockservice::doors::leasing
