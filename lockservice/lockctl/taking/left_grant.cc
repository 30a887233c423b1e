#include "lockservice/lockctl/taking/left_grant.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "lockservice/lockctl/inspect/lock_report.h"
#include "lockservice/lockctl/taking/lock_options.h"

namespace lockservice {
namespace {

// ---- what to type ---------------------------------------------------------------------------

// Several grants of an owner may hold a name as their ancestor, but only one for its own sake.
std::optional<Claim> LeftClaimOn(const std::string& name, const LockDetail& lock,
                                 const std::string& owner) {
  std::optional<Claim> claim;
  for (const HoldView& hold : lock.holds) {
    if (hold.state != HoldState::kLeft || hold.terms.durable_owner != owner) continue;
    if (!claim || IsIntention(claim->mode)) claim = ClaimOfHold(name, lock, hold);
  }
  return claim;
}

std::string HowToDrop(const AcquireFlags& flags, const std::string& name) {
  if (name == flags.name)
    return Printable(name) + " is not among its names; take that lock by itself";
  const bool is_also = std::find(flags.also.begin(), flags.also.end(), name) != flags.also.end();
  return is_also ? "leave out --also " + ShellQuoted(name) : "leave out --tree";
}

std::string HowToAdd(const AcquireFlags& flags, const Claim& left) {
  if (!IsIntention(left.mode)) return "add --also " + ShellQuoted(left.name);
  const std::vector<std::string> names = NamesOf(flags);
  const auto is_below = [&](const std::string& name) { return name.starts_with(left.name + '/'); };
  if (std::any_of(names.begin(), names.end(), is_below)) return "add --tree";
  return "say --tree, and add --also for its name below " + Printable(left.name);
}

std::string HowToAskFor(const AcquireFlags& flags, const Claim& left,
                        const std::optional<Claim>& asked) {
  if (left.mode == Mode::kPermits)
    return "say --permits " + std::to_string(left.permits) + '/' + std::to_string(left.limit) +
           (left.name == flags.name ? "" : " with " + ShellQuoted(left.name) + " as NAME");
  if (!asked || (IsIntention(asked->mode) && !IsIntention(left.mode))) return HowToAdd(flags, left);
  if (IsIntention(left.mode) && !IsIntention(asked->mode))
    return "say --tree and its name below " + Printable(left.name) + ", which is only an ancestor";
  return Covers(Mode::kShared, left.mode) ? "say -s" : "say -x";
}

// ---- finding all of it ----------------------------------------------------------------------

// Makes the claim on `name` that of the grant, which may be none. False: nothing has changed.
bool AmendClaims(Cluster& cluster, const std::string& name, Token token,
                 std::vector<Claim>& claims) {
  const auto lock = PeekAtLock(cluster, name, cluster.settings().patience).view;
  if (!lock) return false;
  const std::vector<Claim> before = claims;
  std::erase_if(claims, [&](const Claim& claim) { return claim.name == name; });
  for (const HoldView& hold : lock->holds) {
    if (IsGranted(hold.state) && hold.holder.token == token)
      claims.push_back(ClaimOfHold(name, *lock, hold));
  }
  std::sort(claims.begin(), claims.end(),
            [](const Claim& a, const Claim& b) { return a.name < b.name; });
  return claims != before && !claims.empty();
}

}  // namespace

Claim ClaimOfHold(const std::string& name, const LockDetail& lock, const HoldView& hold) {
  const auto permits = static_cast<std::uint32_t>(hold.places.size());
  return {name, hold.mode, permits, permits == 0 ? 0 : lock.limit};
}

std::string HowToTakeOver(Cluster& cluster, const AcquireFlags& flags, const std::string& name) {
  const auto lock = PeekAtLock(cluster, name, cluster.settings().patience).view;
  if (!lock) return "";
  std::optional<Claim> asked;
  for (const Claim& claim : ClaimsOf(flags))
    if (claim.name == name) asked = claim;
  const std::optional<Claim> left = LeftClaimOn(name, *lock, flags.terms.durable_owner);
  if (left && left != asked) return HowToAskFor(flags, *left, asked);
  if (asked && lock->holds.size() == lock->holding) return HowToDrop(flags, name);
  return "ask for " + Printable(name) + " as that grant did";
}

// The check fails if the owner has taken the lock over since it was read.
CallResult TakeOverAndGive(Cluster& cluster, const HeldWith& left, Take take) {
  for (;;) {
    CallResult result = cluster.Call(Transact{.checks = {left}, .take = take});
    if (const auto* committed = std::get_if<Committed>(&result)) {
      if (!committed->taken->taken_over) return LockError::kNotOwner;  // a new grant beside it
      return cluster.Call(Give{take.claims, take.owner, committed->taken->token});
    }
    const auto* denied = std::get_if<Denied>(&result);
    if (denied == nullptr || denied->why != Denial::kHeldOtherwise) return result;
    if (!AmendClaims(cluster, denied->name, left.token, take.claims)) return result;
  }
}

}  // namespace lockservice
