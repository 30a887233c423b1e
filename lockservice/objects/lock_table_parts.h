// What a LockTable consists of, for the files that implement it. The parts refer to one another, so
// they never move.
#pragma once

#include "lockservice/objects/event_log.h"
#include "lockservice/objects/leases/lease_set.h"
#include "lockservice/objects/locks/lock_set.h"
#include "lockservice/objects/value_store.h"

namespace lockservice {

struct LockTableParts {
  explicit LockTableParts(const LockTableOptions& bounds) : options(bounds) {}
  LockTableParts(const LockTableParts&) = delete;
  LockTableParts& operator=(const LockTableParts&) = delete;

  const LockTableOptions options;
  paxos::ApplyContext now{};  // the command that is being applied, or the last one
  EventLog events{options};
  LockSet locks{options, now, events};
  ValueStore values{options, now, events, &locks.token_counter()};
  LeaseSet leases{options, now, locks, values};
};

// The transaction must be valid.
OperationReply ApplyTransaction(LockTableParts& table, const paxos::CallContext& call,
                                Transact transact);

}  // namespace lockservice
