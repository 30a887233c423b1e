// What a script or transaction of the Redis door does, in one command (S37): an ActTogether, new
// notes for its locks, and its *companions*. A companion is a value beside a lock, such as a
// counter. It is stored as a SavedNote without a token, so other values are no Redis keys. While it
// exists, a lone OpenLease of the Redis door cannot take the lock of its name.
//
// The action travels in an OpaqueAction, and needs kScriptsLevel.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "lockservice/objects/lease.h"
#include "lockservice/objects/rules.h"
#include "lockservice/objects/transaction.h"
#include "paxos/state_machine.h"

namespace lockservice::detail {

inline constexpr std::uint32_t kScriptsLevel = kForceLevel;

// What the Denied of a Break means.
inline constexpr std::string_view kCounterIsNotBroken =
    "a Redis script counts in it, and would give out its numbers again; delete it through the "
    "Redis door. If it is a real lock, break it at once and with its token";

inline bool IsCompanion(const KeyRecord& key) {
  return key.kind == KeyKind::kSavedNote && key.token == Token{};
}
// From kTakeoversLevel on, only the Redis door and its TTL delete such a companion. A script would
// otherwise begin to count anew, and give out its numbers again.
inline bool IsGuardedCounter(const KeyRecord* key, const paxos::Levels& levels) {
  return key != nullptr && IsCompanion(*key) && NumberInValue(key->bytes) &&
         RulesAt(levels).guards_counters;  // [U1]
}
// It stays one if another door writes a number to it.
inline bool StaysCounter(const KeyRecord* key, std::string_view bytes,
                         const paxos::Levels& levels) {
  return IsGuardedCounter(key, levels) && NumberInValue(bytes);
}
// A script may also replace a lasting value, so that an operator can set a counter.
inline bool MayBecomeCompanion(const KeyRecord& key) {
  return IsCompanion(key) || (key.kind == KeyKind::kPlain && key.lease == LeaseId{});
}

// Changes the only hold of a lock, which must be in X, unbroken, and in a lease for one grant. The
// token and the deadline stay, but it counts as a renewal, so that a LockStanding shows it. The
// table cannot tell whether the new note is a new holder's: see ScriptCommit::new_tokens.
struct NewNote {
  std::string name{};
  std::string note{};  // a named holder (holder.h) must keep its own
  // Unless 0, the hold is that of a named holder from here on, and was entered so often.
  std::uint32_t entries = 0;
  friend PAXOS_SERIALIZE(NewNote, name, note, entries);
};

// A companion with a TTL has a lease of its own, which ends when the companion leaves it.
struct CompanionWrite {
  std::string name{};
  std::optional<std::string> bytes{};              // none: it is deleted
  std::optional<std::chrono::milliseconds> ttl{};  // none: it stays
  [[nodiscard]] bool opens_lease() const { return bytes && ttl.value_or(kEndless) != kEndless; }
  friend PAXOS_SERIALIZE(CompanionWrite, name, bytes, ttl);
};

// The steps, notes, companions and new tokens take effect in this order. The answer is that of an
// ActTogether, whose `count` includes them all. Nothing is done after these:
//   Denial::kVersionDiffers  a lock or a value is not as expected
//   Denial::kWriteLocked     a companion's name has another kind of value, or another tenant's lock
//   Denial::kFull            there is no room for the companions
struct ScriptCommit {
  ActTogether together{};
  std::vector<VersionIs> versions{};
  std::vector<NewNote> notes{};
  std::vector<CompanionWrite> companions{};  // sorted by name, each once
  // Unbroken locks that are LeaseView::is_rewritten. Each gets a new token in its old lease, and no
  // waiter comes between.
  std::vector<std::string> new_tokens{};
  // Locks that the script seems to count in. One that is alone in its lease is then guarded, also
  // in the leases to which later commits pass it with a number. No ExpireLease ends it, and no
  // Break unless that is at once and names the token. These two need kTakeoversLevel, and are
  // encoded only if there are any.
  std::vector<std::string> counters{};
  [[nodiscard]] std::size_t size() const {
    return together.steps.size() + notes.size() + companions.size() + new_tokens.size();
  }
  friend PAXOS_SERIALIZE(ScriptCommit, together, versions, notes, companions);
};

OpaqueAction ActionFor(const ScriptCommit& commit);
// Otherwise it is an UpkeepAction (upkeep.h).
bool IsScriptCommit(const OpaqueAction& opaque);
// The machine level that the action needs, whichever kind it is.
std::uint32_t LevelOfOpaque(const OpaqueAction& opaque);
// None: it is another action, or cannot be read.
std::optional<ScriptCommit> ScriptCommitIn(const OpaqueAction& opaque);
// This also takes an ActTogether, as a commit that has only steps.
std::optional<ScriptCommit> AsScriptCommit(const LeaseAction& action);

// kInvalidArgument, with what is wrong beside the ActTogether.
paxos::Status ValidateBesideSteps(const ScriptCommit& commit);

}  // namespace lockservice::detail
