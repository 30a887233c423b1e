// What a client can ask the lock table to do, and what it may answer. These are the payloads of
// session calls (paxos/session/table.h); each is described once, and is the same on the wire, in
// the log and in the simulator. Reads: lockservice/objects/query.h.
#pragma once

#include <cstdint>
#include <type_traits>
#include <utility>
#include <variant>

#include "lockservice/objects/exclusive.h"
#include "lockservice/objects/lease.h"
#include "lockservice/objects/levels.h"
#include "lockservice/objects/lock.h"
#include "lockservice/objects/transaction.h"

namespace lockservice {

// An operation that also records where its caller comes from: for the lease that it opens if it is
// a LeaseCall, and else for the calling session. It needs kOriginsLevel. Servers make it of what
// clients ask, and under access rules only servers may send it. force.h has a second use.
// So an origin costs no extra command, and clients of older versions get one too.
struct Traced {
  static constexpr const char* kName = "Traced";
  using Inner = std::variant<Acquire, Take, Transact, LeaseCall>;
  Origin origin{};
  Inner operation{};
  friend bool operator==(const Traced&, const Traced&) = default;
  friend PAXOS_SERIALIZE(Traced, origin, operation);
};

using Operation =
    std::variant<Acquire, Release, Touch, Take, Give, Confirm, Break, Transact, LeaseCall, Traced>;

namespace detail {

// As std::get_if, but it also looks into a Traced.
template <class T>
const T* Find(const Operation& operation) {
  const auto* traced = std::get_if<Traced>(&operation);
  return traced != nullptr ? std::get_if<T>(&traced->operation) : std::get_if<T>(&operation);
}

// The machine level that it needs (levels.h).
std::uint32_t LevelOf(const Operation& operation);

// Decides whether a server with a full log or a backlog still takes an operation.
enum class Burden : std::uint8_t {
  kAdds,
  kTouches,
  kGivesBack,  // or keeps what is held
};
Burden BurdenOf(const Operation& operation);

// What ValidateNewOperation checks beyond ValidateOperation.
paxos::Status ValidateTreeNamesOf(const Operation& operation);

// An operation that a Traced cannot hold stays as it is.
inline Operation WithOrigin(Operation operation, Origin origin) {
  const auto wrap = [&origin]<class T>(T& each) -> Operation {
    if constexpr (std::is_constructible_v<Traced::Inner, std::in_place_type_t<T>, T>) {
      return Traced{std::move(origin), std::move(each)};
    } else {
      return std::move(each);
    }
  };
  return std::visit(wrap, operation);
}

inline Operation WithoutOrigin(Operation operation) {
  auto* traced = std::get_if<Traced>(&operation);
  if (traced == nullptr) return operation;
  return std::visit([](auto& each) { return Operation(std::move(each)); }, traced->operation);
}

}  // namespace detail

using OperationReply = std::variant<LockError, Granted, Busy, Released, Touched, Taken, Denied,
                                    Committed, Leased, Edited>;

inline bool NeedsObjectsLevel(const Operation& operation) {
  return !std::holds_alternative<Acquire>(operation) &&
         !std::holds_alternative<Release>(operation) && !std::holds_alternative<Touch>(operation);
}

// Of those that need kObjectsLevel; the others have a LockError for what is wrong with them.
paxos::Status ValidateOperation(const Operation& operation);

// What clients and servers check before an operation goes into the log. It refuses more than the
// table does, which must go on applying older logs as it did.
paxos::Status ValidateNewOperation(const Operation& operation);

}  // namespace lockservice
