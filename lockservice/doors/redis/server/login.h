// The commands by which a client says who it is, and how it wants to be served.
#pragma once

#include <string_view>

#include "lockservice/doors/redis/client.h"

namespace lockservice::doors::redis {

// After a failure the client stays who it was, as in Redis.
paxos::Status Admit(Client& client, std::string_view user, std::string_view token);

void Hello(Client& client, Words words);
void Auth(Client& client, Words words);
void ClientCommand(Client& client, Words words);
void Select(Client& client, Words words);

}  // namespace lockservice::doors::redis
