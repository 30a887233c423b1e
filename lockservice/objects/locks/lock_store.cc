#include "lockservice/objects/locks/lock_store.h"

#include <algorithm>

#include "lockservice/objects/rules.h"
#include "paxos/check.h"

namespace lockservice::detail {
namespace {

std::size_t NoteBytesOf(const LockHold& hold) {
  return hold.holder.note.size() + hold.terms().durable_owner.size() +
         sizeof(std::uint32_t) * hold.extras().places.size();
}

// What its holds will take, and all of its names but one.
std::size_t NoteBytesOf(const LockRequest& request) {
  std::size_t bytes = 0;
  for (const Claim& claim : request.take.claims) {
    bytes += request.take.note.size() + request.durable_owner().size() +
             sizeof(std::uint32_t) * claim.permits + claim.name.size();
  }
  return bytes - request.take.claims.front().name.size();
}

std::size_t HoldsPromisedTo(const LockRequest& waiter) {
  return waiter.ReplacesAHold() ? 0 : waiter.take.claims.size() - waiter.at;
}

bool OutlivesSession(const Terms& terms) {
  return !terms.durable_owner.empty() || terms.min_hold.count() > 0;
}

std::optional<LockStore::Timer> TimerOf(HoldRef ref) {
  const LockHold& hold = *ref.hold;
  const auto at = [&](paxos::LogTime due) {
    return LockStore::Timer{due, ref.lock->first, hold.holder.token, hold.mode};
  };
  if (hold.extras().until != paxos::LogTime{}) return at(hold.extras().until);
  const bool can_break = hold.IsGranted() && hold.state != HoldState::kBroken;
  if (!can_break || hold.terms().max_hold.count() == 0) return std::nullopt;
  return at(hold.holder.since + hold.terms().max_hold);
}

}  // namespace

const LockState& LockStore::Look(const std::string& name) const {
  static const LockState kFree;
  const auto lock = locks_.find(name);
  return lock == locks_.end() ? kFree : lock->second;
}

Denied LockStore::Deny(Denial why, const std::string& name) const {
  const LockState& lock = Look(name);
  Denied denied{lock.OldestHolder(), lock.queue().size() + contenders_.Of(name).size(), why, name,
                lock.limit()};
  if (denied.holder && denied.holder->note.size() > kBusyNoteBytesMax)
    denied.holder->note.resize(kBusyNoteBytesMax);
  return denied;
}

// ---- holds ----------------------------------------------------------------------------------

Holder LockStore::NewHolder(const LockOwner& owner, std::string note) {
  ++last_token_;
  PAXOS_CHECK("S04", last_token_ != kTokenLimit, last_token_);
  return {owner.session, owner.id, last_token_, 1, now_.log_time, std::move(note)};
}

HoldRef LockStore::Add(LockAt lock, LockHold hold) {
  const HoldRef ref{lock, lock->second.Add(std::move(hold))};
  Index(ref);
  return ref;
}

void LockStore::Remove(HoldRef ref) {
  if (IsOfRecipe(ref.hold->mode)) {
    contenders_.Remove(ref.lock->first, ref.hold->holder.token);
    contenders_.NoteChange(ref.lock->first);
  }
  Unindex(ref);
  if (!ref.hold->HasSession()) origins_.ForgetIfUnused(ref.hold->holder.session);
  ref.lock->second.Erase(ref.hold);
  Loosen(ref.lock);
}

// Only a hold with terms has an `until`.
void LockStore::SetState(HoldRef ref, HoldState state, paxos::LogTime until) {
  Unindex(ref);
  ref.Edit().state = state;
  if (ref.hold->more) ref.Edit().more->until = until;
  Index(ref);
}

// It keeps its mode and its places.
void LockStore::Regrant(HoldRef ref, const Holder& holder, HoldState state, const Terms& terms) {
  Unindex(ref);
  LockHold& hold = ref.Edit();
  if (!hold.HasSession()) origins_.ForgetIfUnused(hold.holder.session);
  hold.holder = holder;
  hold.state = state;
  hold.set_extras({terms, hold.extras().places, hold.extras().limit});
  Index(ref);
}

void LockStore::Rewrite(const std::string& name, LockState::HoldAt hold, OwnerId owner,
                        std::string note) {
  const HoldRef ref{locks_.find(name), hold};
  Unindex(ref);
  ref.Edit().holder.owner = owner;
  ref.Edit().holder.note = std::move(note);
  Index(ref);
}

void LockStore::RaiseLimit(const std::string& name, std::uint32_t limit) {
  const auto lock = locks_.find(name);
  const std::vector<LockState::HoldAt> holds = lock->second.holds();
  for (const LockState::HoldAt hold : holds) Unindex({lock, hold});
  for (const LockState::HoldAt hold : holds) {
    const HoldRef ref{lock, hold};
    ref.Edit().more->limit = limit;
    Index(ref);
  }
}

void LockStore::Move(const std::string& name, LockState::HoldAt hold, paxos::SessionId session) {
  const HoldRef ref{locks_.find(name), hold};
  Record(ref, Change::kTakenOver);
  Unindex(ref);
  ref.Edit().holder.session = session;
  Index(ref);
  Record(ref, Change::kGranted, hold->holder.note);
}

void LockStore::DrawToken(const std::string& name, LockState::HoldAt hold) {
  const HoldRef ref{locks_.find(name), hold};
  Holder holder = NewHolder(hold->owner(), hold->holder.note);
  holder.count = hold->holder.count;
  Record(ref, Change::kTakenOver);
  Regrant(ref, holder, hold->state, Terms(hold->terms()));
  Record(ref, Change::kGranted, hold->holder.note);
}

void LockStore::Index(HoldRef ref) {
  LockState& lock = ref.lock->second;
  lock.Index(ref.hold);
  if (ref.hold->IsGranted() && lock.granted() == 1) ++locks_held_;
  ++hold_count_;
  if (OutlivesSession(ref.hold->terms())) ++holds_lasting_;
  note_bytes_ += NoteBytesOf(*ref.hold);
  if (const std::optional<Timer> timer = TimerOf(ref)) timers_.emplace(*timer, ref);
  if (ref.hold->IsDurable() && ref.hold->state != HoldState::kReserved)
    durable_[{ref.hold->holder.token, ref.lock->first}] = ref;
  if (!ref.hold->HasSession()) return origins_.CountIn(ref.hold->holder.session);
  std::vector<HoldRef>& list = holds_[ref.hold->holder.session];
  ref.Edit().nth = static_cast<std::uint32_t>(list.size());
  if (list.size() == list.capacity()) list.reserve(list.size() + list.size() / 8 + 1);
  list.push_back(ref);
}

void LockStore::Unindex(HoldRef ref) {
  LockState& lock = ref.lock->second;
  if (ref.hold->IsGranted() && lock.granted() == 1) --locks_held_;
  lock.Unindex(ref.hold);
  --hold_count_;
  if (OutlivesSession(ref.hold->terms())) --holds_lasting_;
  note_bytes_ -= NoteBytesOf(*ref.hold);
  if (const std::optional<Timer> timer = TimerOf(ref)) timers_.erase(*timer);
  if (ref.hold->IsDurable()) durable_.erase({ref.hold->holder.token, ref.lock->first});
  if (!ref.hold->HasSession()) return origins_.CountOut(ref.hold->holder.session);
  std::vector<HoldRef>* const holds = holds_.Find(ref.hold->holder.session);
  PAXOS_CHECK("S07", holds != nullptr, ref.hold->holder.session);
  std::vector<HoldRef>& list = *holds;
  const std::uint32_t nth = ref.hold->nth;
  list.at(nth) = list.back();
  list[nth].Edit().nth = nth;
  list.pop_back();
  if (list.size() < list.capacity() / 4) list.shrink_to_fit();
}

void LockStore::Record(HoldRef ref, Change change, std::string_view data) {
  if (IsOfRecipe(ref.hold->mode) && RulesAt(now_.levels).contenders_wait) {  // [U1]
    const Token token = ref.hold->holder.token;
    if (change == Change::kGranted) contenders_.Add(ref.lock->first, token);
    if (change != Change::kBroken && contenders_.Of(ref.lock->first).contains(token)) return;
  }
  const Holder& holder = ref.hold->holder;
  if (!force_ || !EndsHold(change) ||
      !force_->IsAgainst(holder.session, origins_.Of(holder.session)))
    return Tell(ref, change, data);
  force_->ended.push_back({ref.lock->first, holder.session, holder.token});
  Tell(ref, change, force_->Reason());
}

void LockStore::BeginTurn(const std::string& name, Token token) {
  const auto hold =
      contenders_.Of(name).contains(token) ? Look(name).FindContender(token) : std::nullopt;
  if (!hold) return;
  contenders_.Remove(name, token);
  const HoldRef ref{Find(name), *hold};
  Unindex(ref);
  ref.Edit().holder.since = now_.log_time;
  Index(ref);
  Tell(ref, Change::kGranted, ref.hold->holder.note);
}

void LockStore::Tell(HoldRef ref, Change change, std::string_view data) {
  const Holder& holder = ref.hold->holder;
  event_.position.index = now_.index;
  event_.name = ref.lock->first;
  event_.change = change;
  event_.time = now_.log_time;
  event_.session = holder.session;
  event_.data = data.substr(0, kBusyNoteBytesMax);
  event_.token = holder.token;
  event_.mode = ref.hold->mode;
  event_.held = std::chrono::floor<std::chrono::milliseconds>(now_.log_time - holder.since);
  events_.Append(event_);
}

std::span<const HoldRef> LockStore::HoldsOf(paxos::SessionId session) const {
  const std::vector<HoldRef>* const holds = holds_.Find(session);
  if (holds == nullptr) return {};
  return *holds;
}

// The order of holds_ must not show: it is another one after a restore.
std::vector<HoldRef> LockStore::HoldsByName(paxos::SessionId session) const {
  const std::vector<HoldRef>* const holds = holds_.Find(session);
  if (holds == nullptr) return {};
  const auto key = [](HoldRef ref) {
    return std::tie(ref.lock->first, ref.hold->holder.token, ref.hold->mode);
  };
  std::vector<HoldRef> sorted = *holds;
  std::sort(sorted.begin(), sorted.end(), [&](HoldRef a, HoldRef b) { return key(a) < key(b); });
  return sorted;
}

// Its holds, in the order of their names.
std::vector<HoldRef> LockStore::DurableGrant(Token token) const {
  std::vector<HoldRef> holds;
  auto at = durable_.lower_bound({token, {}});
  for (; at != durable_.end() && at->first.first == token; ++at) holds.push_back(at->second);
  return holds;
}

// ---- waiters --------------------------------------------------------------------------------

const LockRequest& LockStore::Enqueue(LockAt lock, LockRequest request) {
  WaitsOf& waits = waits_[request.session];
  const std::uint64_t seq = request.seq;
  const auto [at, is_new] = waits.emplace(seq, std::move(request));
  const LockRequest& waiter = at->second;
  PAXOS_CHECK("X1", is_new, waiter.session, seq);
  lock->second.Enqueue(waiter);
  ++waiters_;
  holds_promised_ += HoldsPromisedTo(waiter);
  note_bytes_ += NoteBytesOf(waiter);
  if (!waiter.durable_owner().empty()) heirs_[{waiter.durable_owner(), waiter.index}] = &waiter;
  return waiter;
}

// Its reservations stay.
LockRequest LockStore::Dequeue(paxos::SessionId session, std::uint64_t seq) {
  const auto waits = waits_.find(session);
  PAXOS_CHECK("S06", waits != waits_.end() && waits->second.contains(seq), session, seq);
  LockRequest request = std::move(waits->second.extract(seq).mapped());
  if (waits->second.empty()) waits_.erase(waits);
  locks_.at(request.claim().name).Dequeue(request);
  --waiters_;
  holds_promised_ -= HoldsPromisedTo(request);
  note_bytes_ -= NoteBytesOf(request);
  if (!request.durable_owner().empty()) heirs_.erase({request.durable_owner(), request.index});
  return request;
}

void LockStore::Withdraw(paxos::SessionId session, std::uint64_t seq) {
  const LockRequest request = Dequeue(session, seq);
  Loosen(locks_.find(request.claim().name));
  Unreserve(request);
}

void LockStore::WithdrawAll(paxos::SessionId session) {
  while (waits_.contains(session)) Withdraw(session, waits_.at(session).begin()->first);
}

HoldRef LockStore::ReservationOf(const LockRequest& request, std::size_t claim) {
  const Claim& reserved = request.take.claims[claim];
  const auto hold = Look(reserved.name).FindReserved(request.owner(), reserved.mode, request.seq);
  PAXOS_CHECK("S22", hold.has_value(), reserved.name, request.session, request.seq);
  return {locks_.find(reserved.name), *hold};
}

void LockStore::Unreserve(const LockRequest& request) {
  for (std::size_t claim = 0; claim < request.at; ++claim) Remove(ReservationOf(request, claim));
}

// A hold or a waiter has gone. A waiter counts too: readers may stand behind a writer that gave up.
void LockStore::Loosen(LockAt lock) {
  if (!lock->second.queue().empty()) {
    dirty_.insert(lock->first);
  } else if (lock->second.hold_count() == 0) {
    if (placeholders_.locks.contains(lock->first)) placeholders_.idle.insert(lock->first);
    locks_.erase(lock);
  }
}

const LockStore::WaitsOf& LockStore::WaitsOfSession(paxos::SessionId session) const {
  static const WaitsOf kNone;
  const auto waits = waits_.find(session);
  return waits == waits_.end() ? kNone : waits->second;
}

// ---- sessions -------------------------------------------------------------------------------

void LockStore::Revoke(paxos::SessionId session) {
  if (revoked_.insert(session).second) newly_revoked_.push_back(session);
}

void LockStore::ForgetSession(paxos::SessionId session) {
  revoked_.erase(session);
  holds_.Erase(session);
  origins_.OnSessionEnd(session);
}

// ---- bounds ---------------------------------------------------------------------------------

bool LockStore::MayWait(paxos::SessionId session, const LockState& lock) const {
  return waiters_ < options_.waiters_max && lock.queue().size() < options_.waiters_per_lock_max &&
         WaitsOfSession(session).size() < options_.waits_per_session_max;
}

// Without the reserve, a few thousand long notes would stop all new locks.
std::size_t LockStore::NoteBytesMaxFor(std::size_t bytes) const {
  const std::size_t limit = options_.note_bytes_max;
  const bool has_reserve = RulesAt(now_.levels).has_reserves && bytes < limit >> 16;  // [U1]
  return limit + (has_reserve ? limit / 4 : 0);
}

bool LockStore::HasBytesFor(const LockRequest& request) const {
  const std::size_t bytes = NoteBytesOf(request);
  return note_bytes_ + bytes <= NoteBytesMaxFor(bytes);
}

bool LockStore::HasBytesFor(LockState::HoldAt hold, const std::string& note) const {
  return note_bytes_ - hold->holder.note.size() + note.size() <= NoteBytesMaxFor(note.size());
}

bool LockStore::HasRoomForOne(paxos::SessionId session, std::size_t note_bytes) const {
  return hold_count_ + holds_promised_ < options_.locks_max &&
         HoldsOf(session).size() < options_.locks_per_session_max &&
         note_bytes_ + note_bytes <= NoteBytesMaxFor(note_bytes);
}

// No session's bound counts such holds for long, so one client could fill the table with them.
bool LockStore::MayOutliveSession(const LockRequest& request) const {
  return !OutlivesSession(request.take.terms) ||
         holds_lasting_ + request.take.claims.size() <= options_.locks_max - options_.locks_max / 4;
}

bool LockStore::SessionHasRoomFor(const LockRequest& request) const {
  return HoldsOf(request.session).size() + request.take.claims.size() <=
             options_.locks_per_session_max &&
         HasBytesFor(request);
}

bool LockStore::TableHasRoomFor(const LockRequest& request) const {
  return hold_count_ + holds_promised_ + request.take.claims.size() <= options_.locks_max;
}

}  // namespace lockservice::detail
