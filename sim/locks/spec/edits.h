// What an edit means (S33, S34): all its steps take effect, or none. The steps work on the keys
// themselves, and a fault puts a copy back. The locks change only after the last step has passed.
// The caller then serves the waiters and settles the claims.
#pragma once

#include "sim/locks/spec/locks.h"

namespace paxos::sim {

struct EditedParts {
  const LockLimits& limits;
  GrantListener& listener;
  LockSpec& locks;
  KeySpec& keys;
  ClaimSpec& claims;
};

lockservice::Edited CarryOut(const lockservice::EditKeys& edit, const lockservice::Tenant& tenant,
                             const EditedParts& parts);

}  // namespace paxos::sim
