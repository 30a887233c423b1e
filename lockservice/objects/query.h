// What a client can read from the lock table, and the answers. A read changes nothing and sees the
// state as it is after some command; which one, the server decides (linearizable: rule R1).
//
// Answers are bounded: those that list things stop at kAnswerBytesMax and say that there is more.
// Of several holders, the answers in this file show the oldest (S31); DescribeLock shows all.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "lockservice/objects/operation.h"
#include "lockservice/objects/watch.h"
#include "paxos/base/session_id.h"
#include "paxos/codec/archive.h"
#include "paxos/time.h"

namespace lockservice {

inline constexpr std::size_t kAnswerBytesMax = 512 * 1024;  // fits a frame

// ---- queries --------------------------------------------------------------------------------

// Is `token` the grant that holds the lock (S05)? Answered by a TokenStanding.
struct Check {
  static constexpr const char* kName = "Check";
  std::string name{};
  Token token{};
  friend bool operator==(const Check&, const Check&) = default;
};
// Answered by a LockView, without a holder if there is no such lock.
struct GetLock {
  static constexpr const char* kName = "Get";
  std::string name{};
  friend bool operator==(const GetLock&, const GetLock&) = default;
};
// Names that start with `prefix`, in order of their bytes, from `after` on (exclusive), at most
// `limit` (0: as many as one answer takes). Answered by LockViews.
struct ListLocks {
  static constexpr const char* kName = "List";
  std::string prefix{};
  std::string after{};
  std::uint32_t limit = 1000;
  friend bool operator==(const ListLocks&, const ListLocks&) = default;
};
// As ListLocks, but answered by LockModes.
struct ListModes {
  static constexpr const char* kName = "ListModes";
  std::string prefix{};
  std::string after{};
  std::uint32_t limit = 1000;
  bool all = false;  // also locks without a holder, such as those that a min-hold keeps
  friend bool operator==(const ListModes&, const ListModes&) = default;
};
struct GetQueue {
  static constexpr const char* kName = "Queue";
  std::string name{};
  friend bool operator==(const GetQueue&, const GetQueue&) = default;
};
struct GetSession {
  static constexpr const char* kName = "Session";
  paxos::SessionId session{};
  friend bool operator==(const GetSession&, const GetSession&) = default;
};
struct GetTotals {
  static constexpr const char* kName = "Totals";
  friend bool operator==(const GetTotals&, const GetTotals&) = default;
};

namespace detail {
// Further queries travel in its bytes (server/inventory.h), and their answers
// in those of a ValueView.
struct OpaqueQuery {
  static constexpr const char* kName = "Opaque";
  std::string bytes{};
  friend bool operator==(const OpaqueQuery&, const OpaqueQuery&) = default;
  friend PAXOS_SERIALIZE(OpaqueQuery, bytes);
};
}  // namespace detail

using Query =
    std::variant<Check, GetLock, ListLocks, GetQueue, GetSession, GetTotals, DescribeLock, GetValue,
                 ListValues, ReadEvents, ListModes, DescribeLease, detail::OpaqueQuery>;

// ---- answers --------------------------------------------------------------------------------

// Tokens grow over all grants of the cluster, so a token that was granted is at most the newest
// one, and one that is lower than the holder's is of an earlier grant. The table forgets grants
// that are over: whether an old token was ever this lock's it does not know, and a guard need not.
enum class TokenStanding : std::uint8_t {
  kValid = 1,    // this very grant holds the lock now
  kStale = 2,    // others hold it, and the lock's newest grant is not below the token
  kNotHeld = 3,  // nobody holds it: the grant, if there was one, is over
  kUnknown = 4,  // no grant of this lock has it: 0, above the newest, or above the lock's
};
constexpr bool IsKnown(TokenStanding standing) {
  return standing >= TokenStanding::kValid && standing <= TokenStanding::kUnknown;
}
const char* Name(TokenStanding standing);
inline std::string ShortText(TokenStanding standing) { return Name(standing); }

struct LockView {
  static constexpr const char* kName = "Lock";
  std::string name{};
  std::optional<Holder> holder{};
  std::uint64_t waiting = 0;
  friend bool operator==(const LockView&, const LockView&) = default;
};
struct LockViews {
  static constexpr const char* kName = "Locks";
  std::vector<LockView> locks{};
  bool more = false;  // ask again with `after` = the last name
  friend bool operator==(const LockViews&, const LockViews&) = default;
};
struct LockModes : LockViews {
  static constexpr const char* kName = "LockModes";
  std::vector<Occupancy> occupancies{};  // one for each of `locks`
  std::vector<Origin> origins{};         // of their holders, likewise; older servers say none
  friend bool operator==(const LockModes&, const LockModes&) = default;
};
struct Waiter {
  static constexpr const char* kName = "Waiter";
  paxos::SessionId session{};
  std::uint64_t seq = 0;
  OwnerId owner{};
  paxos::LogTime since{};
  std::string note{};
  friend bool operator==(const Waiter&, const Waiter&) = default;
};
struct QueueView {
  static constexpr const char* kName = "QueueView";
  std::optional<Holder> holder{};
  std::vector<Waiter> waiters{};  // first in line first
  std::uint64_t waiting = 0;      // all of them, listed or not
  friend bool operator==(const QueueView&, const QueueView&) = default;
};
// The name at which a request of a session waits.
struct AwaitedLock {
  std::string name{};
  Mode mode = Mode::kExclusive;
  paxos::LogTime since{};
  friend bool operator==(const AwaitedLock&, const AwaitedLock&) = default;
};
struct SessionView {
  static constexpr const char* kName = "SessionView";
  bool alive = false;
  std::vector<LockView> holds{};  // in order of names
  bool more = false;              // it holds others too
  // ---- Older servers do not say these.
  Origin origin{};
  std::vector<AwaitedLock> waits{};  // in the order in which it asked
  bool more_waits = false;
  friend bool operator==(const SessionView&, const SessionView&) = default;
};
struct Totals {
  static constexpr const char* kName = "Totals";
  std::uint64_t sessions = 0;
  std::uint64_t locks_held = 0;
  std::uint64_t waiting = 0;
  Token last_token{};
  friend bool operator==(const Totals&, const Totals&) = default;
};

using QueryReply = std::variant<TokenStanding, LockView, LockViews, QueueView, SessionView, Totals,
                                LockDetail, ValueView, ValueViews, EventPage, LockModes, LeaseView>;

// At least what it takes as bytes, and not much more.
std::size_t SizeBound(const LockView& view);
std::size_t SizeBound(const Waiter& waiter);
std::size_t SizeBound(const HoldView& hold);
std::size_t SizeBound(const WaitView& wait);
std::size_t SizeBound(const AwaitedLock& wait);
std::size_t SizeBound(const Origin& origin);
std::size_t SizeBound(const CycleLink& link);
std::size_t SizeBound(const ValueView& value);
std::size_t SizeBound(const Event& event);
std::size_t SizeBound(const QueryReply& reply);

// ---- descriptions ---------------------------------------------------------------------------

PAXOS_SERIALIZE(Check, name, token);
PAXOS_SERIALIZE(GetLock, name);
PAXOS_SERIALIZE(ListLocks, prefix, after, limit);
PAXOS_SERIALIZE(ListModes, prefix, after, limit, all);
PAXOS_SERIALIZE(GetQueue, name);
PAXOS_SERIALIZE(GetSession, session);
PAXOS_SERIALIZE(GetTotals);
PAXOS_SERIALIZE(LockView, name, holder, waiting);
PAXOS_SERIALIZE(LockViews, locks, more);
template <class Archive>
void serialize(Archive& ar, LockModes& m, unsigned version) {
  serialize(ar, static_cast<LockViews&>(m), version);
  ar& paxos::Named("occupancies", m.occupancies) & paxos::Named("origins", m.origins);
}
PAXOS_SERIALIZE(Waiter, session, seq, owner, since, note);
PAXOS_SERIALIZE(QueueView, holder, waiters, waiting);
PAXOS_SERIALIZE(AwaitedLock, name, mode, since);
PAXOS_SERIALIZE(SessionView, alive, holds, more, origin, waits, more_waits);
PAXOS_SERIALIZE(Totals, sessions, locks_held, waiting, last_token);

}  // namespace lockservice
