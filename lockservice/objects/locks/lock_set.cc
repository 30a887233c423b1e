#include "lockservice/objects/locks/lock_set.h"

#include <algorithm>

#include "lockservice/objects/bounded_list.h"
#include "lockservice/objects/locks/deadlock.h"
#include "paxos/check.h"

namespace lockservice {
namespace {

using detail::HoldRef;
using detail::LockStore;

constexpr std::size_t kCycleSearchesMax = 8;  // for one DescribeLock

std::size_t CountWaiters(const LockStore& store, const std::string& name, const LockState& lock) {
  return lock.queue().size() + store.contenders().Of(name).size();
}

std::vector<const LockHold*> WaitingHolds(const LockStore& store, const std::string& name) {
  std::vector<const LockHold*> holds;
  const LockState& lock = store.Look(name);
  for (const Token token : store.contenders().Of(name)) {
    if (const auto hold = lock.FindGranted(token)) holds.push_back(*hold);
  }
  return holds;
}

LockView ViewOf(const LockStore& store, const std::string& name, const LockState& lock) {
  return {name, lock.OldestHolder(), CountWaiters(store, name, lock)};
}

template <class Predicate>
LockViews ViewsOf(const LockStore& store, const ListLocks& list, Predicate is_listed) {
  LockViews views;
  BoundedList<LockView> bounded(views.locks, list.limit);
  for (auto at = FirstListed(store.locks(), list); at != store.locks().end() && !views.more; ++at) {
    const auto& [name, lock] = *at;
    if (!name.starts_with(list.prefix)) break;
    views.more = is_listed(lock) && !bounded.Add(ViewOf(store, name, lock));
  }
  return views;
}

}  // namespace

std::optional<OperationReply> LockSet::Acquire(LockRequest request) {
  const auto reply_to = request.is_acquire ? detail::ReplyToAcquire : detail::ReplyToTake;
  std::optional<detail::TakeOutcome> outcome = grants_.Admit(std::move(request));
  if (!outcome) return std::nullopt;
  return reply_to(*std::move(outcome));
}

std::optional<OperationReply> LockSet::Refusal(const LockRequest& request) const {
  std::optional<detail::TakeOutcome> refusal = grants_.Refusal(request);
  if (!refusal) return std::nullopt;
  return detail::ReplyToTake(*std::move(refusal));
}

std::vector<paxos::LateReply> LockSet::TakeLate() {
  std::vector<paxos::LateReply> replies;
  for (detail::LateOutcome& late : TakeOutcomes())
    replies.push_back(detail::LateReplyOf(std::move(late)));
  return replies;
}

void LockSet::Free(const std::string& name, LockState::HoldAt hold) {
  detail::GiveBack(*store_, {store_->Find(name), hold}, detail::Giving::kAllEntries);
}

void LockSet::FreeGrant(paxos::SessionId session, Token token) {
  for (const HoldRef ref : store_->HoldsByName(session)) {
    if (ref.hold->holder.token == token)
      detail::GiveBack(*store_, ref, detail::Giving::kAllEntries);
  }
}

void LockSet::FreeAllOf(paxos::SessionId session) {
  for (const HoldRef ref : store_->HoldsByName(session)) {
    if (ref.hold->IsGranted() && ref.hold->state != HoldState::kConfirmed)
      detail::GiveBack(*store_, ref, detail::Giving::kAllEntries);
  }
}

// See TokenStanding.
TokenStanding LockSet::Answer(const Check& check) const {
  if (check.token == Token{} || check.token > store_->last_token()) return TokenStanding::kUnknown;
  const LockState& lock = store_->Look(check.name);
  if (!lock.IsHeld()) return TokenStanding::kNotHeld;
  if (check.token > lock.newest()) return TokenStanding::kUnknown;
  return IsValid(check.name, check.token) ? TokenStanding::kValid : TokenStanding::kStale;
}

LockView LockSet::Answer(const GetLock& get) const {
  return ViewOf(*store_, get.name, store_->Look(get.name));
}

// [S31] Clients count on a holder in each view of a list.
LockViews LockSet::Answer(const ListLocks& list) const {
  return ViewsOf(*store_, list, [](const LockState& lock) { return lock.IsHeld(); });
}

// At most 8,192 views fit an answer, and their occupancies and origins fit what the frame has to
// spare. The page ends early where the origins would not.
LockModes LockSet::Answer(const ListModes& list) const {
  LockModes modes{ViewsOf(*store_, ListLocks{list.prefix, list.after, list.limit},
                          [&](const LockState& lock) { return list.all || lock.IsHeld(); })};
  BoundedList<Origin> origins(modes.origins, 0, kAnswerBytesMax / 2);
  for (const LockView& view : modes.locks) {
    if (!origins.Add(view.holder ? store_->origins().Of(view.holder->session) : Origin{})) break;
    modes.occupancies.push_back(store_->Look(view.name).occupancy());
    modes.occupancies.back().holds -= store_->contenders().Of(view.name).size();
  }
  modes.more = modes.more || modes.origins.size() < modes.locks.size();
  modes.locks.resize(modes.origins.size());
  return modes;
}

QueueView LockSet::Answer(const GetQueue& get) const {
  const LockState& lock = store_->Look(get.name);
  QueueView view{.holder = lock.OldestHolder(), .waiting = CountWaiters(*store_, get.name, lock)};
  BoundedList<Waiter> bounded(view.waiters);
  for (const LockHold* hold : WaitingHolds(*store_, get.name)) {
    const Holder& each = hold->holder;
    if (!bounded.Add({each.session, each.owner.value(), each.owner, each.since, each.note}))
      return view;
  }
  for (const auto& [position, each] : lock.queue()) {
    if (!bounded.Add({each->session, each->seq, each->take.owner, each->since, each->take.note}))
      break;
  }
  return view;
}

SessionView LockSet::Answer(const GetSession& get) const {
  SessionView view{.origin = store_->origins().Of(get.session)};
  BoundedList<AwaitedLock> waits(view.waits, 0, kAnswerBytesMax / 2);
  for (const auto& [seq, request] : store_->WaitsOfSession(get.session)) {
    view.more_waits = !waits.Add({request.claim().name, request.claim().mode, request.since});
    if (view.more_waits) break;
  }
  BoundedList<LockView> bounded(view.holds);
  for (const auto& [lock, hold] : store_->HoldsByName(get.session)) {
    if (store_->contenders().Of(lock->first).contains(hold->holder.token)) {
      view.more_waits =
          view.more_waits || !waits.Add({lock->first, hold->mode, hold->holder.since});
      continue;
    }
    view.more =
        hold->IsGranted() &&
        !bounded.Add({lock->first, hold->holder, CountWaiters(*store_, lock->first, lock->second)});
    if (view.more) break;
  }
  return view;
}

std::vector<std::string> LockSet::NamesHeldBy(paxos::SessionId session) const {
  std::vector<std::string> names;
  for (const HoldRef ref : store_->HoldsByName(session)) names.push_back(ref.lock->first);
  return names;
}

Totals LockSet::Answer(const GetTotals& /*get*/) const {
  return {0, store_->locks_held(), store_->waiters() + store_->contenders().size(),
          store_->last_token()};
}

LockDetail LockSet::Answer(const DescribeLock& describe) const {
  const LockState& lock = store_->Look(describe.name);
  const std::set<Token>& contenders = store_->contenders().Of(describe.name);
  LockDetail detail{.holding = lock.hold_count() - contenders.size(),
                    .waiting = CountWaiters(*store_, describe.name, lock),
                    .limit = lock.limit()};
  BoundedList<HoldView> holds(detail.holds, 0, kAnswerBytesMax / 4);
  for (const LockHold* hold : lock.holds(kAnswerBytesMax / SizeBound(HoldView{}))) {
    if (contenders.contains(hold->holder.token)) continue;
    const HoldExtras& extras = hold->extras();
    if (!holds.Add({hold->holder, hold->mode, hold->state, extras.places, extras.terms,
                    extras.until, store_->origins().Of(hold->holder.session)}))
      break;
  }
  std::size_t steps = 0;
  BoundedList<WaitView> waiters(detail.waiters, 0, kAnswerBytesMax / 4);
  for (const LockHold* hold : WaitingHolds(*store_, describe.name)) {
    const Holder& each = hold->holder;
    if (!waiters.Add({each.session, each.owner, hold->mode, 0, false, each.since, each.note,
                      store_->origins().Of(each.session)}))
      return detail;
  }
  for (const auto& [position, each] : lock.queue()) {
    if (detail.cycle.empty() && detail.waiters.size() < contenders.size() + kCycleSearchesMax)
      detail.cycle = FindCycle(*store_, *each, steps);
    if (!waiters.Add({each->session, each->take.owner, each->claim().mode, each->claim().permits,
                      position == kUpgraderPosition, each->since, each->take.note,
                      store_->origins().Of(each->session)}))
      break;
  }
  return detail;
}

std::optional<paxos::LogTime> LockSet::OldestWait() const {
  std::optional<paxos::LogTime> oldest;
  for (const auto& [session, waits] : store_->waits()) {
    for (const auto& [seq, request] : waits) {
      if (!oldest || request.since < *oldest) oldest = request.since;
    }
  }
  for (const auto& [name, tokens] : store_->contenders().by_lock()) {
    const auto first = Look(name).FindGranted(*tokens.begin());
    if (first && (!oldest || (*first)->holder.since < *oldest)) oldest = (*first)->holder.since;
  }
  return oldest;
}

std::vector<LockView> LockSet::Held() const {
  std::vector<LockView> held;
  for (const auto& [name, lock] : store_->locks()) {
    if (lock.IsHeld()) held.push_back(ViewOf(*store_, name, lock));
  }
  return held;
}

std::size_t LockSet::WeightOf(paxos::SessionId session) const {
  return store_->HoldsOf(session).size() + store_->WaitsOfSession(session).size();
}

bool LockSet::StandsAlone(const std::string& name, LockState::HoldAt hold) const {
  const Holder& holder = hold->holder;
  if (hold->mode != Mode::kExclusive || store_->Look(name).hold_count() > 1) return false;
  const std::span<const HoldRef> holds = store_->HoldsOf(holder.session);
  PAXOS_CHECK("S07", !holds.empty(), holder.session);
  return !store_->waits().contains(holder.session) &&
         std::none_of(holds.begin(), holds.end(), [&](HoldRef other) {
           return other.hold != hold && other.hold->holder.token == holder.token;
         });
}

std::optional<paxos::LogTime> LockSet::next_due() const {
  if (!store_->dirty().empty() || grants_.has_put_off()) return paxos::LogTime{};
  if (store_->timers().empty()) return std::nullopt;
  return std::get<paxos::LogTime>(store_->timers().begin()->first);
}

void LockSet::SaveContenders(paxos::BinaryWriter& writer) const {
  writer.Write(store_->contenders().size());
  for (const auto& [name, tokens] : store_->contenders().by_lock()) {
    for (const Token token : tokens) {
      writer.Write(name);
      writer.Write(token);
    }
  }
}

const char* LockSet::LoadContenders(paxos::BinaryReader& reader) {
  std::uint64_t count = 0;
  for (reader.Read(count); count > 0 && reader.ok(); --count) {
    std::string name;
    Token token;
    reader.Read(name);
    reader.Read(token);
    const auto hold = Look(name).FindGranted(token);
    if (!hold || !IsOfRecipe((*hold)->mode)) return "a waiting contender without its hold";
    contenders().Add(name, token);
  }
  contenders().TakeChanged();
  return nullptr;
}

}  // namespace lockservice
