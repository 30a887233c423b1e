// The guard for disputed locks (S32). Redis, etcd and Consul let a client free or shorten a lock by
// its name alone, so a client that comes late would hit its successor's lock. The rules:
//
//  1. A lock is disputed if the grant before it expired, was broken, or left its key behind. A door
//     that refuses a request sends a ContestLease, so that the expiry which follows from the
//     refusal begins no further dispute. Nor is a holder refused again once it has taken its lock
//     anew.
//  2. A request is the holder's if it carries or compares the holder's value.
//  3. Any other request that meets a disputed lock is counted, logged and refused. The operator can
//     let it pass. The door then says so in its command, so servers need not agree on the setting.
//
// The lock table knows which locks are disputed. redis/locks/guard.h and leasing/guard.h apply the
// rules to requests.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "lockservice/access/caller.h"
#include "paxos/time.h"

namespace lockservice::doors {

struct DoorContext;

// The setting and the counts of one server.
class Disputes {
 public:
  void OnlyWarn() { refuses_ = false; }
  [[nodiscard]] bool refuses() const { return refuses_; }

  // Counts and logs a request under rule 3. The log names at most 100 locks an hour, since it has
  // room for only so many different warnings.
  void Report(const DoorContext& context, Door door, const std::string& lock);
  [[nodiscard]] std::uint64_t CountOf(Door door) const {
    return counts_.contains(door) ? counts_.at(door) : 0;
  }

 private:
  bool refuses_ = true;
  std::map<Door, std::uint64_t> counts_;
  std::set<std::string> named_;
  paxos::Instant named_since_{};
};

}  // namespace lockservice::doors
