// The hash commands of scripts. The only hash is Redisson's lock: its one field is the holder, and
// counts that holder's entries. Any other lock looks like the hash of a holder that nobody is.
#pragma once

#include <string>

#include "lockservice/doors/redis/scripts/script_keys.h"

namespace lockservice::doors::redis {

// Also false if it has several fields.
bool IsHashCommand(Words words);
// `name` is that of its key.
paxos::Status PlayHashCommand(ScriptKeys& keys, const std::string& name, Words words,
                              RespWriter out);

}  // namespace lockservice::doors::redis
