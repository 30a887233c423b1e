// The scripts of semaphores. KEYS[1] is the semaphore. Its counter is the value CounterOf(name) of
// objects/holder.h, which `lockctl` and the other doors see too.
#pragma once

#include "lockservice/doors/redis/locks/outcome.h"
#include "lockservice/doors/redis/scripts/scripts.h"
#include "lockservice/doors/redis/steps.h"

namespace lockservice::doors::redis::semaphores {

// ---- Redisson's RSemaphore is only the counter: its permits have no owner. ARGV[1] is a number.
void Draw(Client& client, const ScriptCall& call);
void Add(Client& client, const ScriptCall& call);
void AddIfThere(Client& client, const ScriptCall& call);
void Drain(Client& client, const ScriptCall& call);
void Set(Client& client, const ScriptCall& call);
void SetIfAbsent(Client& client, const ScriptCall& call);
// ARGV[3] is the counter's TTL (time to live).
void SetIfAbsentForATime(Client& client, const ScriptCall& call);

// ---- In an RPermitExpirableSemaphore, the counter is the limit. Each permit is a named holder,
// whose note is its id in hexadecimal. Times are dates of the client's clock.
void AcquireOne(Client& client, const ScriptCall& call);
void AcquireMany(Client& client, const ScriptCall& call);
void ReleaseOne(Client& client, const ScriptCall& call);
void ReleaseSome(Client& client, const ScriptCall& call);
void ReleaseAllOrNone(Client& client, const ScriptCall& call);
void UpdateLeaseTime(Client& client, const ScriptCall& call);
void LeaseTime(Client& client, const ScriptCall& call);
void CountAvailable(Client& client, const ScriptCall& call);
void CountAcquired(Client& client, const ScriptCall& call);
void CountAll(Client& client, const ScriptCall& call);

// ---- Semaphore and MultiSemaphore of npm's redis-semaphore name their limit. Each identifier is a
// named holder.
void AddMember(Client& client, const ScriptCall& call);
void AddMembers(Client& client, const ScriptCall& call);
void RefreshMember(Client& client, const ScriptCall& call);
void RefreshMembers(Client& client, const ScriptCall& call);
void RemoveMember(Client& client, Words words);  // ZREM
void RemoveMembers(Client& client, const ScriptCall& call);

// ---- Redisson reads and deletes a counter with GET, EXISTS, PTTL and DEL.
bool MayMeanACounter(const LockRequest& request, const LockOutcome& outcome);
// `then` gets the outcome with them. `request` must stay as it is until then.
void AddCounters(Client& client, const LockRequest& request, LockOutcome outcome,
                 const Then<LockOutcome>& then);

}  // namespace lockservice::doors::redis::semaphores
