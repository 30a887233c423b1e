#include "lockservice/objects/locks/grant.h"

#include <algorithm>
#include <variant>

#include "lockservice/objects/locks/deadlock.h"

namespace lockservice::detail {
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

// The name of the first of `claims` that `others` lacks.
std::optional<std::string> FirstMissing(const std::vector<Claim>& claims,
                                        const std::vector<Claim>& others) {
  for (const Claim& claim : claims) {
    if (std::find(others.begin(), others.end(), claim) == others.end()) return claim.name;
  }
  return std::nullopt;
}

// What a request must ask for to take this grant over. Empty: it cannot be taken over yet.
std::vector<Claim> LeftClaims(const LockStore& store, Token token) {
  std::vector<Claim> claims;
  for (const auto& [lock, hold] : store.DurableGrant(token)) {
    if (hold->state != HoldState::kLeft) continue;
    if (hold->extras().until != paxos::LogTime{}) return {};
    claims.push_back(hold->ClaimOn(lock->first));
  }
  return claims;
}

// The grant that the request's durable owner has left on exactly its names, in the same modes.
std::optional<Token> InheritanceOf(const LockStore& store, const LockRequest& request) {
  if (request.durable_owner().empty()) return std::nullopt;
  const std::vector<Claim>& claims = request.take.claims;
  const auto is_other = [&](const LockHold& own) { return own.extras().seq != request.seq; };
  for (const Claim& claim : claims) {
    if (store.Look(claim.name).FindOwn(request.owner(), is_other)) return std::nullopt;
  }
  const Claim& last = claims.back();
  for (const LockHold* hold : store.Look(last.name).HoldsOf(request.durable_owner(), last.mode)) {
    if (LeftClaims(store, hold->holder.token) == claims) return hold->holder.token;
  }
  return std::nullopt;
}

// A request that cannot take over would wait for ever behind what its own durable owner has left.
// If there is such a grant, this is the name at which the request has to change.
std::optional<std::string> DifferenceToLeft(const LockStore& store, const LockRequest& request) {
  if (request.durable_owner().empty()) return std::nullopt;
  const std::vector<Claim>& asked = request.take.claims;
  for (const Claim& claim : asked) {
    for (const Mode mode : kModes) {
      if (!ExcludesNamesake(mode, claim.mode)) continue;
      for (const LockHold* hold : store.Look(claim.name).HoldsOf(request.durable_owner(), mode)) {
        if (hold->state != HoldState::kLeft) continue;
        const std::vector<Claim> left = LeftClaims(store, hold->holder.token);
        if (left.empty()) continue;
        return FirstMissing(left, asked).value_or(FirstMissing(asked, left).value_or(claim.name));
      }
    }
  }
  return std::nullopt;
}

}  // namespace

// ---- a new request --------------------------------------------------------------------------

std::optional<Granted> Grants::GrantIfFree(paxos::SessionId session, Acquire& acquire) {
  if (!store_.HasRoomForOne(session, acquire.note.size())) return std::nullopt;
  const auto [lock, is_free] = store_.Make(std::move(acquire.name));
  if (!is_free) return std::nullopt;
  const HoldRef ref =
      store_.Add(lock, {store_.NewHolder({session, acquire.owner}, std::move(acquire.note))});
  store_.Record(ref, Change::kGranted, ref.hold->holder.note);
  return Granted{store_.last_token(), 1};
}

std::optional<TakeOutcome> Grants::Admit(LockRequest&& request) {
  // One free name, the usual case, needs one search in place of three.
  if (request.take.claims.size() == 1 && store_.SessionHasRoomFor(request) &&
      store_.TableHasRoomFor(request) && store_.MayOutliveSession(request)) {
    const auto lock = store_.FindOrMake(request.claim().name);
    if (lock->second.hold_count() == 0 && lock->second.queue().empty()) return Grant(lock, request);
  }
  if (const std::optional<Token> own = ReentryOf(request)) return Reenter(request, *own);
  if (const std::optional<Token> left = InheritanceOf(store_, request))
    return TakeOver(request, *left);
  if (std::optional<TakeOutcome> refusal = RefusalOfNew(request)) return refusal;
  return Step(std::move(request));
}

std::optional<TakeOutcome> Grants::Refusal(const LockRequest& request) const {
  if (const std::optional<Token> own = ReentryOf(request)) {
    return RefusalOfReentry(request, *own);
  }
  return InheritanceOf(store_, request) ? std::nullopt : RefusalOfNew(request);
}

std::optional<TakeOutcome> Grants::RefusalOfNew(const LockRequest& request) const {
  if (const auto name = DifferenceToLeft(store_, request))
    return store_.Deny(Denial::kHeldOtherwise, *name);
  bool adds_holds = true;
  for (const Claim& claim : request.take.claims) {
    const LockState& lock = store_.Look(claim.name);
    const WayOrDenial way = WayAt(lock, request, claim);
    if (way == WayOrDenial(Way::kPass)) continue;
    if (const auto* denial = std::get_if<Denial>(&way)) return store_.Deny(*denial, claim.name);
    if (request.take.queueing == Queueing::kTry) return store_.Deny(Denial::kBusy, claim.name);
    if (!store_.MayWait(request.session, lock)) return LockError::kTooManyWaiters;
    adds_holds = !request.ReplacesAHold();
    break;
  }
  const bool has_room =
      store_.SessionHasRoomFor(request) && (!adds_holds || store_.TableHasRoomFor(request));
  if (has_room && store_.MayOutliveSession(request)) return std::nullopt;
  return LockError::kTooManyLocks;
}

// ---- re-entries (S10) -----------------------------------------------------------------------

// The owner's newest grant that covers all the claims. The last name is the least likely to have
// many holds, since it is nobody's ancestor.
std::optional<Token> Grants::ReentryOf(const LockRequest& request) const {
  const std::vector<Claim>& claims = request.take.claims;
  const auto own =
      store_.Look(claims.back().name).FindOwn(request.owner(), [&](const LockHold& hold) {
        return std::all_of(claims.begin(), claims.end(), [&](const Claim& claim) {
          return CoverIn(store_.Look(claim.name), request, claim, hold.holder.token).has_value();
        });
      });
  return own ? std::optional((*own)->holder.token) : std::nullopt;
}

// In a weaker mode it adds a hold.
std::optional<TakeOutcome> Grants::RefusalOfReentry(const LockRequest& request, Token token) const {
  for (const Claim& claim : request.take.claims) {
    const auto hold = store_.Look(claim.name).FindGranted(token, claim.mode);
    if (hold && (*hold)->holder.count >= kReentryMax) return LockError::kTooManyReentries;
    if (!hold && !store_.HasRoomForOne(request.session, 0)) return LockError::kTooManyLocks;
  }
  return std::nullopt;
}

TakeOutcome Grants::Reenter(const LockRequest& request, Token token) {
  if (auto refusal = RefusalOfReentry(request, token)) return *std::move(refusal);
  Taken taken{{token, 0}};
  for (const Claim& claim : request.take.claims) {
    const auto lock = store_.Find(claim.name);
    HoldRef ref{lock, *CoverIn(lock->second, request, claim, token)};
    if (ref.hold->mode != claim.mode) ref = AddWeaker(ref, claim.mode);
    ++ref.Edit().holder.count;
    if (taken.count == 0) taken.count = ref.hold->holder.count;
    if (claim.mode == Mode::kPermits) taken.places[claim.name] = ref.hold->extras().places;
  }
  return taken;
}

// A hold of the same grant, with a count of 0. The stronger one sees to the min-hold.
HoldRef Grants::AddWeaker(HoldRef cover, Mode mode) {
  LockHold hold{cover.hold->holder, mode, cover.hold->state};
  hold.holder.count = 0;
  HoldExtras extras = cover.hold->extras();
  extras.terms.min_hold = {};
  hold.set_extras(std::move(extras));
  const HoldRef ref = store_.Add(cover.lock, std::move(hold));
  store_.Record(ref, Change::kGranted, ref.hold->holder.note);
  return ref;
}

// ---- from name to name ----------------------------------------------------------------------

std::optional<TakeOutcome> Grants::Step(LockRequest&& request) {
  const auto lock = store_.FindOrMake(request.claim().name);
  const WayOrDenial way = WayAt(lock->second, request, request.claim());
  if (const auto* denial = std::get_if<Denial>(&way)) {
    store_.Unreserve(request);
    return store_.Deny(*denial, lock->first);
  }
  if (std::get<Way>(way) == Way::kPass) return Pass(lock, std::move(request));
  const LockState::Queue& queue = lock->second.queue();
  const std::uint64_t behind =
      std::max(store_.now().index.value(), queue.empty() ? 1 : queue.rbegin()->first + 1);
  request.position = std::get<Way>(way) == Way::kUpgrade ? kUpgraderPosition : behind;
  return Wait(lock, std::move(request));
}

std::optional<TakeOutcome> Grants::Pass(LockAt lock, LockRequest&& request) {
  if (request.at + 1 == request.take.claims.size()) return Grant(lock, request);
  LockHold hold{{request.session, request.take.owner, Token{}, 1, store_.now().log_time},
                request.claim().mode,
                HoldState::kReserved};
  HoldExtras extras = ExtrasAt(lock->second, request);
  extras.seq = request.seq;
  hold.set_extras(std::move(extras));
  store_.Add(lock, std::move(hold));
  ++request.at;
  return Step(std::move(request));
}

std::optional<TakeOutcome> Grants::Wait(LockAt lock, LockRequest request) {
  const LockRequest& waiter = store_.Enqueue(lock, std::move(request));
  if (waiter.is_acquire) return std::nullopt;  // [S31]
  if (!MayBeWaitedFor(store_, waiter.owner())) return std::nullopt;
  std::size_t steps = 0;
  std::vector<CycleLink> cycle = FindCycle(store_, waiter, steps);
  served_ += steps / 1000 * kServesPerThousandSteps;
  if (cycle.empty()) return std::nullopt;
  store_.Withdraw(waiter.session, waiter.seq);  // [S21]
  Denied denied = store_.Deny(Denial::kDeadlock, cycle.front().name);
  denied.cycle = std::move(cycle);
  return denied;
}

// The request has passed its last name. All of them get one token, above all earlier ones (S04).
Taken Grants::Grant(LockAt last, const LockRequest& request) {
  Holder holder = store_.NewHolder(request.owner(), request.take.note);
  Taken taken{{holder.token, 1}};
  for (std::size_t claim = 0; claim < request.at; ++claim) {
    const HoldRef ref = store_.ReservationOf(request, claim);
    store_.Regrant(ref, holder, HoldState::kHeld, request.take.terms);
    NoteGranted(ref, taken);
  }
  LockHold hold{std::move(holder), request.claim().mode};
  hold.set_extras(ExtrasAt(last->second, request));
  NoteGranted(store_.Add(last, std::move(hold)), taken);
  return taken;
}

void Grants::NoteGranted(HoldRef ref, Taken& taken) {
  store_.Record(ref, Change::kGranted, ref.hold->holder.note);
  if (ref.hold->mode == Mode::kPermits) taken.places[ref.lock->first] = ref.hold->extras().places;
}

// ---- serving queues -------------------------------------------------------------------------

// [S31] An Acquire is never put off: its client counts on a lock with waiters having a holder.
// There is at most one for each lock that the command has freed.
void Grants::Serve() {
  ServeHeirs();
  std::set<std::string>& dirty = store_.dirty();
  if (std::exchange(serving_, store_.now().index) != store_.now().index) {
    served_ = 0;
    dirty.merge(std::exchange(put_off_, {}));
  }
  while (!dirty.empty()) {
    const auto lock = store_.Find(*dirty.begin());
    if (lock == store_.locks().end() || !lock->second.FirstWaiterFits()) {
      dirty.erase(dirty.begin());
    } else if (served_ < store_.options().serves_per_command_max ||
               lock->second.queue().begin()->second->is_acquire) {
      ++served_;
      ServeFirst(lock);
    } else {
      put_off_.insert(dirty.extract(dirty.begin()));
    }
  }
}

// Takes a waiter out of its queue, and answers it unless `go_on` leaves it waiting again.
template <class GoOn>
void Grants::Resume(paxos::SessionId session, std::uint64_t seq, GoOn go_on) {
  LockRequest request = store_.Dequeue(session, seq);
  const bool is_acquire = request.is_acquire;
  if (std::optional<TakeOutcome> outcome = go_on(std::move(request)))
    late_.push_back({session, seq, is_acquire, *std::move(outcome)});
}

void Grants::ServeFirst(LockAt lock) {
  const LockRequest& first = *lock->second.queue().begin()->second;
  const LockOwner owner = first.owner();
  const std::string name = lock->first;  // a refusal at a later name may end the lock
  Resume(first.session, first.seq,
         [&](LockRequest request) { return Pass(lock, std::move(request)); });
  ResumeOwnWaits(name, owner);
}

// An owner never stands in the queue of a lock on which it has a hold, except to upgrade. So its
// other waits come to the name anew, in order of seq, and n acquires need n releases.
void Grants::ResumeOwnWaits(const std::string& name, const LockOwner& owner) {
  std::vector<std::uint64_t> again;
  for (const auto& [seq, waiter] : store_.WaitsOfSession(owner.session)) {
    if (waiter.owner() == owner && waiter.claim().name == name) again.push_back(seq);
  }
  if (again.empty() || !store_.Look(name).AnyOwn(owner)) return;
  store_.dirty().insert(name);
  for (const std::uint64_t seq : again) {
    Resume(owner.session, seq, [&](LockRequest request) -> std::optional<TakeOutcome> {
      const std::optional<Token> own = request.at == 0 ? ReentryOf(request) : std::nullopt;
      if (own) return Reenter(request, *own);
      return Step(std::move(request));
    });
  }
}

// ---- taking over a durable hold (S18) -------------------------------------------------------

// It stays durable without a Confirm: a crash before that one must not free it. A full table only
// costs the note, since this is also how a durable hold is released.
Taken Grants::TakeOver(const LockRequest& request, Token left) {
  Holder holder = store_.NewHolder(request.owner(), request.take.note);
  if (!store_.HasBytesFor(request)) holder.note.clear();
  Taken taken{{holder.token, 1}, {}, true};
  for (const Claim& claim : request.take.claims) {
    const auto lock = store_.Find(claim.name);
    const HoldRef ref{lock, *lock->second.FindGranted(left, claim.mode)};
    store_.Record(ref, Change::kTakenOver);
    store_.Regrant(ref, holder, HoldState::kConfirmed, request.take.terms);
    NoteGranted(ref, taken);
  }
  for (const Claim& claim : request.take.claims) ResumeOwnWaits(claim.name, request.owner());
  return taken;
}

// A durable owner that came back before its old session had ended waits in a queue. It goes before
// the others there, who could only be served after it.
void Grants::ServeHeirs() {
  while (!store_.left_by().empty()) {
    const std::string name = store_.left_by().extract(store_.left_by().begin()).value();
    for (paxos::CommandIndex after;;) {
      const auto heir = store_.heirs().upper_bound({name, after});
      if (heir == store_.heirs().end() || heir->first.first != name) break;
      after = heir->first.second;
      ServeHeir(*heir->second);
    }
  }
}

void Grants::ServeHeir(const LockRequest& waiter) {
  const std::optional<Token> left = InheritanceOf(store_, waiter);
  const std::optional<std::string> difference =
      left ? std::nullopt : DifferenceToLeft(store_, waiter);
  if (!left && !difference) return;
  const LockRequest request = waiter;
  store_.Withdraw(request.session, request.seq);
  TakeOutcome outcome = left ? TakeOutcome(TakeOver(request, *left))
                             : TakeOutcome(store_.Deny(Denial::kHeldOtherwise, *difference));
  late_.push_back({request.session, request.seq, request.is_acquire, std::move(outcome)});
}

}  // namespace lockservice::detail
