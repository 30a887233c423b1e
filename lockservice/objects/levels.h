// The levels of the lock service. The machine level [U1] says what all servers can apply, and an
// operation above it gets LockError::kBadOperation. The client level says what one connection can
// carry (protocol.h). detail::LevelOf in operation.h gives the level of an operation.
//
//   machine  client  what came with it
//      1       0     exclusive locks
//              1     the sizes of the log and the snapshot in a status
//      2       2     modes, permits, durable locks, values, events and stale reads
//      3       3     leases and logins
//              4     the requests about members
//              5     local reads, and ages that allow for a slow clock
//      4       6     a lease's last renewal, expiry marks, RewriteHeld, ContestLease and origins
//      5       7     keys, ZooKeeper's door, and a server's HTTP address. The values that are
//                    there already get one revision together
//      6       8     named holders, ActTogether, and a server's Redis address
//      7       9     contenders that wait, expiry marks for keys, a reserve for the keys of locks,
//                    and the opaque actions and queries
//             10     the verdict in a status, and ties (paxos/session/tie.h)
//      8             force in the history (force.h), ScriptCommit, and excused keys (KeyMarks)
//      9      11     new tokens for new values, disputes that end early, and guarded counters;
//                    reasons as numbers, and all fields of a status
//
// A release adds at most one level of each kind.
#pragma once

#include <cstdint>

namespace lockservice {

inline constexpr std::uint32_t kObjectsLevel = 2;
inline constexpr std::uint32_t kLeasesLevel = 3;
inline constexpr std::uint32_t kRenewalsLevel = 4;
inline constexpr std::uint32_t kOriginsLevel = 4;
inline constexpr std::uint32_t kKeysLevel = 5;
inline constexpr std::uint32_t kHoldersLevel = 6;
inline constexpr std::uint32_t kContendersLevel = 7;
inline constexpr std::uint32_t kForceLevel = 8;
inline constexpr std::uint32_t kTakeoversLevel = 9;
// The highest machine level that this version understands.
inline constexpr std::uint32_t kLockTableLevel = kTakeoversLevel;
// That of release 0.6. Older servers are refused, and a quorum raises the log to it.
inline constexpr std::uint32_t kLockTableFloor = kTakeoversLevel;

inline constexpr std::uint32_t kReasonsClientLevel = 11;
// The highest client level that this version understands.
inline constexpr std::uint32_t kClientLevel = kReasonsClientLevel;
// That of release 0.6. Servers refuse older clients, and clients refuse older servers.
inline constexpr std::uint32_t kClientFloor = kReasonsClientLevel;

}  // namespace lockservice
