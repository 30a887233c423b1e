// The commands by which clients, balancers and exporters check a server.
#pragma once

#include "lockservice/doors/redis/client.h"

namespace lockservice::doors::redis {

// Also ECHO.
void Ping(Client& client, Words words);
// All sections, whichever are asked for.
void Info(Client& client);
void Role(Client& client);
void Time(Client& client);
// WAIT and WAITAOF. A majority has every write that was answered, but INFO lists no replicas, and
// Redisson compares the two.
void WaitForReplicas(Client& client, Words words);
// CONFIG GET, with which redis-benchmark begins.
void Config(Client& client, Words words);

}  // namespace lockservice::doors::redis
