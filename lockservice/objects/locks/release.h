// How holds end: by a release (S09), with their session (S07), by a break or a max-hold (S19), and
// how they go on excluding afterwards (S12, S20). A durable hold outlives its session (S18):
//
//   kHeld --Confirm--> kConfirmed --its session ends--> kLeft
//                          ^                              |
//                          '--its durable owner takes it over, with a new token
#pragma once

#include <cstdint>

#include "lockservice/objects/locks/lock_store.h"
#include "lockservice/objects/operation.h"

namespace lockservice::detail {

enum class Giving : std::uint8_t {
  kOneEntry,                // Release, Give
  kOneEntryKeepingDurable,  // Give::keep_durable
  kAllEntries,              // FreeHeld
};

// Every form of freeing a lock finds its holds by its own proof, and then comes here. Says how many
// entries are left.
Released GiveBack(LockStore& store, HoldRef ref, Giving giving);

OperationReply Apply(LockStore& store, paxos::SessionId session, const Release& release);
OperationReply Apply(LockStore& store, paxos::SessionId session, const Give& give);
OperationReply Apply(LockStore& store, paxos::SessionId session, const Confirm& confirm);
OperationReply Apply(LockStore& store, const Break& breaking);

// `how` is kReleased or kExpired.
void EndSession(LockStore& store, paxos::SessionId session, Change how, std::string_view why = {});
void FireTimers(LockStore& store);

}  // namespace lockservice::detail
