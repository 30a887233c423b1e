// A new TTL (time to live) may shorten a lease. If its client gives up on the call and renews
// through another server, the call must not arrive late and undo that renewal. So the gateway reads
// the lease first, and the call says what it has seen.
#pragma once

#include <utility>
#include <variant>

#include "lockservice/protocol.h"

namespace lockservice::doors::leasing {

// As KeepHeld::seen, it is the deadline of no lease, so the call shortens none.
inline constexpr paxos::LogTime kNeverShortens{paxos::Duration{-1}};

// Consul's door gives a new TTL only to end a session, and no renewal may prevent that.
inline bool NeedsReadFirst(const LeaseCall& call) {
  const auto* keep = std::get_if<KeepHeld>(&call.action);
  return keep != nullptr && keep->ttl && !keep->adds && !keep->seen &&
         call.tenant.door != Door::kConsul;
}

// `view` is that of the first name, read at `index`.
inline LeaseAction AfterRead(KeepHeld keep, const LeaseView& view, paxos::CommandIndex index) {
  const LeaseFacts lease = view.lease.value_or(LeaseFacts{});
  if (lease.renewed != paxos::CommandIndex{}) return RetimeHeld{std::move(keep), index};
  // [U1] Below kRenewalsLevel only the deadline can be compared, and a renewal leaves that as it is
  // while log time stands still. A TTL below the lease's own would undo such a renewal.
  const bool is_shorter = lease.deadline && keep.ttl < lease.ttl;
  keep.seen = is_shorter ? kNeverShortens : lease.deadline.value_or(paxos::LogTime{});
  return keep;
}

}  // namespace lockservice::doors::leasing
