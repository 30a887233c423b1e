// The commands by which clients, balancers and exporters check a server.
#pragma once

#include "lockservice/doors/redis/client.h"

namespace lockservice::doors::redis {

// Also ECHO.
void Ping(Client& client, Words words);
// All sections, whichever are asked for.
void Info(Client& client);
void Role(Client& client);
void WriteTime(RespWriter out, const Client& client);
// WAIT and WAITAOF. No write that was answered is lost, so they say at once that as many have it as
// were asked for. Redisson asks for those that it knows of, and wants neither more nor fewer.
void WaitForReplicas(Client& client, Words words);
// CONFIG GET, with which redis-benchmark begins.
void Config(Client& client, Words words);

}  // namespace lockservice::doors::redis
