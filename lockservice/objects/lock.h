// Locks of every kind, as clients ask for them: with modes or permits, several names at once, bound
// to a session or durable. docs/locks/README.md says what they promise, and locks/ grants them.
//
// An owner is (session, owner id). What one grant gives it on one name is a *hold*. A hold keeps
// its token and its mode until it is given back, and an owner's holds never exclude each other.
// So to upgrade, take X while you hold S; to downgrade, take S and give X back.
//
// An owner may have several holds on one lock, such as an intention hold on a table for each of two
// rows. Each has its own token, so a client can give back exactly what one call took.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lockservice/objects/exclusive.h"
#include "lockservice/objects/mode.h"
#include "lockservice/objects/origin.h"
#include "paxos/types.h"
#include "quorate/result.h"

namespace lockservice {

inline constexpr std::size_t kClaimsMax = 64;        // names of one request, ancestors included
inline constexpr std::uint32_t kPermitsMax = 1024;   // of one claim
inline constexpr std::uint32_t kPlacesMax = 65'536;  // of one lock
inline constexpr std::chrono::seconds kLockDelayMax{60};
inline constexpr std::chrono::days kHoldTimeMax{366};  // of min_hold and max_hold

// One name of a request.
struct Claim {
  std::string name{};
  Mode mode = Mode::kExclusive;
  std::uint32_t permits = 0;  // with Mode::kPermits: so many
  std::uint32_t limit = 0;    // of so many
  bool tree = false;          // S28: "db/t/row" also claims "db" and "db/t", as IS or IX
  friend bool operator==(const Claim&, const Claim&) = default;
  friend PAXOS_SERIALIZE(Claim, name, mode, permits, limit, tree);
};

// How long a hold lasts. Times are log time, and 0 means none.
struct Terms {
  std::string durable_owner{};             // S18; empty: the hold ends with its session
  std::chrono::milliseconds lock_delay{};  // S12: excludes so long after its session has expired
  std::chrono::milliseconds min_hold{};    // S20: excludes at least so long after the grant
  std::chrono::milliseconds max_hold{};    // S19: is broken so long after the grant
  friend bool operator==(const Terms&, const Terms&) = default;
  friend PAXOS_SERIALIZE(Terms, durable_owner, lock_delay, min_hold, max_hold);
};

// ---- operations. Each may also get a LockError, which changes nothing.

// All of the names under one token, or none (S22). Gets Taken or Denied.
//
// If one grant of the owner covers them all, this is a re-entry: it has that grant's token, note
// and terms. If the durable owner has left a grant with exactly these names and modes behind, it
// takes that over. If it has left another one that is in the way, that is kHeldOtherwise, and the
// denial names the first claim of that grant which is missing here, or else the first one too many.
struct Take {
  static constexpr const char* kName = "Take";
  std::vector<Claim> claims{};
  OwnerId owner{};
  Queueing queueing = Queueing::kWait;
  std::string note{};
  Terms terms{};
  friend bool operator==(const Take&, const Take&) = default;
  friend PAXOS_SERIALIZE(Take, claims, owner, queueing, note, terms);
};

// Gives back one Take of these claims. Gets Released, with the count of the first name, or the
// errors of Release. If the token is not held in the claim's mode, that is kStaleToken.
struct Give {
  static constexpr const char* kName = "Give";
  std::vector<Claim> claims{};
  OwnerId owner{};
  Token token{};
  bool keep_durable = false;  // a confirmed hold stays, as it does when its session ends
  friend bool operator==(const Give&, const Give&) = default;
  friend PAXOS_SERIALIZE(Give, claims, owner, token, keep_durable);
};

// S18: the client has heard of its grant, which is durable from here on. Gets Touched, or the
// errors of Give. It does nothing to a grant without a durable owner.
struct Confirm {
  static constexpr const char* kName = "Confirm";
  std::vector<Claim> claims{};
  OwnerId owner{};
  Token token{};
  friend bool operator==(const Confirm&, const Confirm&) = default;
  friend PAXOS_SERIALIZE(Confirm, claims, owner, token);
};

// S19: the holders' sessions are renewed no more, and their holds end with them. Holds without a
// session end at once. A grant is broken on all of its names. Gets Released, which counts
// the holds of this name that are still to end, or kNotHeld. A holder without a TTL would go on
// trusting its lock, so that gets kBusy unless `at_once` is set.
struct Break {
  static constexpr const char* kName = "Break";
  std::string name{};
  std::string reason{};  // at most kBusyNoteBytesMax
  Token token{};         // only this grant; 0: all
  bool at_once = false;  // does not wait for the sessions, so two may believe that they hold it
  friend bool operator==(const Break&, const Break&) = default;
  friend PAXOS_SERIALIZE(Break, name, reason, token, at_once);
};

// ---- replies

// `count` is that of the first name, in the order of their bytes.
struct Taken : Granted {
  static constexpr const char* kName = "Taken";
  std::map<std::string, std::vector<std::uint32_t>> places{};  // 0..limit-1, of claims of permits
  bool taken_over = false;  // the durable owner had left it behind; it needs no Confirm
  friend bool operator==(const Taken&, const Taken&) = default;
  friend PAXOS_SERIALIZE(Taken, token, count, places, taken_over);
};

enum class Denial : std::uint8_t {
  kBusy,             // a try would have to wait
  kLimitDiffers,     // the lock's holders and waiters have another limit
  kUpgradeConflict,  // another holder waits to upgrade (S11)
  kDeadlock,         // the wait would close a cycle (S21)
  kHeldOtherwise,    // permits and durable holds can only be re-entered or taken over as they are
  // ---- only of transactions
  kVersionDiffers,
  kNotHolder,    // a token that is checked or given back is not held
  kWriteLocked,  // another owner holds the value's name in X, or it is the key of a claim. With a
                 // `version`: it is the counter of a Redis script, and would be deleted
  kNotANumber,   // an Add finds something else, or its sum does not fit 64 bits
  kFull,         // no room for more values
};
constexpr bool IsKnown(Denial denial) { return denial <= Denial::kFull; }
const char* Name(Denial denial);
inline std::string ShortText(Denial denial) { return Name(denial); }

// This owner waits for `name`, where the next one of the cycle is in its way.
struct CycleLink {
  paxos::SessionId session{};
  OwnerId owner{};
  std::string name{};
  friend bool operator==(const CycleLink&, const CycleLink&) = default;
  friend PAXOS_SERIALIZE(CycleLink, session, owner, name);
};

// Nothing was changed. `holder`, the oldest one, and `waiting` are those of the lock `name`.
struct Denied {
  static constexpr const char* kName = "Denied";
  std::optional<Holder> holder{};  // its note is cut to kBusyNoteBytesMax
  std::uint64_t waiting = 0;
  Denial why = Denial::kBusy;
  std::string name{};
  std::uint32_t limit = 0;         // of the lock's permits; 0: it has none
  paxos::CommandIndex version{};   // with kVersionDiffers: the value's; 0: there is none
  std::vector<CycleLink> cycle{};  // with kDeadlock; it begins with the caller
  friend bool operator==(const Denied&, const Denied&) = default;
  friend PAXOS_SERIALIZE(Denied, why, name, holder, waiting, limit, version, cycle);
};

// ---- reading

enum class HoldState : std::uint8_t {
  kReserved,   // for a request that waits for a later name; it has no token yet
  kHeld,       // ends with its session
  kConfirmed,  // durable, and in use by its session
  kLeft,       // durable, and without a session: its durable owner may take it over
  kBroken,     // ends with its session, which is renewed no more
  kLingering,  // over, but its lock-delay or min-hold goes on excluding
};
constexpr bool IsKnown(HoldState state) { return state <= HoldState::kLingering; }
// Its token is valid.
constexpr bool IsGranted(HoldState state) {
  return state != HoldState::kReserved && state != HoldState::kLingering;
}
const char* Name(HoldState state);
inline std::string ShortText(HoldState state) { return Name(state); }

struct HoldView {
  Holder holder{};
  Mode mode = Mode::kExclusive;
  HoldState state = HoldState::kHeld;
  std::vector<std::uint32_t> places{};
  Terms terms{};
  paxos::LogTime until{};  // with kLingering, and with kLeft during its lock-delay; else 0
  Origin origin{};         // of the holder's session
  friend bool operator==(const HoldView&, const HoldView&) = default;
  friend PAXOS_SERIALIZE(HoldView, holder, mode, state, places, terms, until, origin);
};

struct WaitView {
  paxos::SessionId session{};
  OwnerId owner{};
  Mode mode = Mode::kExclusive;
  std::uint32_t permits = 0;
  bool upgrades = false;
  paxos::LogTime since{};
  std::string note{};
  Origin origin{};  // as in HoldView
  friend bool operator==(const WaitView&, const WaitView&) = default;
  friend PAXOS_SERIALIZE(WaitView, session, owner, mode, permits, upgrades, since, note, origin);
};

// How a lock is held.
struct Occupancy {
  Mode mode = Mode::kExclusive;  // the weakest that covers the granted holds; IS if there are none
  std::uint64_t holds = 0;       // that are granted
  std::uint32_t places = 0;      // of its permits, those that are not free
  std::uint32_t limit = 0;
  // Of the oldest holder; without one, of the hold that came first; without any, kReserved.
  HoldState state = HoldState::kHeld;
  friend bool operator==(const Occupancy&, const Occupancy&) = default;
  friend PAXOS_SERIALIZE(Occupancy, mode, holds, places, limit, state);
};

// Answered by a LockDetail.
struct DescribeLock {
  static constexpr const char* kName = "Describe";
  std::string name{};
  friend bool operator==(const DescribeLock&, const DescribeLock&) = default;
  friend PAXOS_SERIALIZE(DescribeLock, name);
};

struct LockDetail {
  static constexpr const char* kName = "LockDetail";
  std::vector<HoldView> holds{};    // in the order in which they came, as many as fit an answer
  std::vector<WaitView> waiters{};  // first in line first, likewise
  std::uint64_t holding = 0;        // all holds, listed or not
  std::uint64_t waiting = 0;
  std::uint32_t limit = 0;
  std::vector<CycleLink> cycle{};  // through one of the first waiters; an Acquire can close one
  friend bool operator==(const LockDetail&, const LockDetail&) = default;
  friend PAXOS_SERIALIZE(LockDetail, holds, waiters, holding, waiting, limit, cycle);
};

// ---- what makes sense. Errors are kInvalidArgument, and say what is wrong.

inline bool IsName(std::string_view name) { return !name.empty() && name.size() <= kNameBytesMax; }
paxos::Status ValidateName(std::string_view name);
paxos::Status ValidateSize(const char* what, std::string_view bytes, std::size_t most);

// The claims as the servers take them: with the ancestors of `tree` claims, sorted by name, and
// each name once, in the mode that covers all of its claims.
paxos::Result<std::vector<Claim>> Flatten(std::vector<Claim> claims);

// S28: "db//t" and "db/t/" would be nodes of their own, which a lock on "db/t" or below it does not
// exclude. This is no part of Validate, since older logs may have such claims.
paxos::Status ValidateTreeNames(const std::vector<Claim>& claims);

paxos::Status Validate(const Take& take);
paxos::Status Validate(const Give& give);
paxos::Status Validate(const Confirm& confirm);
paxos::Status Validate(const Break& breaking);

}  // namespace lockservice
