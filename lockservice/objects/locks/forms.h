// The grant rule (grant.h) knows one request, the LockRequest, and one TakeOutcome. Clients ask in
// five forms, which logs and older programs depend on. This is how they are translated:
//
//   form                     its request                      if granted          if denied
//   Take                     the same, with flattened claims  Taken               Denied
//   Acquire                  one name in X, without terms     Granted             Busy
//   OpenLease, TakeInLease   has the lease as its session     Leased::taken       Denied
//   Transact                 always a try                     Committed::taken    Denied
//
// A LockError is the same in every form. What a lease or a transaction does beside its take is in
// leases/lease_actions.cc and lock_table_transact.cc. The forms must be valid.
#pragma once

#include <cstdint>
#include <variant>

#include "lockservice/objects/locks/hold.h"
#include "lockservice/objects/operation.h"
#include "paxos/session/state_machine.h"

namespace lockservice {

LockRequest RequestFor(const paxos::CallContext& call, Take take);

namespace detail {

LockRequest RequestForAcquire(const paxos::CallContext& call, Acquire acquire);
// A lease has no calls, so the index of the command `now` stands for the sequence number.
LockRequest RequestForLease(LeaseId lease, const paxos::ApplyContext& now, Take&& take);

using TakeOutcome = std::variant<LockError, Taken, Denied>;

OperationReply ReplyToTake(TakeOutcome outcome);
OperationReply ReplyToAcquire(TakeOutcome outcome);
// Leased::ttl is the caller's to fill in.
OperationReply ReplyToLease(LeaseId lease, TakeOutcome&& outcome);

// What has become of a request that waited.
struct LateOutcome {
  paxos::SessionId session{};
  std::uint64_t seq = 0;
  bool is_acquire = false;
  TakeOutcome outcome{};
};

// For a session's own call.
paxos::LateReply LateReplyOf(LateOutcome late);

}  // namespace detail
}  // namespace lockservice
