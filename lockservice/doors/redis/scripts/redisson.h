// Redisson's locks. A thread is a named holder (objects/holder.h) whose note is "client:thread".
// RLock and its kin hold X, and an RReadWriteLock holds S and X under an owner id of its own.
// redisson_scripts.cc says which text of which release each of these functions stands for.
//
// KEYS[1] is the lock. The scripts also publish, which subscriptions.h does from the events.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "lockservice/doors/redis/scripts/scripts.h"

namespace lockservice::doors::redis::redisson {

// Begins the keys in which unlocks leave their answers.
inline constexpr std::string_view kAnswerPrefix = "redisson_unlock_latch:";

// ---- ARGV: the TTL (time to live) and the thread. Nil, or how long to wait before the next try.
void Lock(Client& client, const ScriptCall& call);
void ReadLock(Client& client, const ScriptCall& call);
void WriteLock(Client& client, const ScriptCall& call);
void FairLock(Client& client, const ScriptCall& call);
// The last of ARGV is the error for a re-entry.
void LockOnce(Client& client, const ScriptCall& call);
void FairLockOnce(Client& client, const ScriptCall& call);
// -1 and the token, or how long to wait and -1.
void FencedLock(Client& client, const ScriptCall& call);

// ---- 1: it is given back; 0: there are more entries; nil: it is not held. The last of KEYS may
// name the request. Those that end in OrFree also answer 1 if nobody holds the lock.
void Unlock(Client& client, const ScriptCall& call);
void UnlockOrFree(Client& client, const ScriptCall& call);
void SpinUnlock(Client& client, const ScriptCall& call);
void ReadUnlock(Client& client, const ScriptCall& call);
void ReadUnlockOrFree(Client& client, const ScriptCall& call);
void WriteUnlock(Client& client, const ScriptCall& call);
void WriteUnlockOrFree(Client& client, const ScriptCall& call);
// KEYS[1] is the fair lock's queue, and ARGV[1] the thread.
void LeaveQueue(Client& client, const ScriptCall& call);

void ForceUnlockAny(Client& client, const ScriptCall& call);
void ForceReadUnlock(Client& client, const ScriptCall& call);
void ForceWriteUnlock(Client& client, const ScriptCall& call);
void IsReadLocked(Client& client, const ScriptCall& call);

// ---- The watchdog. ARGV: the TTL, and a thread for each lock. 1 or 0 for each lock.
void Renew(Client& client, const ScriptCall& call);
void RenewMany(Client& client, const ScriptCall& call);
// One thread stands for all readers of its client. Every other one of KEYS is a lock.
void RenewReaders(Client& client, const ScriptCall& call);
void RenewReadersOfMany(Client& client, const ScriptCall& call);
// ARGV has a count and so many threads for each lock.
void RenewNamedReaders(Client& client, const ScriptCall& call);

// By which a multi-lock gives its parts their lease time, ARGV[1]. It names no thread, so it renews
// all holders of the user, and shortens none.
void Expire(Client& client, const ScriptCall& call);

// Gives the client's command its place among those of this thread (locks/holder_order.h).
void EnterAsThread(Client& client, std::string_view key, std::string_view thread);
// The watchdog's scripts do that by themselves, since they know which thread has which lock.
bool IsRenewal(Procedure procedure);

// HEXISTS and HGET of a thread or of "mode".
void LookAtField(Client& client, Words words);
// GET of a fenced lock's token, and DEL of an unlock's answer. False: it is no such command.
bool ServeSideKey(Client& client, Words words);
// A DEL of a semaphore also names "{NAME}:timeout". That is left out if the client has no right to
// it, or if it is too long for a name.
Words WithoutSideKey(const Client& client, Words words);

// The locks that a key or channel "PREFIX:{NAME}" can belong to, and that the client may read.
// Redisson leaves the braces out if a name has its own, so there can be two: NAME, and then {NAME}.
std::vector<std::string> LocksBehind(const Client& client, std::string_view key,
                                     std::string_view prefix);

}  // namespace lockservice::doors::redis::redisson
