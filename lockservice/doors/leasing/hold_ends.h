// When each lock last lost a holder. The doors of etcd and Consul show another door's holder as a
// key, but its end changes no key and takes no revision. So their watchers ask here.
//
// It reads this server's events when it is asked, each event once, and remembers only recent ends.
#pragma once

#include <cstddef>
#include <functional>
#include <set>
#include <string>
#include <unordered_map>

#include "lockservice/objects/key.h"
#include "lockservice/objects/watch.h"

namespace lockservice::doors {

struct KeyFeed;

namespace leasing {

class HoldEnds {
 public:
  // An index of 0: none is known.
  struct Last {
    paxos::CommandIndex any{};      // or the key of that name was deleted
    paxos::CommandIndex cleared{};  // a lock-delay or min-hold has ended
    // No flat key has ended with it; or a lock-delay has ended. A server that has forgotten the
    // keys' changes of that time does not know it.
    paxos::CommandIndex keyless{};
    Revision revision{};  // the newest one before `keyless`
  };

  Last Of(const KeyFeed& feed, const std::string& lock);
  // It may not know the ends up to this index, which is the same at all servers, and at least 1.
  static paxos::CommandIndex ForgottenAt(const KeyFeed& feed);

 private:
  // It remembers at least so many locks, and looks so many commands back.
  static constexpr std::size_t kRecent = 50'000;
  using ByLock = std::unordered_map<std::size_t, Last>;  // by the hash of the name

  void CatchUp(const KeyFeed& feed);
  void Hear(const KeyFeed& feed, const Event& event);
  [[nodiscard]] Last Find(std::size_t hash) const;

  EventPosition heard_{};
  Token newest_token_{};
  paxos::CommandIndex keyed_at_{};
  std::set<Token> keyed_;  // the grants whose keys that command has changed
  ByLock newer_;
  ByLock older_;
};

}  // namespace leasing
}  // namespace lockservice::doors
