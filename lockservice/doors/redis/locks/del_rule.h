// Which locks DEL and EXPIRE act on (`lockd run --redis-del`). They name no value, so the lock may
// be a successor's by the time they come. None of the rules reaches another user's or door's lock.
#pragma once

#include <cstdint>

namespace lockservice::doors::redis {

enum class DelRule : std::uint8_t {
  kOwn,  // those that were taken on the same connection
  // All. But after a grant has expired, only the holder's connection may free or shorten the next
  // grant of that key, if that has a TTL (time to live). A refused DEL keeps this from going on for
  // ever: see ContestLease. A connection whose own grant has expired frees no later grant.
  kUser,
  kAny,  // all
};

}  // namespace lockservice::doors::redis
