// The queries about locks. They change nothing.
#include "lockservice/objects/bounded_list.h"
#include "lockservice/objects/locks/lock_set.h"

namespace lockservice {
namespace {

constexpr std::size_t kCycleSearchesMax = 8;  // for one DescribeLock

LockView ViewOf(const std::string& name, const LockState& lock) {
  return {name, lock.OldestHolder(), lock.queue().size()};
}

}  // namespace

const LockState& LockSet::Look(const std::string& name) const {
  static const LockState kFree;
  const auto lock = locks_.find(name);
  return lock == locks_.end() ? kFree : lock->second;
}

Denied LockSet::Deny(Denial why, const std::string& name) const {
  const LockState& lock = Look(name);
  Denied denied{{lock.OldestHolder(), lock.queue().size()}, why, name, lock.limit()};
  if (denied.holder && denied.holder->note.size() > kBusyNoteBytesMax)
    denied.holder->note.resize(kBusyNoteBytesMax);
  return denied;
}

// See TokenStanding.
TokenStanding LockSet::Answer(const Check& check) const {
  if (check.token == Token{} || check.token > last_token_) return TokenStanding::kUnknown;
  const LockState& lock = Look(check.name);
  if (!lock.IsHeld()) return TokenStanding::kNotHeld;
  if (check.token > lock.newest()) return TokenStanding::kUnknown;
  return lock.IsHeldWith(check.token) ? TokenStanding::kValid : TokenStanding::kStale;
}

LockView LockSet::Answer(const GetLock& get) const { return ViewOf(get.name, Look(get.name)); }

template <class Predicate>
LockViews LockSet::List(const ListLocks& list, Predicate is_listed) const {
  LockViews views;
  BoundedList<LockView> bounded(views.locks, list.limit);
  for (auto at = FirstListed(locks_, list); at != locks_.end() && !views.more; ++at) {
    const auto& [name, lock] = *at;
    if (!name.starts_with(list.prefix)) break;
    views.more = is_listed(lock) && !bounded.Add(ViewOf(name, lock));
  }
  return views;
}

// [S31] Clients count on a holder in each view of a list.
LockViews LockSet::Answer(const ListLocks& list) const {
  return List(list, [](const LockState& lock) { return lock.IsHeld(); });
}

// At most 8,192 views fit an answer, and their occupancies and origins fit what the frame has to
// spare. The page ends early where the origins would not.
LockModes LockSet::Answer(const ListModes& list) const {
  LockModes modes{List(list, [&](const LockState& lock) { return list.all || lock.IsHeld(); })};
  BoundedList<Origin> origins(modes.origins, 0, kAnswerBytesMax / 2);
  for (const LockView& view : modes.locks) {
    if (!origins.Add(view.holder ? origins_.Of(view.holder->session) : Origin{})) break;
    modes.occupancies.push_back(Look(view.name).occupancy());
  }
  modes.more = modes.more || modes.origins.size() < modes.locks.size();
  modes.locks.resize(modes.origins.size());
  return modes;
}

QueueView LockSet::Answer(const GetQueue& get) const {
  const LockState& lock = Look(get.name);
  QueueView view{.holder = lock.OldestHolder(), .waiting = lock.queue().size()};
  BoundedList<Waiter> bounded(view.waiters);
  for (const auto& [position, each] : lock.queue()) {
    if (!bounded.Add({each->session, each->seq, each->take.owner, each->since, each->take.note}))
      break;
  }
  return view;
}

SessionView LockSet::Answer(const GetSession& get) const {
  SessionView view{.origin = origins_.Of(get.session)};
  BoundedList<AwaitedLock> waits(view.waits, 0, kAnswerBytesMax / 2);
  for (const auto& [seq, request] : WaitsOfSession(get.session)) {
    view.more_waits = !waits.Add({request.claim().name, request.claim().mode, request.since});
    if (view.more_waits) break;
  }
  BoundedList<LockView> bounded(view.holds);
  for (const auto& [lock, hold] : HoldsByName(get.session)) {
    view.more =
        hold->IsGranted() && !bounded.Add({lock->first, hold->holder, lock->second.queue().size()});
    if (view.more) break;
  }
  return view;
}

std::vector<std::string> LockSet::NamesHeldBy(paxos::SessionId session) const {
  std::vector<std::string> names;
  for (const HoldRef ref : HoldsByName(session)) names.push_back(ref.lock->first);
  return names;
}

Totals LockSet::Answer(const GetTotals& /*get*/) const {
  return {0, locks_held_, waiters_, last_token_};
}

LockDetail LockSet::Answer(const DescribeLock& describe) const {
  const LockState& lock = Look(describe.name);
  LockDetail detail{
      .holding = lock.hold_count(), .waiting = lock.queue().size(), .limit = lock.limit()};
  BoundedList<HoldView> holds(detail.holds, 0, kAnswerBytesMax / 4);
  for (const LockHold* hold : lock.holds(kAnswerBytesMax / SizeBound(HoldView{}))) {
    const HoldExtras& extras = hold->extras();
    if (!holds.Add({hold->holder, hold->mode, hold->state, extras.places, extras.terms,
                    extras.until, origins_.Of(hold->holder.session)}))
      break;
  }
  std::size_t steps = 0;
  BoundedList<WaitView> waiters(detail.waiters, 0, kAnswerBytesMax / 4);
  for (const auto& [position, each] : lock.queue()) {
    if (detail.cycle.empty() && detail.waiters.size() < kCycleSearchesMax)
      detail.cycle = FindCycle(*each, steps);
    if (!waiters.Add({each->session, each->take.owner, each->claim().mode, each->claim().permits,
                      position == kUpgraderPosition, each->since, each->take.note,
                      origins_.Of(each->session)}))
      break;
  }
  return detail;
}

std::optional<paxos::LogTime> LockSet::OldestWait() const {
  std::optional<paxos::LogTime> oldest;
  for (const auto& [session, waits] : waits_) {
    for (const auto& [seq, request] : waits) {
      if (!oldest || request.since < *oldest) oldest = request.since;
    }
  }
  return oldest;
}

std::vector<LockView> LockSet::Held() const {
  std::vector<LockView> held;
  for (const auto& [name, lock] : locks_) {
    if (lock.IsHeld()) held.push_back(ViewOf(name, lock));
  }
  return held;
}

}  // namespace lockservice
