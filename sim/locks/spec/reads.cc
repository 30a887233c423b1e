#include "sim/locks/spec/reads.h"

#include <algorithm>
#include <set>
#include <string>

namespace paxos::sim {

using lockservice::LockView;
using lockservice::Token;
using lockservice::TokenStanding;

TokenStanding StandingOf(Token token, Token newest,
                         const std::optional<lockservice::Holder>& holder) {
  if (token == Token{} || token > newest) return TokenStanding::kUnknown;
  if (!holder) return TokenStanding::kNotHeld;
  if (token == holder->token) return TokenStanding::kValid;
  return token < holder->token ? TokenStanding::kStale : TokenStanding::kUnknown;
}

std::vector<lockservice::Event> EventsFor(const LockSpec& locks,
                                          const lockservice::ReadEvents& read,
                                          lockservice::EventPosition through) {
  std::vector<lockservice::Event> events;
  const auto& all = locks.events().all();
  auto at = std::partition_point(all.begin(), all.end(),
                                 [&](const auto& event) { return event.position <= read.after; });
  for (; at != all.end() && at->position <= through; ++at) {
    if (at->name == read.name || (read.is_prefix && at->name.starts_with(read.name)))
      events.push_back(*at);
  }
  return events;
}

namespace {

struct Answers {
  const SessionSpec& spec;
  const LockSpec& locks = spec.locks();

  [[nodiscard]] LockView View(const std::string& name) const {
    return {name, locks.OldestOn(name), locks.CountWaiters(name)};
  }
  [[nodiscard]] std::set<std::string> HeldNames() const {
    std::set<std::string> names;
    for (const LockSpec::Hold& hold : locks.holds()) {
      if (hold.IsGranted()) names.insert(hold.claim.name);
    }
    return names;
  }

  // No simulated client asks this.
  lockservice::QueryReply operator()(const lockservice::detail::OpaqueQuery& /*query*/) const {
    return lockservice::ValueView{};
  }
  lockservice::QueryReply operator()(const lockservice::Check& check) const {
    if (locks.IsValid(check.name, check.token)) return TokenStanding::kValid;
    if (check.token == Token{} || !locks.OldestOn(check.name))
      return StandingOf(check.token, locks.last_token(), std::nullopt);
    return check.token <= locks.NewestOn(check.name) ? TokenStanding::kStale
                                                     : TokenStanding::kUnknown;
  }
  lockservice::QueryReply operator()(const lockservice::GetLock& get) const {
    return View(get.name);
  }
  [[nodiscard]] lockservice::LockViews List(const lockservice::ListLocks& list,
                                            const std::set<std::string>& names) const {
    lockservice::LockViews views;
    for (const std::string& name : names) {
      if (!name.starts_with(list.prefix) || name <= list.after) continue;
      views.more = list.limit != 0 && views.locks.size() == list.limit;
      if (views.more) break;
      views.locks.push_back(View(name));
    }
    return views;
  }
  lockservice::QueryReply operator()(const lockservice::ListLocks& list) const {
    return List(list, HeldNames());
  }
  lockservice::QueryReply operator()(const lockservice::ListModes& list) const {
    using lockservice::Mode;
    std::set<std::string> all;
    for (const LockSpec::Hold& hold : locks.holds()) all.insert(hold.claim.name);
    for (const LockSpec::Wait& wait : locks.waits()) all.insert(wait.claim().name);
    lockservice::LockModes modes{
        List({list.prefix, list.after, list.limit}, list.all ? all : HeldNames())};
    for (const LockView& view : modes.locks) {
      std::vector<lockservice::Claim> granted{{view.name, Mode::kIntentShared}};
      std::set<std::uint32_t> places;
      const auto holds = locks.HoldsOn(view.name);
      auto state = holds.empty() ? lockservice::HoldState::kReserved : holds.front()->state;
      std::map<std::pair<Token, Mode>, lockservice::HoldState> by_age;
      for (const LockSpec::Hold* hold : holds) {
        if (hold->IsGranted()) by_age[{hold->holder.token, hold->mode}] = hold->state;
        if (hold->IsGranted() && !hold->waits) granted.push_back(hold->claim);
        places.insert(hold->places.begin(), hold->places.end());
      }
      if (!by_age.empty()) state = by_age.begin()->second;
      const Mode last = std::ranges::max(granted, {}, &lockservice::Claim::mode).mode;
      modes.occupancies.push_back(
          {last >= Mode::kPermits ? last : AllClaimsOf(granted).front().mode, granted.size() - 1,
           static_cast<std::uint32_t>(places.size()), locks.LimitOf(view.name), state});
      modes.origins.push_back(locks.OriginOf(view.holder ? view.holder->session : SessionId{}));
    }
    return modes;
  }
  lockservice::QueryReply operator()(const lockservice::GetQueue& get) const {
    lockservice::QueueView view{locks.OldestOn(get.name)};
    for (const LockSpec::Hold* hold : locks.ContendersOf(get.name)) {
      const lockservice::Holder& each = hold->holder;
      view.waiters.push_back({each.session, each.owner.value(), each.owner, each.since, each.note});
    }
    for (const LockSpec::Wait* wait : locks.QueueOf(get.name))
      view.waiters.push_back({wait->call.session, wait->call.seq, wait->take.owner,
                              wait->came.log_time, wait->take.note});
    view.waiting = view.waiters.size();
    return view;
  }
  lockservice::QueryReply operator()(const lockservice::GetSession& get) const {
    lockservice::SessionView view;
    view.alive = spec.IsAlive(get.session) || locks.leases().contains(get.session);
    for (const LockSpec::Hold* hold : locks.HoldsOf(get.session)) {
      if (hold->IsGranted() && !hold->waits)
        view.holds.emplace_back(View(hold->claim.name)).holder = hold->holder;
    }
    view.origin = locks.OriginOf(get.session);
    std::map<std::uint64_t, lockservice::AwaitedLock> by_seq;
    for (const LockSpec::Wait& wait : locks.waits()) {
      if (wait.call.session == get.session)
        by_seq[wait.call.seq] = {wait.claim().name, wait.claim().mode, wait.came.log_time};
    }
    for (const auto& [seq, wait] : by_seq) view.waits.push_back(wait);
    for (const LockSpec::Hold* hold : locks.HoldsOf(get.session)) {
      if (hold->waits) view.waits.push_back({hold->claim.name, hold->mode, hold->holder.since});
    }
    return view;
  }
  lockservice::QueryReply operator()(const lockservice::GetTotals& /*get*/) const {
    std::size_t waiting = locks.waits().size();
    for (const LockSpec::Hold& hold : locks.holds()) waiting += hold.waits ? 1U : 0U;
    return lockservice::Totals{spec.size(), HeldNames().size(), waiting, locks.last_token()};
  }
  lockservice::QueryReply operator()(const lockservice::DescribeLock& describe) const {
    lockservice::LockDetail detail{.limit = locks.LimitOf(describe.name)};
    for (const LockSpec::Hold* hold : locks.HoldsOn(describe.name)) {
      const lockservice::Holder& each = hold->holder;
      if (hold->waits)
        detail.waiters.push_back({each.session, each.owner, hold->mode, 0, false, each.since,
                                  each.note, locks.OriginOf(each.session)});
      else
        detail.holds.emplace_back(*hold).origin = locks.OriginOf(hold->holder.session);
    }
    for (const LockSpec::Wait* wait : locks.QueueOf(describe.name)) {
      detail.waiters.push_back({wait->call.session, wait->take.owner, wait->claim().mode,
                                wait->claim().permits, wait->upgrades, wait->came.log_time,
                                wait->take.note, locks.OriginOf(wait->call.session)});
      if (++detail.waiting <= 8 && detail.cycle.empty()) detail.cycle = locks.CycleThrough(*wait);
    }
    detail.holding = detail.holds.size();
    detail.waiting = detail.waiters.size();
    return detail;
  }
  lockservice::QueryReply operator()(const lockservice::DescribeLease& describe) const {
    lockservice::LeaseView view{
        .holder = locks.OldestOn(describe.name),
        .is_free = locks.HoldsOn(describe.name).empty() && locks.QueueOf(describe.name).empty(),
        .last_token = locks.last_token()};
    for (const auto& [id, lease] : locks.leases()) {
      const bool holds = view.holder && view.holder->session == id;
      if (describe.name.empty() ? id == describe.lease : holds) view.lease = lease;
    }
    view.saved = locks.keys().NoteOf(describe.name);
    view.is_broken = view.lease && locks.IsRevoked(view.lease->id);
    locks.AddPast(describe.name, view);
    return view;
  }
  lockservice::QueryReply operator()(const lockservice::GetValue& get) const {
    const KeySpec::Values values = locks.keys().values();
    return values.contains(get.name) ? values.at(get.name) : lockservice::ValueView{get.name};
  }
  lockservice::QueryReply operator()(const lockservice::ListValues& list) const {
    lockservice::ValueViews views;
    for (const auto& [name, value] : locks.keys().values()) {
      if (name.starts_with(list.prefix) && name > list.after) views.values.push_back(value);
    }
    views.more = list.limit != 0 && views.values.size() > list.limit;
    if (views.more) views.values.resize(list.limit);
    return views;
  }
  // A page that is full ends with the event before the first one that has no room.
  lockservice::QueryReply operator()(lockservice::ReadEvents read) const {
    lockservice::EventPage page{
        .through = read.after,
        .compacted = locks.PositionMeantBy(read.after) < locks.events().forgotten()};
    if (!locks.events().start()) return page;
    read.after = std::max(read.after, locks.events().forgotten());
    page.through = std::max(read.after, lockservice::EndOf(locks.index()));
    page.events = EventsFor(locks, read, page.through);
    page.more = read.limit != 0 && page.events.size() > read.limit;
    if (!page.more) return page;
    page.through =
        std::prev(std::ranges::find(locks.events().all(), page.events[read.limit]))->position;
    page.events.resize(read.limit);
    return page;
  }
};

}  // namespace

lockservice::QueryReply AnswerBy(const SessionSpec& spec, const lockservice::Query& query) {
  return std::visit(Answers{spec}, query);
}

}  // namespace paxos::sim
