// The commands over all keys of a database. The keys are the locks that are not free, whichever
// door they were taken at. Each page of 1,000 is read linearizably.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <utility>

#include "lockservice/doors/redis/scripts/scripts.h"
#include "lockservice/doors/redis/wire/resp_parser.h"

namespace lockservice::doors::redis {

class Client;

// A cursor is a number, and pools go on with it on another connection. So the door remembers the
// name behind the latest ones. With any other cursor a scan begins anew, as SCAN may repeat keys.
class Cursors {
 public:
  std::uint64_t Add(std::uint64_t random, std::string after);
  [[nodiscard]] std::string After(std::uint64_t cursor) const;

 private:
  std::deque<std::pair<std::uint64_t, std::string>> latest_;
};

// As KEYS means a pattern.
bool Matches(std::string_view pattern, std::string_view text);

void Scan(Client& client, Words words);
void ListAllKeys(Client& client, Words words);
void CountKeys(Client& client);
// FLUSHDB and FLUSHALL.
void Flush(Client& client, Words words);
// The script behind reset_all of python-redis-lock.
void ResetAllLocks(Client& client, const ScriptCall& call);

}  // namespace lockservice::doors::redis
