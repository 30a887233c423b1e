// Operations and queries on every kind of lock and on values, as chance has them. They use few
// names, so that they meet. They look at the specification for tokens and versions that make sense.
#pragma once

#include <string>
#include <string_view>

#include "lockservice/objects/query.h"
#include "paxos/base/random.h"
#include "sim/locks/spec/locks.h"

namespace paxos::sim {

// Histories know only exclusive locks, and so keep off these names.
inline bool IsObjectName(std::string_view name) { return name.starts_with('o'); }
// A simulated Acquire has a lower one.
inline constexpr lockservice::OwnerId kFirstTakeOwner{10};
// Of lock-delays, min-holds and max-holds, and of a watch's wait.
inline constexpr std::chrono::milliseconds kTermMax{2000};
// About as far away as the deadline of a lease can be.
inline constexpr std::chrono::seconds kLeaseTimeMax{12};

class ObjectOperations {
 public:
  // `taste` decides what is frequent, and is the same for all who share a table.
  ObjectOperations(Random& random, const LockSpec& spec, std::uint64_t taste);

  std::string Name();
  lockservice::OwnerId Owner();
  lockservice::Take Take();
  // For the names of an earlier one: the same, or in other modes.
  lockservice::Take Again(lockservice::Take take);
  // Without gives.
  lockservice::Transact Transact();
  lockservice::Break Break();
  // Now and then, of a hold that is left behind or endless: it would keep everybody from its name.
  std::optional<lockservice::Break> TidyUp();
  lockservice::Query Query(SessionId session);
  lockservice::ReadEvents Events();

  // ---- leases
  lockservice::LeaseCall Lease();
  lockservice::LeaseFacts SomeLease();
  lockservice::Tenant Tenant();
  // Never kEndless.
  std::chrono::milliseconds Ttl();
  lockservice::Take LeaseTake();
  // As the Consul door takes a key: one name in X. Mostly no other operation uses that name, since
  // few holds of the crowded names can be rewritten.
  lockservice::Take KeyTake();
  // With the names and the proof of `held`.
  lockservice::LeaseAction Keep(const lockservice::FreeHeld& held);
  // Of the first name of `held`. None: its lease is from below the level that has rewrites.
  std::optional<lockservice::RewriteHeld> Rewrite(const lockservice::FreeHeld& held);

 private:
  lockservice::Claim Claim(std::string name);
  lockservice::Terms Terms();
  lockservice::ValueWrite Write(const std::string& name);
  lockservice::Token TokenOn(const std::string& name);
  lockservice::FreeHeld SomeHeld(lockservice::LeaseId lease);
  bool In16(std::uint64_t times) { return random_.Chance(times, 16); }

  Random& random_;
  const LockSpec& spec_;
  std::uint64_t names_;
  // ---- in sixteenths
  std::uint64_t permits_;
  std::uint64_t durable_;
  std::uint64_t timed_;
  std::uint64_t several_;
  std::uint64_t writers_;
};

}  // namespace paxos::sim
