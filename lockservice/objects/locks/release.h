// How holds end: by a release (S09), with their session (S07), by a break or a max-hold (S19), and
// how they go on excluding afterwards (S12, S20). A durable hold outlives its session (S18):
//
//   kHeld --Confirm--> kConfirmed --its session ends--> kLeft
//                          ^                              |
//                          '--its durable owner takes it over, with a new token
#pragma once

#include "lockservice/objects/locks/lock_store.h"
#include "lockservice/objects/operation.h"

namespace lockservice::detail {

OperationReply Apply(LockStore& store, paxos::SessionId session, const Release& release);
OperationReply Apply(LockStore& store, paxos::SessionId session, const Give& give);
OperationReply Apply(LockStore& store, paxos::SessionId session, const Confirm& confirm);
OperationReply Apply(LockStore& store, const Break& breaking);

// The hold goes, or lingers for its lock-delay or min-hold. `how` is kReleased or kExpired.
void End(LockStore& store, HoldRef ref, Change how);
void EndSession(LockStore& store, paxos::SessionId session, Change how);
void FireTimers(LockStore& store);

}  // namespace lockservice::detail
