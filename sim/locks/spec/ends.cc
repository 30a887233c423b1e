// LockSpec: how holds end.
#include <algorithm>
#include <tuple>

#include "sim/locks/spec/locks.h"

namespace paxos::sim {

// S09
std::optional<lockservice::LockError> LockSpec::WhyNotHeld(SessionId session,
                                                           const lockservice::Give& give) const {
  const Owner owner{session, give.owner};
  for (const Claim& claim : AllClaimsOf(give.claims)) {
    const Hold* hold = Find(claim.name, give.token, claim.mode);
    if (hold != nullptr && hold->owner() == owner) continue;
    for (const Hold* own : OwnOn(claim.name, owner)) {
      if (own->IsGranted()) return LockError::kStaleToken;
    }
    return OldestOn(claim.name) ? LockError::kNotOwner : LockError::kNotHeld;
  }
  return std::nullopt;
}

LockSpec::Reply LockSpec::Do(SessionId session, const lockservice::Give& give) {
  if (const auto error = WhyNotHeld(session, give)) return *error;
  std::optional<lockservice::Released> first;
  for (const Claim& claim : AllClaimsOf(give.claims)) {
    const Hold* hold = Find(claim.name, give.token, claim.mode);
    if (!first) first = {hold->holder.count - 1};
    if (hold->holder.count > 1) {
      --Edit(hold).holder.count;
    } else {
      Finish(hold, give.keep_durable && hold->state == HoldState::kConfirmed ? Change::kLeft
                                                                             : Change::kReleased);
    }
  }
  return *first;
}

// S18
LockSpec::Reply LockSpec::Do(SessionId session, const lockservice::Confirm& confirm) {
  if (const auto error = WhyNotHeld(session, {confirm.claims, confirm.owner, confirm.token}))
    return *error;
  for (const Claim& claim : AllClaimsOf(confirm.claims)) {
    const Hold* hold = Find(claim.name, confirm.token, claim.mode);
    if (!hold->terms.durable_owner.empty()) Edit(hold).state = HoldState::kConfirmed;
  }
  return lockservice::Touched{};
}

void LockSpec::Finish(const Hold* hold, Change how, const std::string& why) {
  const Hold was = *hold;
  Record(was, how, how == Change::kLeft ? was.terms.durable_owner : why);
  LogTime until{};
  if (how == Change::kExpired) until = now_.log_time + was.terms.lock_delay;  // S12
  if ((how == Change::kExpired || how == Change::kReleased) && was.state != HoldState::kBroken)
    until = std::max<LogTime>(until, was.holder.since + was.terms.min_hold);  // S20
  if (how == Change::kLeft) {
    Edit(hold).state = HoldState::kLeft;
    left_by_.insert(was.terms.durable_owner);
  } else if (until > now_.log_time) {
    Edit(hold).state = HoldState::kLingering;
    Edit(hold).until = until;
  } else {
    holds_.remove_if([hold](const Hold& each) { return &each == hold; });
  }
  if (was.owner() && (how == Change::kLeft || Find(was.claim.name, was.holder.token) == nullptr))
    listener_.OnGrantOver(was.claim.name, was.holder);
}

// S07: none of them stands in a queue any more when the first lock is handed on.
void LockSpec::End(const std::vector<SessionId>& ended, Change how) {
  for (const SessionId session : ended) {
    traced_sessions_.erase(session);
    std::vector<Call> for_leases;
    for (const Wait& wait : waits_) {
      if (wait.asker.session == session) for_leases.push_back(wait.call);
    }
    for (const Call& wait : for_leases) WithdrawForLease(wait);
    waits_.remove_if([&](const Wait& wait) { return wait.call.session == session; });
    holds_.remove_if([&](const Hold& hold) { return hold.reserved_for.session == session; });
  }
  for (const SessionId session : ended) {
    EndKeysOf(session);
    for (const Hold* hold : HoldsOf(session)) {
      const bool stays = hold->state == HoldState::kConfirmed;
      if (stays && how == Change::kExpired && hold->terms.lock_delay.count() > 0)
        Edit(hold).until = now_.log_time + hold->terms.lock_delay;  // S12
      Finish(hold, stays ? Change::kLeft : how);
    }
    Serve();
  }
  Settle();
}

void LockSpec::EndKeysOf(SessionId session) {
  for (const Key& key : keys_.KeysOf(session)) keys_.End(key);
  waits_.remove_if([&](const Wait& wait) { return wait.is_claim && wait.call.session == session; });
}

// S19
std::vector<const LockSpec::Hold*> LockSpec::HitBy(const lockservice::Break& breaking) const {
  auto holds = HoldsOn(breaking.name);
  std::erase_if(holds, [&](const Hold* hold) {
    return hold->holder.token == Token{} ||
           (breaking.token != Token{} && breaking.token != hold->holder.token);
  });
  if (holds.empty() || !IsOfRecipe(holds.front()->mode)) return holds;
  const Hold* oldest =
      std::ranges::min(holds, {}, [](const Hold* hold) { return hold->holder.token; });
  std::erase_if(holds, [&](const Hold* hold) {
    return hold != oldest && !(KnowsContenders() && TurnOf(*hold) == Turn::kWorks);
  });
  return holds;
}

LockSpec::Reply LockSpec::Do(const lockservice::Break& breaking) {
  const std::vector<const Hold*> holds = HitBy(breaking);
  lockservice::Released released;
  std::map<std::tuple<Token, std::string, Mode>, const Hold*> grants;
  for (const Hold* hold : holds) {
    if (hold->owner() && !breaking.at_once) ++released.count;
    for (const Hold& each : holds_) {
      const bool is_tied = &each == hold || each.owner() || !each.terms.durable_owner.empty();
      if (is_tied && each.holder.token == hold->holder.token)
        grants[{each.holder.token, each.claim.name, each.mode}] = &each;
    }
  }
  for (const auto& [order, hold] : grants) BreakOne(hold, breaking);
  for (const auto& [id, lease] : leases_) claims_.EndKeysWithoutHolds(id);
  return holds.empty() ? Reply(LockError::kNotHeld) : released;
}

void LockSpec::BreakOne(const Hold* hold, const lockservice::Break& breaking) {
  Record(*hold, Change::kBroken, breaking.reason);
  if (!hold->owner()) return Finish(hold, hold->IsGranted() ? Change::kRemoved : Change::kCleared);
  revoked_.insert(hold->holder.session);
  Edit(hold).state = HoldState::kBroken;
  if (!breaking.at_once) return;
  seized_.insert(hold->holder.token);
  Finish(hold, Change::kRemoved);
}

std::optional<LogTime> LockSpec::DueOf(const Hold& hold) {
  if (hold.until != LogTime{}) return hold.until;
  if (hold.terms.max_hold.count() == 0 || !hold.IsGranted() || hold.state == HoldState::kBroken)
    return std::nullopt;
  return hold.holder.since + hold.terms.max_hold;
}

void LockSpec::Tick() {
  for (std::size_t fired = 0; fired < limits_.serves_per_command_max; ++fired) {
    std::map<std::tuple<LogTime, std::string, Token, Mode>, const Hold*> due;
    for (const Hold& hold : holds_) {
      const std::optional<LogTime> time = DueOf(hold);
      if (time && *time <= now_.log_time)
        due[{*time, hold.claim.name, hold.holder.token, hold.mode}] = &hold;
    }
    if (due.empty()) break;
    const Hold* hold = due.begin()->second;
    if (!hold->IsGranted()) {
      Finish(hold, Change::kCleared);
    } else if (std::exchange(Edit(hold).until, {}) != LogTime{}) {
      left_by_.insert(hold->terms.durable_owner);
    } else {
      BreakOne(hold, {.reason = "max-hold"});
    }
  }
  ExpireLeases();
  keys_.SweepContainers();
  EndBrokenLeases();
  Serve();
  Settle();
}

}  // namespace paxos::sim
