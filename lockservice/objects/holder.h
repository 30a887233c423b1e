// Named holders (S36): locks for clients that know a hold only by a name of their own choice, as
// Redisson's "client:thread". A holder is a tenant, a lock, an owner id and a note. It has one
// lease (lease.h), which ends with its last hold. So the other actions on leases renew and free it
// too.
//
// These are actions of a LeaseCall, and need kHoldersLevel.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "lockservice/objects/levels.h"
#include "lockservice/objects/lock.h"

namespace lockservice {

inline constexpr std::size_t kHolderNoteBytesMax = 256;

// A holder keeps its place in a queue so long after it has last asked.
inline constexpr std::chrono::milliseconds kTtlInQueue{10'000};

// The value that counts the permits of a lock, in decimal.
inline std::string CounterOf(std::string_view lock) { return std::string(lock) + "#permits"; }

// What an EnterHold does if its holder has a hold already.
enum class Reentry : std::uint8_t {
  kCounts,    // one entry more. S can be entered beside X, but X beside S is busy
  kReplaces,  // no entry more. X and S are exchanged for each other, if that needs no wait
  kRefused,   // Denial::kHeldOtherwise
};
constexpr bool IsKnown(Reentry reentry) { return reentry <= Reentry::kRefused; }
const char* Name(Reentry reentry);
inline std::string ShortText(Reentry reentry) { return Name(reentry); }

struct RenewLease;

// A try for X, S or permits. Gets Leased with `taken`, or Denied or a LockError as a Take does. The
// TTL (time to live) begins anew, unless more is left.
//
// Permits are granted while the lock then has no more than the claim's limit. A limit of 0 stands
// for the number in CounterOf(name). So the limit may change while permits are held, but it can
// rise only while the tenant's named holders have the lock to themselves.
struct EnterHold {
  static constexpr const char* kName = "EnterHold";
  Claim claim{};
  OwnerId owner{};
  // One. With permits, up to kClaimsMax new holders get the claim each, or none does.
  std::vector<std::string> notes{};
  std::chrono::milliseconds ttl{};
  Reentry reentry = Reentry::kCounts;
  // Of X: a holder that is denied as busy stays in the queue for kTtlInQueue. It may be granted
  // meanwhile, and hears of that by its next EnterHold.
  bool queues = false;
  // X is given up for S only if the lease was not renewed after this command. Otherwise the holder
  // has both: a call that was delayed must not undo a later exchange.
  paxos::CommandIndex as_of{};
  friend bool operator==(const EnterHold&, const EnterHold&) = default;
  friend PAXOS_SERIALIZE(EnterHold, claim, owner, notes, ttl, reentry, queues, as_of);
};

// Gives back one entry, and renews the lease if there are more. Gets Leased, whose `count` is 1 if
// there are and 0 otherwise, or LockError::kNotHeld.
struct LeaveHold {
  static constexpr const char* kName = "LeaveHold";
  std::string name{};
  OwnerId owner{};
  std::string note{};
  Mode mode = Mode::kExclusive;
  // Unless 0: a later call with the same number gets the same count, and changes nothing. A client
  // that repeats a call would otherwise give back an outer entry too. The table remembers
  // LockTableOptions::leaves_max numbers.
  std::uint64_t request = 0;
  // It leaves the queue instead, with a grant that it has not heard of.
  bool gives_up = false;
  // Unless 0, the holder must have this lease. So a call that was delayed frees no later grant.
  paxos::SessionId lease{};
  friend bool operator==(const LeaveHold&, const LeaveHold&) = default;
  friend PAXOS_SERIALIZE(LeaveHold, name, owner, note, mode, request, gives_up, lease);
};

// Takes permits that have no owner: it subtracts them from CounterOf(name), if that stays at 0 or
// above. Gets Leased with nothing set, or Denial::kBusy, or what an AddToValue would get.
struct DrawPermits {
  static constexpr const char* kName = "DrawPermits";
  std::string name{};
  std::uint32_t permits = 1;
  friend bool operator==(const DrawPermits&, const DrawPermits&) = default;
  friend PAXOS_SERIALIZE(DrawPermits, name, permits);
};

// For LockTable::HoldersOf. A holder that has not heard of its grant has no holds.
struct NamedHolder {
  OwnerId owner{};
  std::string note{};
  paxos::SessionId lease{};
  struct Entered {
    Mode mode = Mode::kExclusive;
    Token token{};
    std::uint32_t count = 0;
  };
  std::vector<Entered> holds{};
};

// kInvalidArgument, with what is wrong.
paxos::Status Validate(const EnterHold& enter);
paxos::Status Validate(const LeaveHold& leave);
paxos::Status Validate(const DrawPermits& draw);

}  // namespace lockservice
