// What the scripts of named holders (objects/holder.h) have in common. Each of these is one or more
// steps of the client (steps.h).
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "lockservice/doors/redis/client.h"

namespace lockservice::doors::redis {

// A waiter asks again after this time at the latest. So it misses no lock for long, whatever
// becomes of its subscription, and it keeps its place in a queue (kTtlInQueue).
inline constexpr std::chrono::milliseconds kAskAgainMax{2000};

// The holds of a lock, as this server knows them.
struct Occupied {
  Occupancy occupancy{Mode::kIntentShared};
  std::uint64_t waiting = 0;
  bool is_free = true;
};
// These two give none if they have failed. A missing counter is 0.
std::optional<Occupied> PeekAtLock(Client& client, const std::string& name);
std::optional<std::int64_t> PeekAtCounter(Client& client, const std::string& name);
// By this server's state, which may be behind.
bool SeemsTaken(const Client& client, const std::string& name);

struct Entered {
  std::optional<Token> token{};  // none: it is denied
  bool holds_otherwise = false;  // and that is why
};
// Clients poll, so a try that cannot succeed is denied after a read, and costs no entry of the log.
void Enter(Client& client, const EnterHold& enter, const Then<Entered>& then);

// Gives back one entry of the grant that the holder has at this moment. `then` hears whether there
// are more; none if it held nothing.
void Leave(Client& client, LeaveHold leave, const Then<std::optional<bool>>& then);

// None: the client's user has no such holder, or that holds nothing. It is linearizable.
void FindHolder(Client& client, const std::string& name, const std::string& note,
                const Then<std::optional<NamedHolder>, ReadResult>& then);
// Gives such a holder a new TTL (time to live) or none. `then` hears whether it is a holder.
void Retime(Client& client, const std::string& name, const std::string& note,
            std::chrono::milliseconds ttl, const Then<bool>& then);

// False: --redis-del forbids it, and the command is refused.
bool MayUseForce(Client& client);
// Frees the holds that the client's user has at this door, if the lock is held in `mode` or that is
// none. `then` hears whether there were any.
void FreeByForce(Client& client, const std::string& name, std::optional<Mode> mode,
                 const Then<bool>& then);

// The whole of a script that does so, and answers 1 or 0.
void ForceUnlock(Client& client, const ScriptCall& call, std::optional<Mode> mode);

// For a call that must not undo what its client does later. That may have happened before the read
// if the client has hung up.
inline paxos::CommandIndex AsOf(const Client& client, const ReadResult& read) {
  return client.has_ended() ? paxos::CommandIndex{} : read.index;
}

inline bool IsDone(const OperationReply& reply) { return std::holds_alternative<Leased>(reply); }

}  // namespace lockservice::doors::redis
