// What only servers and administrators ask of the table. These actions travel in an OpaqueAction,
// whatever its tenant is, and need kContendersLevel. Each gets Leased, whose `count` is 1 if it
// was done and 0 otherwise.
#pragma once

#include <cstdint>
#include <variant>

#include "lockservice/objects/lease.h"
#include "paxos/codec/archive.h"

namespace lockservice::detail {

// Revokes a session or a lease, unless it has a hold, a wait or a key. It can then take nothing
// (S19), so closing it costs nobody a lock. The table cannot tell that a session has ended
// already, and then keeps its id for good.
struct RevokeIfIdle {
  paxos::SessionId session{};
  friend PAXOS_SERIALIZE(RevokeIfIdle, session);
};

// The server that Redis clients are told is their master. As an action, it replaces the master of
// the epoch before.
struct RedisMaster {
  std::uint64_t epoch = 0;  // 0: none is named yet
  paxos::NodeId node{};
  friend PAXOS_SERIALIZE(RedisMaster, epoch, node);
};

// Ends a lease as its deadline would, also one that still waits for its grant. Unlike a CloseLease
// it leaves expiry marks, since its client has not been told, and may come to free the next holder.
// From kTakeoversLevel on, it spares a lease that only times a companion (script_commit.h), or
// that holds a counter, since those belong to no one client. For a counter, the reply has the
// lease.
//
// In a Traced and from kForceLevel on, it also takes a native session that has holds: the session
// is revoked, and loses its values and all holds but the confirmed durable ones. Close it
// afterwards.
struct ExpireLease {
  LeaseId lease{};
  friend PAXOS_SERIALIZE(ExpireLease, lease);
};

using UpkeepAction = std::variant<RevokeIfIdle, RedisMaster, ExpireLease>;

inline LeaseCall CallFor(const UpkeepAction& action) {
  return {{}, OpaqueAction{paxos::Encode(action)}};
}

inline bool ExpiresALease(const LeaseCall& call) {
  const auto* opaque = std::get_if<OpaqueAction>(&call.action);
  return opaque != nullptr && paxos::BeginsAs<ExpireLease, UpkeepAction>(opaque->bytes);
}

}  // namespace lockservice::detail
