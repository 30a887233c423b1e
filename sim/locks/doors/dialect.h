// How a client speaks to one door. client.h says what all of them do, and judge.h what they are
// owed. To simulate a new door:
//
//  1. Open the door on the simulated servers, in program.cc.
//  2. Write a Dialect, and list it in AllDialects. The client chooses the steps, such as renewing a
//     lock. `say` encodes a step as a request, and `hear` decodes the answer for the judge.
//  3. If the protocol keeps state for each connection, as HTTP/2 does, also write a Carrier.
//  4. For a check that does not fit these steps, such as following a watch, write a DoorProbe.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lockservice/objects/lease.h"
#include "paxos/base/random.h"
#include "sim/locks/doors/wires.h"

namespace paxos::sim {

enum class DoorStep : std::uint8_t {
  kOpen,  // a lease, in which the lock is then taken
  kTry,
  kWait,
  kRenew,     // with the TTL that it has
  kRetime,    // with a new one, which may be shorter
  kAdd,       // to the time that is left
  kTryAgain,  // although it holds the lock
  kTryMore,   // another lock in the same lease
  kAskTime,   // that is left
  kAskToken,
  kLook,    // who holds the lock
  kMeddle,  // with another's lock, in a way that must not end it before its time
  kRelease,
};

// Whether Redis' clients use commands that name no value, and by which --redis-del.
enum class Blindness : std::uint8_t { kNone, kOwn, kUser };

// What a client knows of one acquisition.
struct DoorAttempt {
  std::vector<std::string> names{};  // one or two
  std::string next_name{};           // the second, if it comes to that
  std::string note{};                // empty if the door gives the hold a note of its own
  bool is_note_used = false;         // by an earlier take too
  std::chrono::milliseconds ttl{};
  std::chrono::milliseconds ttl_max{};  // of all its requests
  std::chrono::milliseconds added{};    // by all of them
  std::chrono::milliseconds lock_delay{};
  std::string lease{};
  lockservice::Token token{};
  Blindness blindness = Blindness::kNone;
  bool ends_lease =
      false;  // a late request may yet act on it or the note, so neither is used again
  bool waives_delay = false;          // some release does without the lock-delay
  CommandIndex looked_at{};           // the state that the last look has shown, if the door says it
  bool saw_no_holder = false;         // in that look
  bool has_looked_as_holder = false;  // so it may have read its successor's value

  bool may_delete_by_name = false;  // another's key, at the doors of etcd and Consul
  bool campaigns = false;

  // ---- of the last request
  bool is_held = false;              // the client had been told of its grant
  std::uint64_t way = 0;             // which of its forms it had
  bool has_steps = false;            // it may fail after a grant that is over by then
  bool only_leaves_queue = false;    // it is a release, but not of a hold that was entered
  bool is_blind = false;             // it may act on another's lock
  std::chrono::milliseconds wait{};  // for so long its answer may wait; 0: no time was given

  [[nodiscard]] const std::string& name() const { return names.front(); }
};

// What an answer says of a lock.
struct DoorSight {
  bool is_held = false;
  bool is_live = false;        // and neither broken nor given up
  lockservice::Token token{};  // 0: it does not say
  std::optional<std::string> note{};
  bool misses_recipes = false;  // and etcd's Lock and campaigns, which have keys of other names
};

struct DoorAnswer {
  enum class Kind : std::uint8_t {
    kYes,
    kBusy,     // somebody holds the lock
    kQueued,   // likewise, and the client has a place in the queue
    kLost,     // the lock or the lease is not this client's any more
    kRefused,  // by a rule, and nothing was done
    kNothingDone,
    kUnknown,
  };
  Kind kind = Kind::kUnknown;
  // For so long the lock or the lease lasts, counted from the request, and from the answer.
  std::optional<Duration> trust{};
  std::optional<Duration> trust_from_answer{};
  lockservice::Token token{};
  std::string lease{};
  bool was_held = false;  // until this release
  std::optional<DoorSight> sight{};
  CommandIndex index{};               // of the state that was seen
  std::optional<Duration> age_max{};  // of that state, if it may be stale
};

// Of one connection whose bytes are not those that its dialect says and hears.
class Carrier {
 public:
  virtual ~Carrier() = default;
  // Empty: the connection takes no more requests.
  virtual std::string Wrap(std::string_view request) = 0;
  // Empty, or a whole answer.
  virtual std::string Unwrap(std::string_view bytes) = 0;
};
std::unique_ptr<Carrier> MakeGrpcCarrier();

struct Dialect {
  std::string_view name{};
  DoorPort port{};
  std::vector<DoorStep> steps{};  // that a holder draws from; those before kRenew release
  bool has_whole_seconds = false;
  bool takes_two_names = false;
  // Of a wait that leaves out kOpen; 0: it cannot.
  std::chrono::milliseconds ttl_without_lease{};
  // It may change what the attempt is known by.
  std::string (*say)(DoorStep step, DoorAttempt& attempt, Random& random) = nullptr;
  // None: the answer is not complete yet. A failed check if it makes no sense.
  std::optional<DoorAnswer> (*hear)(DoorStep step, const DoorAttempt& attempt,
                                    std::string_view bytes) = nullptr;
  std::unique_ptr<Carrier> (*make_carrier)() = nullptr;
  bool can_try = true;      // otherwise it always waits
  bool sends_again = true;  // after a broken connection
};

Dialect RedisDialect();
Dialect MultiDialect();    // Redis' transactions, and the commands that are carried out as one
Dialect HoldersDialect();  // Redisson and Symfony
Dialect FairDialect();     // Redisson's fair lock
Dialect LuaDialect();      // hand-written scripts
Dialect HttpDialect();
Dialect EtcdDialect();
Dialect GrpcDialect();
Dialect MutexDialect();     // the recipe of clientv3 and etcdctl
Dialect ElectionDialect();  // etcd's campaigns
Dialect ConsulDialect();

inline std::vector<Dialect> AllDialects() {
  return {RedisDialect(), HttpDialect(),  EtcdDialect(),    ConsulDialect(),
          GrpcDialect(),  MutexDialect(), MultiDialect(),   HoldersDialect(),
          FairDialect(),  LuaDialect(),   ElectionDialect()};
}

}  // namespace paxos::sim
