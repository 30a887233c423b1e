// The grant rule, for all modes, permits and several names (S06, S11, S22).
//
// A request goes through its names in the order of their bytes. At each one it passes and reserves
// it, or waits in its queue; behind the last one it is granted. It keeps only smaller names while
// it waits, so requests cannot block one another in a circle. Nobody passes a waiter, except an
// owner that has a hold on the lock already.
#include <algorithm>
#include <utility>

#include "lockservice/objects/locks/lock_set.h"
#include "paxos/check.h"

namespace lockservice {
namespace {

// Long searches for deadlocks count towards what one command may serve.
constexpr std::size_t kServesPerThousandSteps = 25;

enum class Way : std::uint8_t { kPass, kQueue, kUpgrade };
using WayOrDenial = std::variant<Way, Denial>;

// What becomes of a request that comes to one of its names.
WayOrDenial WayAt(const LockState& lock, const LockRequest& request, const Claim& claim) {
  if (claim.limit != 0 && lock.limit() != 0 && claim.limit != lock.limit())
    return Denial::kLimitDiffers;
  const LockOwner owner = request.owner();
  const auto own = lock.AnyOwn(owner);
  if (!own) return lock.queue().empty() && lock.Fits(request, claim) ? Way::kPass : Way::kQueue;

  const bool is_durable = !request.durable_owner().empty() || (*own)->IsDurable();
  if (is_durable || (*own)->extras().places.size() != claim.permits) return Denial::kHeldOtherwise;
  if (lock.FindOwn(owner, [&](const LockHold& hold) { return Covers(hold.mode, claim.mode); }))
    return Way::kPass;
  const bool waits = request.take.queueing == Queueing::kWait;
  if (lock.Fits(request, claim) && (waits || lock.queue().empty())) return Way::kPass;
  if (waits && lock.queue().contains(kUpgraderPosition)) return Denial::kUpgradeConflict;
  return Way::kUpgrade;
}

// The weakest hold with this token that the claim can re-enter.
std::optional<LockState::HoldAt> CoverIn(const LockState& lock, const LockRequest& request,
                                         const Claim& claim, Token token) {
  for (const Mode mode : kModes) {
    const auto hold = lock.FindGranted(token, mode);
    if (!hold || !(*hold)->HasSession()) continue;
    const HoldExtras& extras = (*hold)->extras();
    const bool covers =
        request.durable_owner().empty() ? Covers(mode, claim.mode) : mode == claim.mode;
    if (covers && extras.terms.durable_owner == request.durable_owner() &&
        extras.places.size() == claim.permits && extras.limit == claim.limit)
      return hold;
  }
  return std::nullopt;
}

// For the name that the request stands at. The holds of one owner share their places.
HoldExtras ExtrasAt(const LockState& lock, const LockRequest& request) {
  HoldExtras extras{.terms = request.take.terms, .limit = request.claim().limit};
  if (request.claim().mode != Mode::kPermits) return extras;
  const auto own = lock.AnyOwn(request.owner());
  extras.places = own ? (*own)->extras().places : lock.FreePlaces(request.claim().permits);
  return extras;
}

// [S31]
OperationReply ForAcquire(OperationReply reply) {
  if (const auto* taken = std::get_if<Taken>(&reply)) return Granted{taken->token, taken->count};
  if (const auto* denied = std::get_if<Denied>(&reply))
    return Busy{denied->holder, denied->waiting};
  return reply;
}

}  // namespace

// ---- a new request --------------------------------------------------------------------------

std::optional<Granted> LockSet::GrantIfFree(paxos::SessionId session,
                                            lockservice::Acquire& acquire) {
  if (!HasRoomForOne(session, acquire.note.size())) return std::nullopt;
  const auto [lock, is_free] = locks_.try_emplace(std::move(acquire.name));
  if (!is_free) return std::nullopt;
  const HoldRef ref = Add(lock, {NewHolder({session, acquire.owner}, std::move(acquire.note))});
  Record(ref, Change::kGranted, ref.hold->holder.note);
  return Granted{last_token_, 1};
}

std::optional<OperationReply> LockSet::Acquire(LockRequest request) {
  const bool is_acquire = request.is_acquire;
  std::optional<OperationReply> reply = Admit(std::move(request));
  if (reply && is_acquire) return ForAcquire(*std::move(reply));
  return reply;
}

std::optional<OperationReply> LockSet::Admit(LockRequest request) {
  if (const std::optional<Token> own = ReentryOf(request)) return Reenter(request, *own);
  if (const std::optional<Token> left = InheritanceOf(request)) return TakeOver(request, *left);
  if (std::optional<OperationReply> refusal = RefusalOfNew(request)) return refusal;
  return Step(std::move(request));
}

std::optional<OperationReply> LockSet::Refusal(const LockRequest& request) const {
  if (const std::optional<Token> own = ReentryOf(request)) {
    return RefusalOfReentry(request, *own);
  }
  return InheritanceOf(request) ? std::nullopt : RefusalOfNew(request);
}

std::optional<OperationReply> LockSet::RefusalOfNew(const LockRequest& request) const {
  if (const auto name = DifferenceToLeft(request)) return Deny(Denial::kHeldOtherwise, *name);
  bool adds_holds = true;
  for (const Claim& claim : request.take.claims) {
    const LockState& lock = Look(claim.name);
    const WayOrDenial way = WayAt(lock, request, claim);
    if (way == WayOrDenial(Way::kPass)) continue;
    if (const auto* denial = std::get_if<Denial>(&way)) return Deny(*denial, claim.name);
    if (request.take.queueing == Queueing::kTry) return Deny(Denial::kBusy, claim.name);
    if (!MayWait(request.session, lock)) return LockError::kTooManyWaiters;
    adds_holds = !request.ReplacesAHold();
    break;
  }
  const bool has_room = SessionHasRoomFor(request) && (!adds_holds || TableHasRoomFor(request));
  if (has_room && MayOutliveSession(request)) return std::nullopt;
  return LockError::kTooManyLocks;
}

// ---- re-entries (S10) -----------------------------------------------------------------------

// The owner's newest grant that covers all the claims. The last name is the least likely to have
// many holds, since it is nobody's ancestor.
std::optional<Token> LockSet::ReentryOf(const LockRequest& request) const {
  const std::vector<Claim>& claims = request.take.claims;
  const auto own = Look(claims.back().name).FindOwn(request.owner(), [&](const LockHold& hold) {
    return std::all_of(claims.begin(), claims.end(), [&](const Claim& claim) {
      return CoverIn(Look(claim.name), request, claim, hold.holder.token).has_value();
    });
  });
  return own ? std::optional((*own)->holder.token) : std::nullopt;
}

// In a weaker mode it adds a hold.
std::optional<OperationReply> LockSet::RefusalOfReentry(const LockRequest& request,
                                                        Token token) const {
  for (const Claim& claim : request.take.claims) {
    const auto hold = Look(claim.name).FindGranted(token, claim.mode);
    if (hold && (*hold)->holder.count >= kReentryMax) return LockError::kTooManyReentries;
    if (!hold && !HasRoomForOne(request.session, 0)) return LockError::kTooManyLocks;
  }
  return std::nullopt;
}

OperationReply LockSet::Reenter(const LockRequest& request, Token token) {
  if (auto refusal = RefusalOfReentry(request, token)) return *std::move(refusal);
  Taken taken{{token, 0}};
  for (const Claim& claim : request.take.claims) {
    const auto lock = locks_.find(claim.name);
    HoldRef ref{lock, *CoverIn(lock->second, request, claim, token)};
    if (ref.hold->mode != claim.mode) ref = AddWeaker(ref, claim.mode);
    ++ref.Edit().holder.count;
    if (taken.count == 0) taken.count = ref.hold->holder.count;
    if (claim.mode == Mode::kPermits) taken.places[claim.name] = ref.hold->extras().places;
  }
  return taken;
}

// A hold of the same grant, with a count of 0. The stronger one sees to the min-hold.
LockSet::HoldRef LockSet::AddWeaker(HoldRef cover, Mode mode) {
  LockHold hold{cover.hold->holder, mode, cover.hold->state};
  hold.holder.count = 0;
  HoldExtras extras = cover.hold->extras();
  extras.terms.min_hold = {};
  hold.set_extras(std::move(extras));
  const HoldRef ref = Add(cover.lock, std::move(hold));
  Record(ref, Change::kGranted, ref.hold->holder.note);
  return ref;
}

// ---- from name to name ----------------------------------------------------------------------

std::optional<OperationReply> LockSet::Step(LockRequest request) {
  const auto lock = locks_.try_emplace(request.claim().name).first;
  const WayOrDenial way = WayAt(lock->second, request, request.claim());
  if (const auto* denial = std::get_if<Denial>(&way)) {
    Unreserve(request);
    return Deny(*denial, lock->first);
  }
  if (std::get<Way>(way) == Way::kPass) return Pass(lock, std::move(request));
  const LockState::Queue& queue = lock->second.queue();
  const std::uint64_t behind =
      std::max(now_.index.value(), queue.empty() ? 1 : queue.rbegin()->first + 1);
  request.position = std::get<Way>(way) == Way::kUpgrade ? kUpgraderPosition : behind;
  return Wait(lock, std::move(request));
}

std::optional<OperationReply> LockSet::Pass(LockAt lock, LockRequest request) {
  if (request.at + 1 == request.take.claims.size()) return Grant(lock, request);
  LockHold hold{{request.session, request.take.owner, Token{}, 1, now_.log_time},
                request.claim().mode,
                HoldState::kReserved};
  HoldExtras extras = ExtrasAt(lock->second, request);
  extras.seq = request.seq;
  hold.set_extras(std::move(extras));
  Add(lock, std::move(hold));
  ++request.at;
  return Step(std::move(request));
}

std::optional<OperationReply> LockSet::Wait(LockAt lock, LockRequest request) {
  const LockRequest& waiter = Enqueue(lock, std::move(request));
  if (waiter.is_acquire) return std::nullopt;  // [S31]
  if (!MayBeWaitedFor(waiter.owner())) return std::nullopt;
  std::size_t steps = 0;
  std::vector<CycleLink> cycle = FindCycle(waiter, steps);
  served_ += steps / 1000 * kServesPerThousandSteps;
  if (cycle.empty()) return std::nullopt;
  Withdraw(waiter.session, waiter.seq);  // [S21]
  Denied denied = Deny(Denial::kDeadlock, cycle.front().name);
  denied.cycle = std::move(cycle);
  return denied;
}

// The request has passed its last name. All of them get one token, above all earlier ones (S04).
Taken LockSet::Grant(LockAt last, const LockRequest& request) {
  Holder holder = NewHolder(request.owner(), request.take.note);
  Taken taken{{holder.token, 1}};
  for (std::size_t claim = 0; claim < request.at; ++claim) {
    const HoldRef ref = ReservationOf(request, claim);
    Regrant(ref, holder, HoldState::kHeld, request.take.terms);
    NoteGranted(ref, taken);
  }
  LockHold hold{std::move(holder), request.claim().mode};
  hold.set_extras(ExtrasAt(last->second, request));
  NoteGranted(Add(last, std::move(hold)), taken);
  return taken;
}

Holder LockSet::NewHolder(const LockOwner& owner, std::string note) {
  ++last_token_;
  PAXOS_CHECK("S04", last_token_.value() % kTokensPerEpoch != 0, last_token_);
  return {owner.session, owner.id, last_token_, 1, now_.log_time, std::move(note)};
}

// It keeps its mode and its places.
void LockSet::Regrant(HoldRef ref, const Holder& holder, HoldState state, const Terms& terms) {
  Unindex(ref);
  LockHold& hold = ref.Edit();
  if (!hold.HasSession()) origins_.ForgetIfUnused(hold.holder.session);
  hold.holder = holder;
  hold.state = state;
  hold.set_extras({terms, hold.extras().places, hold.extras().limit});
  Index(ref);
}

void LockSet::NoteGranted(HoldRef ref, Taken& taken) {
  Record(ref, Change::kGranted, ref.hold->holder.note);
  if (ref.hold->mode == Mode::kPermits) taken.places[ref.lock->first] = ref.hold->extras().places;
}

// ---- serving queues -------------------------------------------------------------------------

// [S31] An Acquire is never put off: its client counts on a lock with waiters having a holder.
// There is at most one for each lock that the command has freed.
void LockSet::Serve() {
  ServeHeirs();
  if (std::exchange(serving_, now_.index) != now_.index) {
    served_ = 0;
    dirty_.merge(std::exchange(put_off_, {}));
  }
  while (!dirty_.empty()) {
    const auto lock = locks_.find(*dirty_.begin());
    if (lock == locks_.end() || !lock->second.FirstWaiterFits()) {
      dirty_.erase(dirty_.begin());
    } else if (served_ < options_.serves_per_command_max ||
               lock->second.queue().begin()->second->is_acquire) {
      ++served_;
      ServeFirst(lock);
    } else {
      put_off_.insert(dirty_.extract(dirty_.begin()));
    }
  }
}

// Takes a waiter out of its queue, and answers it unless `go_on` leaves it waiting again.
template <class GoOn>
void LockSet::Resume(paxos::SessionId session, std::uint64_t seq, GoOn go_on) {
  LockRequest request = Dequeue(session, seq);
  const bool is_acquire = request.is_acquire;
  const std::optional<OperationReply> reply = go_on(std::move(request));
  if (reply)
    late_.push_back({session, seq, paxos::Encode(is_acquire ? ForAcquire(*reply) : *reply)});
}

void LockSet::ServeFirst(LockAt lock) {
  const LockRequest& first = *lock->second.queue().begin()->second;
  const LockOwner owner = first.owner();
  const std::string name = lock->first;  // a refusal at a later name may end the lock
  Resume(first.session, first.seq,
         [&](LockRequest request) { return Pass(lock, std::move(request)); });
  ResumeOwnWaits(name, owner);
}

// An owner never stands in the queue of a lock on which it has a hold, except to upgrade. So its
// other waits come to the name anew, in order of seq, and n acquires need n releases.
void LockSet::ResumeOwnWaits(const std::string& name, const LockOwner& owner) {
  std::vector<std::uint64_t> again;
  for (const auto& [seq, waiter] : WaitsOfSession(owner.session)) {
    if (waiter.owner() == owner && waiter.claim().name == name) again.push_back(seq);
  }
  if (again.empty() || !Look(name).AnyOwn(owner)) return;
  dirty_.insert(name);
  for (const std::uint64_t seq : again) {
    Resume(owner.session, seq, [&](LockRequest request) -> std::optional<OperationReply> {
      const std::optional<Token> own = request.at == 0 ? ReentryOf(request) : std::nullopt;
      if (own) return Reenter(request, *own);
      return Step(std::move(request));
    });
  }
}

}  // namespace lockservice
