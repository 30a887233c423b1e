// What the lock table does differently from one level to the next (levels.h). A command is applied
// by the rules of the levels at its place in the log, so that old logs replay as they first ran,
// and servers of different versions give equal replies [U1]. So no rule here may ever be removed.
//
// A change of behaviour gets a new rule. No other file of this folder looks at the log's levels.
#pragma once

#include <cstdint>

#include "lockservice/objects/levels.h"
#include "paxos/levels.h"

namespace lockservice::detail {

struct TableRules {
  paxos::Levels levels{};

  // Whether an operation that needs this machine level (LevelOf) is carried out.
  [[nodiscard]] constexpr bool Knows(std::uint32_t level) const { return levels.machine >= level; }

  // Changes are recorded for watchers.
  bool records_events = Knows(kObjectsLevel);

  // A lease knows its last renewal, so RetimeHeld can tell a delayed call.
  bool records_renewals = Knows(kRenewalsLevel);
  // A Redis lock that expires leaves a mark, unless a ContestLease came before.
  bool marks_expired_redis_locks = Knows(kRenewalsLevel);
  // RewriteHeld is carried out.
  bool rewrites_holds = Knows(kRenewalsLevel);

  // Keys have revisions. Older values get theirs from the first such command.
  bool has_revisions = Knows(kKeysLevel);

  // The later contenders of a recipe count as waiting, and their grants make no events.
  bool contenders_wait = Knows(kContendersLevel);
  // A Break without a token also frees the other contenders that are at work.
  bool breaks_all_workers = Knows(kContendersLevel);
  // A lock of etcd or Consul that expires leaves a mark. Only a mark disputes the next grant.
  bool marks_expired_keys = Knows(kContendersLevel);
  // Small tenants, short notes and the keys of locks may go beyond the limits.
  bool has_reserves = Knows(kContendersLevel);
  // An ActTogether does nothing unless there is room for all that it opens.
  bool checks_room_for_all_steps = Knows(kContendersLevel);
  // A write of Consul that changes nothing moves no index.
  bool skips_same_writes = Knows(kContendersLevel);
  // The key of a broken or destroyed holder keeps its claim, and Consul's clients cannot claim a
  // key that is tied to another lease.
  bool protects_claims = Knows(kContendersLevel);
  // A write without a claim may move the key of a lock to another lease.
  bool moves_claimed_keys = Knows(kContendersLevel);
  // A sequential key skips the numbers whose names exist.
  bool skips_taken_numbers = Knows(kContendersLevel);

  // The history tells who has ended a hold by force (force.h).
  bool records_force = Knows(kForceLevel);
  // The Redis door cannot take the lock of a name that has a companion (leases/script_commit.h).
  bool companions_exclude_locks = Knows(kForceLevel);
  // After a ContestLease of etcd or Consul, the next grant of its locks is undisputed.
  bool excuses_keys = Knows(kForceLevel);
  // A placeholder with zeros for its key's digits uses up a further sequence number.
  bool leaves_numbers_for_aliases = Knows(kForceLevel);

  // A Redis lease remembers whether it was shortened, eased or rewritten.
  bool keeps_redis_pasts = Knows(kTakeoversLevel);
  // A ContestLease is counted for the names that the lease holds.
  bool counts_refusals = Knows(kTakeoversLevel);
  // A holder that writes its excused key again is no longer refused.
  bool unguards_excused_keys = Knows(kTakeoversLevel);
  // Only the Redis door and its TTL delete a companion that holds a number.
  bool guards_counters = Knows(kTakeoversLevel);
  // An ExpireLease leaves a lease alone that only times a companion.
  bool spares_leases_of_companions = Knows(kTakeoversLevel);

  // A Break that would wait for a lease without a TTL is denied. This came with a core level.
  bool denies_endless_breaks = levels.core >= paxos::kTermsLevel;
};

constexpr TableRules RulesAt(const paxos::Levels& levels) { return {levels}; }

}  // namespace lockservice::detail
