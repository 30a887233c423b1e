// How a LockRequest has ended, and how that is said to its client.
#pragma once

#include <cstddef>
#include <vector>

#include "lockservice/access/caller.h"
#include "lockservice/doors/redis/locks/lock_request.h"
#include "lockservice/doors/redis/wire/resp_writer.h"
#include "lockservice/objects/lease.h"

namespace lockservice::doors::redis {

struct LockOutcome {
  paxos::Status failure{};
  bool is_done = false;  // taken, kept or freed
  std::size_t freed = 0;
  // One for each name. If the request is not done and no try, they are from linearizable reads.
  std::vector<LeaseView> views{};
  paxos::LogTime log_time{};  // these two are of the latest of these reads
  paxos::CommandIndex index{};
  bool needs_rehearsal = false;  // so nothing was done (transaction.h)
};

// As PTTL says it.
inline constexpr std::int64_t kHasNoTtl = -1;
inline constexpr std::int64_t kHasNoKey = -2;
std::int64_t MillisecondsLeft(const LeaseView& view, paxos::LogTime now);

// The key is a script's value, and no lock (objects/leases/script_commit.h).
inline bool ShowsCompanion(const LeaseView& view) {
  return view.is_free && view.saved && view.saved->token == Token{};
}

// Values are public, so a hold of another door or user never counts.
bool IsOfTenant(const LeaseView& view, const Caller& caller);
bool IsHeldWithValue(const LeaseView& view, const Caller& caller, const std::string& value);
// It is a SET without NX or IFEQ, or a GETSET, and has another value than the caller's lock.
bool WritesNewValue(const LockRequest& request, const LeaseView& view, const Caller& caller);
// It is a FENCE that can be answered only when the lock has got a new token.
bool AwaitsToken(const LockRequest& request, const LeaseView& view, const Caller& caller);

void WriteOutcome(RespWriter out, const Caller& caller, const LockRequest& request,
                  const LockOutcome& outcome);
// Without `caller`, the client was not admitted.
void WriteFailure(RespWriter out, const Caller* caller, const paxos::Status& failure);

}  // namespace lockservice::doors::redis
