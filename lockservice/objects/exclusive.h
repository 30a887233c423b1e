// The operations that every version understands, and their replies: to acquire and release one
// exclusive lock. They only ever get the replies in this file (S31). lock.h has the other kinds.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "paxos/base/session_id.h"
#include "paxos/codec/archive.h"
#include "paxos/time.h"

namespace lockservice {

// Fencing token (S04): a counter of grants, which begins above the tokens of earlier clusters (S24)
// and stays below 2^53. Strictly grows over all grants of the cluster, never reused. 0 is no token.
using Token = paxos::StrongId<struct TokenTag>;
inline constexpr std::uint64_t kTokensPerEpoch = std::uint64_t{1} << 48;
// The clock in July 2023, in microseconds. No cluster that begins at the clock begins lower.
inline constexpr Token kLeastOpening{6 * kTokensPerEpoch};
inline constexpr Token kTokenLimit{std::uint64_t{1} << 53};

// Distinguishes handles of one session (S10); never a thread id.
using OwnerId = paxos::StrongId<struct OwnerTag>;
// All of lockctl's processes of one session are one handle. Programs have others.
inline constexpr OwnerId kCommandLineOwner{1};

inline constexpr std::size_t kNameBytesMax = 512;        // S25
inline constexpr std::size_t kNoteBytesMax = 64 * 1024;  // S25
inline constexpr std::size_t kBusyNoteBytesMax = 1024;   // of the holder's note in a refusal
inline constexpr std::uint32_t kReentryMax = 65535;      // S10

// ---- commands -------------------------------------------------------------------------------

// kTry: granted now or refused with who holds it. kWait: queues until granted, cancelled or the
// session ends; a timed wait is a kWait that the client cancels at its deadline (S14).
enum class Queueing : std::uint8_t { kTry = 1, kWait = 2 };
constexpr bool IsKnown(Queueing queueing) {
  return queueing == Queueing::kTry || queueing == Queueing::kWait;
}
const char* Name(Queueing queueing);
inline std::string ShortText(Queueing queueing) { return Name(queueing); }

struct Acquire {
  static constexpr const char* kName = "Acquire";
  std::string name{};
  OwnerId owner{};
  Queueing mode = Queueing::kWait;
  std::string note{};  // who and why, readable by all
  friend bool operator==(const Acquire&, const Acquire&) = default;
};

// Gives back one acquire of the grant that `token` names. What is wrong is said in this order:
// kBadName, kNotHeld, kNotOwner, kStaleToken (S09).
struct Release {
  static constexpr const char* kName = "Release";
  std::string name{};
  OwnerId owner{};
  Token token{};
  friend bool operator==(const Release&, const Release&) = default;
};

// No effect on any lock; chosen like any command. For benchmarks and to prove a session alive.
struct Touch {
  static constexpr const char* kName = "Touch";
  friend bool operator==(const Touch&, const Touch&) = default;
};

// ---- replies --------------------------------------------------------------------------------

struct Granted {
  static constexpr const char* kName = "Granted";
  Token token{};
  std::uint32_t count = 1;  // re-entry depth
  friend bool operator==(const Granted&, const Granted&) = default;
};

// Who holds a lock, since when, and why.
struct Holder {
  static constexpr const char* kName = "Holder";
  paxos::SessionId session{};
  OwnerId owner{};
  Token token{};
  std::uint32_t count = 1;
  paxos::LogTime since{};
  std::string note{};  // of the acquire that was granted; a re-entry's is dropped
  friend bool operator==(const Holder&, const Holder&) = default;
};

// A try that found the lock held or queued for. The note is cut to kBusyNoteBytesMax: the reply is
// kept until the client has it.
struct Busy {
  static constexpr const char* kName = "Busy";
  std::optional<Holder> holder{};
  std::uint64_t waiting = 0;  // how many are queued
  friend bool operator==(const Busy&, const Busy&) = default;
};

struct Released {
  static constexpr const char* kName = "Released";
  std::uint32_t count = 0;  // acquires still to be released
  friend bool operator==(const Released&, const Released&) = default;
};

struct Touched {
  static constexpr const char* kName = "Touched";
  friend bool operator==(const Touched&, const Touched&) = default;
};

// Refusals change no state (S09).
enum class LockError : std::uint8_t {
  kNotOwner = 1,    // held by another owner: never acquired, or lost and granted on
  kStaleToken = 2,  // right owner, but not the token of its grant
  kNotHeld = 3,     // nobody holds it
  kBadName = 4,     // empty or longer than kNameBytesMax
  kNoteTooLong = 5,
  kTooManyReentries = 6,
  kTooManyLocks = 7,    // a bound of the table: locks, locks of a session, or notes; try later
  kTooManyWaiters = 8,  // a bound of the lock's queue or of the session's waits; try later
  kBadOperation = 9,    // does not decode
};
constexpr bool IsKnown(LockError error) {
  return error >= LockError::kNotOwner && error <= LockError::kBadOperation;
}
const char* Name(LockError error);
inline std::string ShortText(LockError error) { return Name(error); }

// ---- descriptions ---------------------------------------------------------------------------

PAXOS_SERIALIZE(Acquire, name, owner, mode, note);
PAXOS_SERIALIZE(Release, name, owner, token);
PAXOS_SERIALIZE(Touch);
PAXOS_SERIALIZE(Granted, token, count);
PAXOS_SERIALIZE(Holder, session, owner, token, count, since, note);
PAXOS_SERIALIZE(Busy, holder, waiting);
PAXOS_SERIALIZE(Released, count);
PAXOS_SERIALIZE(Touched);

}  // namespace lockservice
