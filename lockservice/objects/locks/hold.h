// What stands at a lock: holds, and the requests that wait for them.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "lockservice/objects/lock.h"

namespace lockservice {

struct LockOwner {
  paxos::SessionId session{};
  OwnerId id{};
  friend auto operator<=>(const LockOwner&, const LockOwner&) = default;
};

// What a plain hold has none of, and so takes no memory for.
struct HoldExtras {
  Terms terms{};
  std::vector<std::uint32_t> places{};
  std::uint32_t limit = 0;
  paxos::LogTime until{};  // with kLingering, and with kLeft during its lock-delay; else 0
  std::uint64_t seq = 0;   // with kReserved: of its request
  friend bool operator==(const HoldExtras&, const HoldExtras&) = default;
  friend PAXOS_SERIALIZE(HoldExtras, terms, places, limit, until, seq);
};
inline const HoldExtras kNoExtras{};

struct LockHold {
  Holder holder{};
  Mode mode = Mode::kExclusive;
  HoldState state = HoldState::kHeld;
  std::uint32_t nth = 0;               // derived: where the list of its session has it
  std::unique_ptr<HoldExtras> more{};  // null: kNoExtras

  [[nodiscard]] const HoldExtras& extras() const { return more ? *more : kNoExtras; }
  void set_extras(HoldExtras extras) {
    more = extras == kNoExtras ? nullptr : std::make_unique<HoldExtras>(std::move(extras));
  }
  [[nodiscard]] const Terms& terms() const { return extras().terms; }
  [[nodiscard]] LockOwner owner() const { return {holder.session, holder.owner}; }
  // What was asked for.
  [[nodiscard]] Claim ClaimOn(const std::string& name) const {
    return {name, mode, static_cast<std::uint32_t>(extras().places.size()), extras().limit};
  }
  [[nodiscard]] bool IsGranted() const { return lockservice::IsGranted(state); }
  // It names a durable owner, whether it has been confirmed or not.
  [[nodiscard]] bool IsDurable() const { return !terms().durable_owner.empty(); }
  // Otherwise it is nobody's own, and excludes its former owner too.
  [[nodiscard]] bool HasSession() const {
    return state != HoldState::kLeft && state != HoldState::kLingering;
  }
  [[nodiscard]] bool IsOwnedBy(const LockOwner& who) const {
    return HasSession() && owner() == who;
  }
};

// An Acquire or a Take on its way from name to name.
struct LockRequest {
  paxos::SessionId session{};
  std::uint64_t seq = 0;
  Take take{};                  // its claims are flattened
  bool is_acquire = false;      // S31: it gets the replies of exclusive.h
  paxos::CommandIndex index{};  // of its command
  paxos::LogTime since{};
  std::uint32_t at = 0;        // the claims before this one are reserved
  std::uint64_t position = 0;  // in the queue of that one

  [[nodiscard]] LockOwner owner() const { return {session, take.owner}; }
  [[nodiscard]] const Claim& claim() const { return take.claims[at]; }
  [[nodiscard]] const std::string& durable_owner() const { return take.terms.durable_owner; }
  // If it waits, it is granted only when a hold has gone.
  [[nodiscard]] bool ReplacesAHold() const {
    return take.claims.size() == 1 && take.claims.front().mode == Mode::kExclusive;
  }
  friend PAXOS_SERIALIZE(LockRequest, session, seq, take, is_acquire, index, since, at, position);
};

// [S18] Whether a durable owner's hold keeps the same durable owner's claim out, although it might
// let others in. An owner that comes back then waits for its old hold, and does not get a second.
constexpr bool ExcludesNamesake(Mode held, Mode wanted) {
  return !AreCompatible(held, wanted) || (!IsIntention(held) && !IsIntention(wanted));
}

// The position of a holder that waits to upgrade: before all others.
inline constexpr std::uint64_t kUpgraderPosition = 0;

}  // namespace lockservice
