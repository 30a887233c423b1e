// How holds end: by a release (S09), with their session (S07), by a break or a max-hold (S19), and
// how they go on excluding afterwards (S12, S20).
#include <algorithm>

#include "lockservice/objects/locks/lock_set.h"

namespace lockservice {

std::variant<LockError, LockSet::HoldRef> LockSet::FindHold(const LockOwner& owner,
                                                            const std::string& name, Mode mode,
                                                            Token token) {
  const auto lock = locks_.find(name);
  if (lock == locks_.end() || !lock->second.IsHeld()) return LockError::kNotHeld;
  if (!lock->second.FindOwn(owner, [](const LockHold& own) { return own.IsGranted(); }))
    return LockError::kNotOwner;
  const auto hold = lock->second.FindGranted(token, mode);
  if (!hold || !(*hold)->IsOwnedBy(owner)) return LockError::kStaleToken;
  return HoldRef{lock, *hold};
}

std::variant<LockError, std::vector<LockSet::HoldRef>> LockSet::FindHolds(
    const LockOwner& owner, const std::vector<Claim>& claims, Token token) {
  std::vector<HoldRef> holds;
  for (const Claim& claim : claims) {
    const auto found = FindHold(owner, claim.name, claim.mode, token);
    if (const auto* error = std::get_if<LockError>(&found)) return *error;
    holds.push_back(std::get<HoldRef>(found));
  }
  return holds;
}

OperationReply LockSet::Apply(paxos::SessionId session, const Release& release) {
  const auto found =
      FindHold({session, release.owner}, release.name, Mode::kExclusive, release.token);
  if (const auto* error = std::get_if<LockError>(&found)) return *error;
  const HoldRef ref = std::get<HoldRef>(found);
  if (ref.hold->holder.count > 1) return Released{--ref.Edit().holder.count};
  End(ref, Change::kReleased);
  return Released{};
}

OperationReply LockSet::Apply(paxos::SessionId session, const Give& give) {
  const auto found = FindHolds({session, give.owner}, give.claims, give.token);
  if (const auto* error = std::get_if<LockError>(&found)) return *error;
  const auto& holds = std::get<std::vector<HoldRef>>(found);
  const Released released{holds.front().hold->holder.count - 1};
  for (const HoldRef ref : holds) {
    if (ref.hold->holder.count > 1) {
      --ref.Edit().holder.count;
    } else if (give.keep_durable && ref.hold->state == HoldState::kConfirmed) {
      Leave(ref, Change::kReleased);
    } else {
      End(ref, Change::kReleased);
    }
  }
  return released;
}

void LockSet::Free(const std::string& name, LockState::HoldAt hold) {
  End({locks_.find(name), hold}, Change::kReleased);
}

void LockSet::FreeGrant(paxos::SessionId session, Token token) {
  for (const HoldRef ref : HoldsByName(session)) {
    if (ref.hold->holder.token == token) End(ref, Change::kReleased);
  }
}

void LockSet::EndSession(paxos::SessionId session, Change how) {
  revoked_.erase(session);
  for (const HoldRef ref : HoldsByName(session)) {
    if (ref.hold->state == HoldState::kConfirmed) {
      Leave(ref, how);
    } else {
      End(ref, how);
    }
  }
  holds_.Erase(session);
  origins_.OnSessionEnd(session);
}

void LockSet::End(HoldRef ref, Change how) {
  Record(ref, how);
  const Terms& terms = ref.hold->terms();
  paxos::LogTime until = now_.log_time;
  if (how == Change::kExpired) until += terms.lock_delay;  // [S12]
  if (ref.hold->state != HoldState::kBroken && terms.min_hold.count() > 0)
    until = std::max<paxos::LogTime>(until, ref.hold->holder.since + terms.min_hold);  // [S20]
  if (until == now_.log_time) return Remove(ref);
  SetState(ref, HoldState::kLingering, until);
}

void LockSet::Clear(HoldRef ref) {
  Record(ref, ref.hold->state == HoldState::kLingering ? Change::kCleared : Change::kRemoved);
  Remove(ref);
}

// ---- breaks and timers ----------------------------------------------------------------------

OperationReply LockSet::Apply(const Break& breaking) {
  const auto lock = locks_.find(breaking.name);
  if (lock == locks_.end()) return LockError::kNotHeld;
  std::vector<HoldRef> holds;
  for (const LockHold* hold : lock->second.holds()) {
    const bool is_meant = breaking.token == Token{} || breaking.token == hold->holder.token;
    if (is_meant && hold->state != HoldState::kReserved) holds.push_back({lock, hold});
  }
  if (holds.empty()) return LockError::kNotHeld;
  Released released;
  for (const HoldRef ref : holds)
    released.count += ref.hold->HasSession() && !breaking.at_once ? 1U : 0U;
  for (const HoldRef ref : WholeGrantsOf(holds)) BreakHold(ref, breaking);
  return released;
}

// With the other holds of their grants, by token, name and mode. A row must not stay valid when the
// intention on its table is gone.
std::vector<LockSet::HoldRef> LockSet::WholeGrantsOf(const std::vector<HoldRef>& holds) const {
  std::map<std::tuple<Token, std::string_view, Mode>, HoldRef> found;
  const auto add = [&](HoldRef ref) {
    found[{ref.hold->holder.token, ref.lock->first, ref.hold->mode}] = ref;
  };
  std::map<paxos::SessionId, std::set<Token>> tokens;
  for (const HoldRef ref : holds) {
    add(ref);
    tokens[ref.hold->holder.session].insert(ref.hold->holder.token);
    for (const HoldRef other : DurableGrant(ref.hold->holder.token)) add(other);
  }
  for (const auto& [session, broken] : tokens) {
    for (const HoldRef own : HoldsByName(session)) {
      if (broken.contains(own.hold->holder.token)) add(own);
    }
  }
  std::vector<HoldRef> all;
  all.reserve(found.size());
  for (const auto& [key, ref] : found) all.push_back(ref);
  return all;
}

// [S19] Its client believes in the hold until its session would have ended.
void LockSet::BreakHold(HoldRef ref, const Break& breaking) {
  Record(ref, Change::kBroken, breaking.reason);
  if (ref.hold->HasSession() && revoked_.insert(ref.hold->holder.session).second)
    newly_revoked_.push_back(ref.hold->holder.session);
  if (ref.hold->HasSession() && !breaking.at_once) return SetState(ref, HoldState::kBroken);
  Clear(ref);
}

void LockSet::FireTimers() {
  for (std::size_t fired = 0; fired < options_.serves_per_command_max && !timers_.empty();
       ++fired) {
    const auto [timer, ref] = *timers_.begin();
    if (std::get<paxos::LogTime>(timer) > now_.log_time) return;
    if (ref.hold->state == HoldState::kLingering) {
      Clear(ref);
    } else if (ref.hold->extras().until != paxos::LogTime{}) {
      EndDelayOfLeft(ref);
    } else {
      BreakHold(ref, Break{.reason = "max-hold"});
    }
  }
}

}  // namespace lockservice
