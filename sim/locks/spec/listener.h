// What the specification tells its user while it applies a command.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "lockservice/objects/operation.h"
#include "lockservice/objects/watch.h"

namespace paxos::sim {

enum class LeaseChange : std::uint8_t {
  kOpened,
  // ---- a TTL begins
  kRenewed,
  kShortened,
  kServed,  // the take that opened it is granted after a wait
  // ---- it ends
  kClosed,  // also by freeing its one grant
  kExpired,
  kBroken,     // and endless
  kAbandoned,  // the take that opened it is withdrawn
  kRefused,    // or is refused after a wait
};

enum class KeyChange : std::uint8_t {
  kRevised,  // older values get their first revision
  kClaimGranted,
  kClaimWaits,
  kClaimServed,
  kHoldShared,
  kHoldMoved,
  kOutlivesLease,
  kEndsWithHold,  // which was freed or removed
  kOrphanPassed,  // by a later claim
  kOrphanOfIdleLock,
  kOrphansMerged,
  kContainerSwept,
};

// Told when a grant begins on a name, and when its session has no more of it there.
class GrantListener {
 public:
  virtual ~GrantListener() = default;
  virtual void OnGranted(const std::string& /*name*/, const lockservice::Holder& /*holder*/) {}
  virtual void OnGrantOver(const std::string& /*name*/, const lockservice::Holder& /*holder*/) {}
  virtual void OnChange(const lockservice::Event& /*event*/) {}
  // A number of the tokens' counter is used for no grant.
  virtual void OnRevision(lockservice::Revision /*revision*/) {}
  virtual void OnKey(KeyChange /*change*/) {}
  // `ttl` is the one that begins, or 0.
  virtual void OnLease(const lockservice::LeaseFacts& /*lease*/, LeaseChange /*change*/,
                       std::chrono::milliseconds /*ttl*/) {}
};

}  // namespace paxos::sim
