// An unknown script, played on a rehearsal of the keys that it uses. Its commands are those of
// plain locks, and those of script_keys.h and script_hashes.h. Where the door would not do what
// Redis does, the whole script is refused: scripts seldom look at the answer of a write, and would
// tell their client that it holds a lock.
#pragma once

#include <string>
#include <string_view>

#include "lockservice/doors/redis/scripts/script_keys.h"

namespace lockservice::doors::redis {

// The script's answer, which is true once the rehearsal's steps are carried out. After an error
// they must be dropped. As short work, a script that needs more gets kOverloaded.
paxos::Result<std::string> PlayScript(Client& client, Rehearsal& rehearsal,
                                      const ScriptKeys::LookAt& look_at, std::string_view text,
                                      const ScriptCall& call, Work work);

}  // namespace lockservice::doors::redis
