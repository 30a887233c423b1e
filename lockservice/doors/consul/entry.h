// A key as Consul's clients see it. Its LockIndex is the token of its newest claim, and its
// ModifyIndex the index of the command that wrote it last.
//
// A read of one key shows the holder of that name also if that has no key, so clients see the locks
// of other doors. There a lock that is lost shows no session, since its client must not believe in
// it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "lockservice/doors/consul/call.h"

namespace lockservice::doors::consul {

struct Entry {
  std::string key{};
  std::string value{};
  std::uint64_t flags = 0;
  Token lock_index{};
  std::uint64_t create_index = 0;
  paxos::CommandIndex modify_index{};
  std::optional<SessionUuid> session{};

  [[nodiscard]] std::string Json() const;
};

// None: it ends with a session that is destroyed, whose lease expires a moment later. A broken
// session is shown, since a semaphore's contenders would else take its place at once.
std::optional<Entry> EntryOf(const Call& call, KeyRecord key);

// One key, and the lock of its name.
struct KeyLook {
  std::string name{};
  std::optional<KeyRecord> stored{};
  leasing::Sight sight{};
  std::optional<Entry> entry{};

  // The stored key is the lock.
  [[nodiscard]] bool HasClaim() const {
    return stored && leasing::HoldsAlone(*stored) && stored->tie->lock == name;
  }
  [[nodiscard]] bool IsLost() const { return sight.IsOf(Door::kConsul) && sight.IsLost(); }
  [[nodiscard]] bool IsHeld() const { return sight.holder && !IsLost(); }
  // As the last holder has left it, for a key that has no entry.
  [[nodiscard]] Entry Remains() const;
};

// From this server's own state, and in the second when that has caught up.
void LookAtKeyNow(const Call& call, const std::string& key, const Call::Then<KeyLook>& then);
void LookAtKey(const Call& call, const std::string& key, Call::Then<KeyLook> then);

}  // namespace lockservice::doors::consul
