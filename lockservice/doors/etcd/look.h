// One key as etcd's clients see it. That is the stored key, but for three cases:
//
//  - A lock on its name that has no key of this door is shown as a key, with the holder's note as
//    its value and the token as its revisions. So clients see the locks of other doors.
//  - The key of a lock that is lost is absent, since its own client must not believe in it.
//  - So is what a Consul client has left of its lock, which would keep everybody here out.
//
// Ranges show the stored keys. A recipe's contender must not pass a holder that is broken.
#pragma once

#include <optional>
#include <string>

#include "lockservice/doors/etcd/call.h"

namespace lockservice::doors::etcd {

// It is what a Consul client has left of its lock, or a note that a Redis client has saved.
bool IsLeftOver(const KeyRecord& key);

struct KeyLook {
  std::optional<KeyRecord> stored{};
  std::string lock{};  // that the key stands for; an owner key is not named as its lock is
  leasing::Sight sight{};
  std::optional<KeyRecord> hold{};  // as a key, if it stands in place of `stored`

  // A client of this door holds the lock by a key below the name, which says nothing of this key.
  bool is_held_below = false;

  [[nodiscard]] bool IsLost() const { return hold && sight.IsOf(Door::kEtcd) && sight.IsLost(); }
  [[nodiscard]] bool IsLeftOver() const;
  // Null: it is absent.
  [[nodiscard]] const KeyRecord* shown() const;
};

// From this server's own state. kInvalidArgument and kNotPermitted, as for a read of the key.
paxos::Result<KeyLook> LookAtKey(const Call& call, const std::string& key);

}  // namespace lockservice::doors::etcd
