// LockSpec: a durable owner comes back (S18).
#include <algorithm>

#include "sim/locks/spec/locks.h"

namespace paxos::sim {

std::map<lockservice::Token, std::map<std::string, lockservice::Claim>> LockSpec::LeftFor(
    const Wait& wait) const {
  std::map<Token, std::map<std::string, Claim>> left;
  for (const Hold& hold : holds_) {
    if (hold.state == HoldState::kLeft && hold.terms.durable_owner == wait.take.terms.durable_owner)
      left[hold.holder.token][hold.claim.name] = hold.claim;
  }
  for (const Hold& hold : holds_) {
    if (hold.state == HoldState::kLeft && hold.until != LogTime{})
      left.erase(hold.holder.token);  // S12
  }
  return left;
}

std::vector<const LockSpec::Hold*> LockSpec::ToTakeOver(const Wait& wait) const {
  if (wait.take.terms.durable_owner.empty()) return {};
  std::map<std::string, Claim> asked;
  for (const Claim& claim : wait.take.claims) {
    asked[claim.name] = claim;
    for (const Hold* own : OwnOn(claim.name, wait.owner())) {
      if (own->reserved_for != wait.call) return {};
    }
  }
  std::vector<const Hold*> found;
  for (const auto& [token, claims] : LeftFor(wait)) {
    if (claims != asked) continue;
    for (const Claim& claim : wait.take.claims) found.push_back(Find(claim.name, token));
    break;
  }
  return found;
}

std::optional<LockSpec::Reply> LockSpec::BehindItself(const Wait& wait) const {
  const auto left = LeftFor(wait);
  const std::vector<Claim>& asked = wait.take.claims;
  for (const Claim& claim : asked) {
    std::set<std::pair<Mode, Token>> in_the_way;
    for (const auto& [token, claims] : left) {
      if (claims.contains(claim.name) && KeepsOut(*Find(claim.name, token), wait, claim))
        in_the_way.emplace(claims.at(claim.name).mode, token);
    }
    if (in_the_way.empty()) continue;
    const auto& grant = left.at(in_the_way.begin()->second);
    for (const auto& [name, held] : grant) {
      if (std::count(asked.begin(), asked.end(), held) == 0)
        return Deny(Denial::kHeldOtherwise, name);
    }
    for (const Claim& each : asked) {
      if (!grant.contains(each.name)) return Deny(Denial::kHeldOtherwise, each.name);
    }
    return Deny(Denial::kHeldOtherwise, claim.name);
  }
  return std::nullopt;
}

LockSpec::Reply LockSpec::TakeOver(const Wait& wait) {
  Wait heir = wait;
  if (!HasBytesFor(wait)) heir.take.note.clear();
  const lockservice::Taken taken = Grant(heir, ToTakeOver(wait));
  for (const Claim& claim : wait.take.claims) ResumeOwn(claim.name, wait.owner());
  return taken;
}

void LockSpec::ServeHeir(Call call) {
  const auto at = std::find_if(waits_.begin(), waits_.end(),
                               [&](const Wait& wait) { return wait.call == call; });
  if (at == waits_.end()) return;
  const Wait heir = *at;
  const bool takes_over = !ToTakeOver(heir).empty();
  if (!takes_over && !BehindItself(heir)) return;
  Withdraw(call);
  Tell(heir, takes_over ? TakeOver(heir) : BehindItself(heir));
}

}  // namespace paxos::sim
