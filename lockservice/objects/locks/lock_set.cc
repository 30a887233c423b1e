#include "lockservice/objects/locks/lock_set.h"

#include <algorithm>
#include <utility>

#include "paxos/check.h"

namespace lockservice {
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

}  // namespace

// ---- holds ----------------------------------------------------------------------------------

LockSet::HoldRef LockSet::Add(LockAt lock, LockHold hold) {
  const HoldRef ref{lock, lock->second.Add(std::move(hold))};
  Index(ref);
  return ref;
}

void LockSet::Remove(HoldRef ref) {
  Unindex(ref);
  if (!ref.hold->HasSession()) origins_.ForgetIfUnused(ref.hold->holder.session);
  ref.lock->second.Erase(ref.hold);
  Loosen(ref.lock);
}

// Only a hold with terms has an `until`.
void LockSet::SetState(HoldRef ref, HoldState state, paxos::LogTime until) {
  Unindex(ref);
  ref.Edit().state = state;
  if (ref.hold->more) ref.Edit().more->until = until;
  Index(ref);
}

bool LockSet::StandsAlone(const std::string& name, LockState::HoldAt hold) const {
  const Holder& holder = hold->holder;
  if (hold->mode != Mode::kExclusive || Look(name).hold_count() > 1) return false;
  const std::vector<HoldRef>* const holds = holds_.Find(holder.session);
  PAXOS_CHECK("S07", holds != nullptr, holder.session);
  return !waits_.contains(holder.session) &&
         std::none_of(holds->begin(), holds->end(), [&](HoldRef other) {
           return other.hold != hold && other.hold->holder.token == holder.token;
         });
}

void LockSet::Rewrite(const std::string& name, LockState::HoldAt hold, OwnerId owner,
                      std::string note) {
  const HoldRef ref{locks_.find(name), hold};
  Unindex(ref);
  ref.Edit().holder.owner = owner;
  ref.Edit().holder.note = std::move(note);
  Index(ref);
}

void LockSet::Index(HoldRef ref) {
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

void LockSet::Unindex(HoldRef ref) {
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

std::optional<LockSet::Timer> LockSet::TimerOf(HoldRef ref) {
  const LockHold& hold = *ref.hold;
  const auto at = [&](paxos::LogTime due) {
    return Timer{due, ref.lock->first, hold.holder.token, hold.mode};
  };
  if (hold.extras().until != paxos::LogTime{}) return at(hold.extras().until);
  const bool can_break = hold.IsGranted() && hold.state != HoldState::kBroken;
  if (!can_break || hold.terms().max_hold.count() == 0) return std::nullopt;
  return at(hold.holder.since + hold.terms().max_hold);
}

void LockSet::Record(HoldRef ref, Change change, std::string_view data) {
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

// The order of holds_ must not show: it is another one after a restore.
std::vector<LockSet::HoldRef> LockSet::HoldsByName(paxos::SessionId session) const {
  const std::vector<HoldRef>* const holds = holds_.Find(session);
  if (holds == nullptr) return {};
  const auto key = [](HoldRef ref) {
    return std::tie(ref.lock->first, ref.hold->holder.token, ref.hold->mode);
  };
  std::vector<HoldRef> sorted = *holds;
  std::sort(sorted.begin(), sorted.end(), [&](HoldRef a, HoldRef b) { return key(a) < key(b); });
  return sorted;
}

// ---- waiters --------------------------------------------------------------------------------

const LockRequest& LockSet::Enqueue(LockAt lock, LockRequest request) {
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
LockRequest LockSet::Dequeue(paxos::SessionId session, std::uint64_t seq) {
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

void LockSet::Withdraw(paxos::SessionId session, std::uint64_t seq) {
  const LockRequest request = Dequeue(session, seq);
  Loosen(locks_.find(request.claim().name));
  Unreserve(request);
}

void LockSet::WithdrawAll(paxos::SessionId session) {
  while (waits_.contains(session)) Withdraw(session, waits_.at(session).begin()->first);
}

LockSet::HoldRef LockSet::ReservationOf(const LockRequest& request, std::size_t claim) {
  const Claim& reserved = request.take.claims[claim];
  const auto hold = Look(reserved.name).FindReserved(request.owner(), reserved.mode, request.seq);
  PAXOS_CHECK("S22", hold.has_value(), reserved.name, request.session, request.seq);
  return {locks_.find(reserved.name), *hold};
}

void LockSet::Unreserve(const LockRequest& request) {
  for (std::size_t claim = 0; claim < request.at; ++claim) Remove(ReservationOf(request, claim));
}

// A hold or a waiter has gone. A waiter counts too: readers may stand behind a writer that gave up.
void LockSet::Loosen(LockAt lock) {
  if (!lock->second.queue().empty()) {
    dirty_.insert(lock->first);
  } else if (lock->second.hold_count() == 0) {
    locks_.erase(lock);
  }
}

const LockSet::WaitsOf& LockSet::WaitsOfSession(paxos::SessionId session) const {
  static const WaitsOf kNone;
  const auto waits = waits_.find(session);
  return waits == waits_.end() ? kNone : waits->second;
}

// ---- bounds ---------------------------------------------------------------------------------

bool LockSet::MayWait(paxos::SessionId session, const LockState& lock) const {
  return waiters_ < options_.waiters_max && lock.queue().size() < options_.waiters_per_lock_max &&
         WaitsOfSession(session).size() < options_.waits_per_session_max;
}

bool LockSet::HasBytesFor(const LockRequest& request) const {
  return note_bytes_ + NoteBytesOf(request) <= options_.note_bytes_max;
}

bool LockSet::HasBytesFor(LockState::HoldAt hold, const std::string& note) const {
  return note_bytes_ - hold->holder.note.size() + note.size() <= options_.note_bytes_max;
}

bool LockSet::HasRoomForOne(paxos::SessionId session, std::size_t note_bytes) const {
  return hold_count_ + holds_promised_ < options_.locks_max &&
         HoldCountOf(session) < options_.locks_per_session_max &&
         note_bytes_ + note_bytes <= options_.note_bytes_max;
}

// No session's bound counts such holds for long, so one client could fill the table with them.
bool LockSet::MayOutliveSession(const LockRequest& request) const {
  return !OutlivesSession(request.take.terms) ||
         holds_lasting_ + request.take.claims.size() <= options_.locks_max - options_.locks_max / 4;
}

bool LockSet::SessionHasRoomFor(const LockRequest& request) const {
  return HoldCountOf(request.session) + request.take.claims.size() <=
             options_.locks_per_session_max &&
         HasBytesFor(request);
}

bool LockSet::TableHasRoomFor(const LockRequest& request) const {
  return hold_count_ + holds_promised_ + request.take.claims.size() <= options_.locks_max;
}

std::size_t LockSet::HoldCountOf(paxos::SessionId session) const {
  const std::vector<HoldRef>* const holds = holds_.Find(session);
  return holds == nullptr ? 0 : holds->size();
}

std::size_t LockSet::WeightOf(paxos::SessionId session) const {
  return HoldCountOf(session) + WaitsOfSession(session).size();
}

std::optional<paxos::LogTime> LockSet::next_due() const {
  if (!dirty_.empty() || !put_off_.empty()) return paxos::LogTime{};
  if (timers_.empty()) return std::nullopt;
  return std::get<paxos::LogTime>(timers_.begin()->first);
}

}  // namespace lockservice
