// How a client speaks to one door. client.h says what all of them do, and judge.h what they are
// owed, so a new door needs only a Dialect, and a line in AllDialects.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lockservice/token.h"
#include "paxos/random.h"
#include "sim/locks/doors/wires.h"

namespace paxos::sim {

enum class DoorStep : std::uint8_t {
  kOpen,  // a lease, in which the lock is then taken
  kTry,
  kWait,
  kRenew,    // with the TTL that it has
  kRetime,   // with a new one, which may be shorter
  kAskTime,  // that is left
  kAskToken,
  kRelease,
};

// What a client knows of one acquisition.
struct DoorAttempt {
  std::string name{};
  std::string note{};  // no other try has it; empty if the door gives the hold a note of its own
  std::chrono::milliseconds ttl{};
  std::string lease{};
  lockservice::Token token{};
  // It may use commands that name no value, since the door frees only a connection's own locks.
  bool may_be_blind = false;
  bool asks_in_seconds = false;  // for the time left
  bool ends_lease = false;       // some release has named the lease, and may yet take effect
};

struct DoorAnswer {
  enum class Kind : std::uint8_t {
    kYes,
    kBusy,  // somebody holds the lock
    kLost,  // the lock or the lease is not this client's any more
    kNothingDone,
    kUnknown,
  };
  Kind kind = Kind::kUnknown;
  std::optional<Duration> trust{};  // for so long the lock or the lease lasts
  lockservice::Token token{};
  std::string lease{};
  bool was_held = false;  // until this release
};

struct Dialect {
  std::string_view name{};
  DoorPort port{};
  std::vector<DoorStep> steps{};  // that the door has, but for kTry and kRelease
  bool has_whole_seconds = false;
  // Its clients count `trust` from the answer, and not from the request. That of kAskTime never.
  bool counts_from_answer = false;
  // It may change what the attempt is known by.
  std::string (*say)(DoorStep step, DoorAttempt& attempt, Random& random) = nullptr;
  // None: the answer is not complete yet. A failed check if it makes no sense.
  std::optional<DoorAnswer> (*hear)(DoorStep step, const DoorAttempt& attempt,
                                    std::string_view bytes) = nullptr;
};

Dialect RedisDialect();
Dialect HttpDialect();
Dialect EtcdDialect();
Dialect ConsulDialect();

inline std::vector<Dialect> AllDialects() {
  return {RedisDialect(), HttpDialect(), EtcdDialect(), ConsulDialect()};
}

}  // namespace paxos::sim
