// What the connections of one Redis door have in common.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "lockservice/doors/door.h"
#include "lockservice/doors/redis/locks/holder_order.h"
#include "lockservice/doors/redis/locks/listing.h"
#include "lockservice/doors/redis/scripts/scripts.h"
#include "lockservice/doors/redis/server/topology.h"

namespace lockservice::doors::redis {

class Client;

struct Commons {
  Commons(DoorContext door_context, RedisOptions door_options)
      : context(std::move(door_context)), options(std::move(door_options)) {}

  const DoorContext context;
  RedisOptions options;
  Scripts scripts{};
  Topology topology{context};
  Cursors cursors{};
  HolderOrder order{};
  HolderOrder writers{};           // the transactions that write a lock, whoever its holder is
  paxos::Duration attempt_time{};  // that the latest transaction took to read and commit
  std::map<std::int64_t, const Client*> clients{};  // by id
  LeaseId newest_lease{};     // that a client was granted; a follower may not have applied it yet
  std::size_t lingering = 0;  // connections that are closed, and still carry out commands
};

}  // namespace lockservice::doors::redis
