#include "lockservice/objects/locks/release.h"

#include <algorithm>
#include <span>
#include <variant>

namespace lockservice::detail {
namespace {

std::variant<LockError, HoldRef> FindHold(LockStore& store, const LockOwner& owner,
                                          const std::string& name, Mode mode, Token token) {
  const auto lock = store.Find(name);
  if (lock == store.locks().end() || !lock->second.IsHeld()) return LockError::kNotHeld;
  if (!lock->second.FindOwn(owner, [](const LockHold& own) { return own.IsGranted(); }))
    return LockError::kNotOwner;
  const auto hold = lock->second.FindGranted(token, mode);
  if (!hold || !(*hold)->IsOwnedBy(owner)) return LockError::kStaleToken;
  return HoldRef{lock, *hold};
}

std::variant<LockError, std::vector<HoldRef>> FindHolds(LockStore& store, const LockOwner& owner,
                                                        const std::vector<Claim>& claims,
                                                        Token token) {
  std::vector<HoldRef> holds;
  for (const Claim& claim : claims) {
    const auto found = FindHold(store, owner, claim.name, claim.mode, token);
    if (const auto* error = std::get_if<LockError>(&found)) return *error;
    holds.push_back(std::get<HoldRef>(found));
  }
  return holds;
}

// The hold goes, or lingers for its lock-delay or min-hold. `how` is kReleased or kExpired.
void End(LockStore& store, HoldRef ref, Change how, std::string_view why = {}) {
  store.Record(ref, how, why);
  const Terms& terms = ref.hold->terms();
  paxos::LogTime until = store.now().log_time;
  if (how == Change::kExpired) until += terms.lock_delay;  // [S12]
  if (ref.hold->state != HoldState::kBroken && terms.min_hold.count() > 0)
    until = std::max<paxos::LogTime>(until, ref.hold->holder.since + terms.min_hold);  // [S20]
  if (until == store.now().log_time) return store.Remove(ref);
  store.SetState(ref, HoldState::kLingering, until);
}

// [S12] What an expired session has sent may still be on its way, so the lock-delay keeps out the
// durable owner too.
void Leave(LockStore& store, HoldRef ref, Change how) {
  const Terms& terms = ref.hold->terms();
  const bool is_delayed = how == Change::kExpired && terms.lock_delay.count() > 0;
  store.SetState(ref, HoldState::kLeft,
                 is_delayed ? store.now().log_time + terms.lock_delay : paxos::LogTime{});
  store.Record(ref, Change::kLeft, terms.durable_owner);
  store.left_by().insert(terms.durable_owner);
}

void EndDelayOfLeft(LockStore& store, HoldRef ref) {
  store.SetState(ref, HoldState::kLeft);
  store.left_by().insert(ref.hold->terms().durable_owner);
}

void Clear(LockStore& store, HoldRef ref) {
  store.Record(ref, ref.hold->state == HoldState::kLingering ? Change::kCleared : Change::kRemoved);
  store.Remove(ref);
}

// With the other holds of their grants, by token, name and mode. A row must not stay valid when the
// intention on its table is gone.
std::vector<HoldRef> WholeGrantsOf(const LockStore& store, const std::vector<HoldRef>& holds) {
  std::map<std::tuple<Token, std::string_view, Mode>, HoldRef> found;
  const auto add = [&](HoldRef ref) {
    found[{ref.hold->holder.token, ref.lock->first, ref.hold->mode}] = ref;
  };
  std::map<paxos::SessionId, std::set<Token>> tokens;
  for (const HoldRef ref : holds) {
    add(ref);
    tokens[ref.hold->holder.session].insert(ref.hold->holder.token);
    for (const HoldRef other : store.DurableGrant(ref.hold->holder.token)) add(other);
  }
  for (const auto& [session, broken] : tokens) {
    for (const HoldRef own : store.HoldsByName(session)) {
      if (broken.contains(own.hold->holder.token)) add(own);
    }
  }
  std::vector<HoldRef> all;
  all.reserve(found.size());
  for (const auto& [key, ref] : found) all.push_back(ref);
  return all;
}

// [S19] Its client believes in the hold until its session would have ended.
void BreakHold(LockStore& store, HoldRef ref, const Break& breaking) {
  store.Record(ref, Change::kBroken, breaking.reason);
  if (ref.hold->HasSession()) store.Revoke(ref.hold->holder.session);
  if (ref.hold->HasSession() && !breaking.at_once) return store.SetState(ref, HoldState::kBroken);
  Clear(store, ref);
}

}  // namespace

Released GiveBack(LockStore& store, HoldRef ref, Giving giving) {
  if (giving != Giving::kAllEntries && ref.hold->holder.count > 1)
    return {--ref.Edit().holder.count};
  if (giving == Giving::kOneEntryKeepingDurable && ref.hold->state == HoldState::kConfirmed) {
    Leave(store, ref, Change::kReleased);
  } else {
    End(store, ref, Change::kReleased);
  }
  return {};
}

OperationReply Apply(LockStore& store, paxos::SessionId session, const Release& release) {
  const auto found =
      FindHold(store, {session, release.owner}, release.name, Mode::kExclusive, release.token);
  if (const auto* error = std::get_if<LockError>(&found)) return *error;
  return GiveBack(store, std::get<HoldRef>(found), Giving::kOneEntry);
}

OperationReply Apply(LockStore& store, paxos::SessionId session, const Give& give) {
  const auto found = FindHolds(store, {session, give.owner}, give.claims, give.token);
  if (const auto* error = std::get_if<LockError>(&found)) return *error;
  const auto& holds = std::get<std::vector<HoldRef>>(found);
  const Giving giving = give.keep_durable ? Giving::kOneEntryKeepingDurable : Giving::kOneEntry;
  const Released released = GiveBack(store, holds.front(), giving);
  for (const HoldRef ref : std::span(holds).subspan(1)) GiveBack(store, ref, giving);
  return released;
}

OperationReply Apply(LockStore& store, paxos::SessionId session, const Confirm& confirm) {
  const auto found = FindHolds(store, {session, confirm.owner}, confirm.claims, confirm.token);
  if (const auto* error = std::get_if<LockError>(&found)) return *error;
  for (const HoldRef ref : std::get<std::vector<HoldRef>>(found)) {
    if (ref.hold->state == HoldState::kHeld && !ref.hold->terms().durable_owner.empty())
      store.SetState(ref, HoldState::kConfirmed);
  }
  return Touched{};
}

OperationReply Apply(LockStore& store, const Break& breaking) {
  const auto lock = store.Find(breaking.name);
  if (lock == store.locks().end()) return LockError::kNotHeld;
  // One command may break thousands of readers, each by its token.
  if (const auto contender = lock->second.FindContender(breaking.token)) {
    BreakHold(store, {lock, *contender}, breaking);
    return Released{breaking.at_once ? 0U : 1U};
  }
  std::vector<HoldRef> holds;
  for (const LockHold* hold : lock->second.holds()) {
    const bool is_meant = breaking.token == Token{} || breaking.token == hold->holder.token;
    if (is_meant && hold->state != HoldState::kReserved) holds.push_back({lock, hold});
  }
  if (holds.empty()) return LockError::kNotHeld;
  Released released;
  for (const HoldRef ref : holds)
    released.count += ref.hold->HasSession() && !breaking.at_once ? 1U : 0U;
  for (const HoldRef ref : WholeGrantsOf(store, holds)) BreakHold(store, ref, breaking);
  return released;
}

void EndSession(LockStore& store, paxos::SessionId session, Change how, std::string_view why) {
  for (const HoldRef ref : store.HoldsByName(session)) {
    if (ref.hold->state == HoldState::kConfirmed) {
      Leave(store, ref, how);
    } else {
      End(store, ref, how, why);
    }
  }
  store.ForgetSession(session);
}

void FireTimers(LockStore& store) {
  for (std::size_t fired = 0;
       fired < store.options().serves_per_command_max && !store.timers().empty(); ++fired) {
    const auto [timer, ref] = *store.timers().begin();
    if (std::get<paxos::LogTime>(timer) > store.now().log_time) return;
    if (ref.hold->state == HoldState::kLingering) {
      Clear(store, ref);
    } else if (ref.hold->extras().until != paxos::LogTime{}) {
      EndDelayOfLeft(store, ref);
    } else {
      BreakHold(store, ref, Break{.reason = "max-hold"});
    }
  }
}

}  // namespace lockservice::detail
