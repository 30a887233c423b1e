// The scripts of Symfony's RedisStore. A lock is a named holder (objects/holder.h) in X or S, and
// its note is the store's token. released_scripts.cc has their digests.
#pragma once

#include "lockservice/doors/redis/scripts/scripts.h"

namespace lockservice::doors::redis::symfony {

// KEYS: the lock. ARGV: the client's time, which is not needed, the token, and a TTL (time to
// live).
void Save(Client& client, const ScriptCall& call);
void SaveRead(Client& client, const ScriptCall& call);
void PutOffExpiration(Client& client, const ScriptCall& call);
void Exists(Client& client, const ScriptCall& call);
// ARGV: the token.
void Delete(Client& client, const ScriptCall& call);

}  // namespace lockservice::doors::redis::symfony
