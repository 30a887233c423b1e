// What a client can ask the lock table to do, and what it may answer. These are the payloads of
// session calls (paxos/session/table.h); each is described once, and is the same on the wire, in
// the log and in the simulator. Reads: lockservice/objects/query.h.
#pragma once

#include <cstdint>
#include <variant>

#include "lockservice/objects/exclusive.h"
#include "lockservice/objects/lease.h"
#include "lockservice/objects/lock.h"
#include "lockservice/objects/transaction.h"

namespace lockservice {

// The machine level [U1] from which on there is more than exclusive.h. Below it, the other
// operations get LockError::kBadOperation, and no events are kept.
inline constexpr std::uint32_t kObjectsLevel = 2;

using Operation =
    std::variant<Acquire, Release, Touch, Take, Give, Confirm, Break, Transact, LeaseCall>;

// Each of the last four derives from an earlier one, so a visitor of those takes them too.
using OperationReply =
    std::variant<LockError, Granted, Busy, Released, Touched, Taken, Denied, Committed, Leased>;

inline bool NeedsObjectsLevel(const Operation& operation) {
  return !std::holds_alternative<Acquire>(operation) &&
         !std::holds_alternative<Release>(operation) && !std::holds_alternative<Touch>(operation);
}

// Of those that need kObjectsLevel; the others have a LockError for what is wrong with them.
inline paxos::Status ValidateOperation(const Operation& operation) {
  if (const auto* take = std::get_if<Take>(&operation)) return Validate(*take);
  if (const auto* give = std::get_if<Give>(&operation)) return Validate(*give);
  if (const auto* confirm = std::get_if<Confirm>(&operation)) return Validate(*confirm);
  if (const auto* breaking = std::get_if<Break>(&operation)) return Validate(*breaking);
  if (const auto* transact = std::get_if<Transact>(&operation)) return Validate(*transact);
  if (const auto* lease = std::get_if<LeaseCall>(&operation)) return Validate(*lease);
  return paxos::Status::Ok();
}

// What clients and servers check before an operation goes into the log. It refuses more than the
// table does, which must go on applying older logs as it did.
inline paxos::Status ValidateNewOperation(const Operation& operation) {
  if (paxos::Status valid = ValidateOperation(operation); !valid.ok()) return valid;
  const Take* take = std::get_if<Take>(&operation);
  if (const auto* lease = std::get_if<LeaseCall>(&operation)) take = TakeOf(*lease);
  const auto* transact = std::get_if<Transact>(&operation);
  if (transact != nullptr && transact->take) take = &*transact->take;
  return take != nullptr ? ValidateTreeNames(take->claims) : paxos::Status::Ok();
}

}  // namespace lockservice
