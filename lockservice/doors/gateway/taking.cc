#include "lockservice/doors/gateway/taking.h"

#include "lockservice/objects/leases/script_commit.h"

namespace lockservice::doors {

// The other steps of an ActTogether have taken effect, so its client must never hear "busy".
LeaseAction Taking::Renewal() {
  if (steps == 0 && leases == 1) return RenewLease{granted->lease};
  ActTogether all;
  steps = leases;
  for (std::size_t nth = 0; nth < leases; ++nth)
    all.steps.emplace_back(RenewLease{NthLease(granted->lease, nth)});
  for (const std::size_t nth : companions)
    all.steps.emplace_back(RenewLease{NthLease(granted->lease, nth)});
  return all;
}

std::optional<Taking> TakingOf(const LeaseCall& call) {
  if (const Take* take = TakeOf(call)) {
    Taking taking{take->claims.front().name, take->queueing == Queueing::kWait};
    if (const auto* open = std::get_if<OpenLease>(&call.action)) taking.ttl = open->ttl;
    return taking;
  }
  if (const auto* enter = std::get_if<EnterHold>(&call.action))
    return Taking{.name = enter->claim.name, .ttl = enter->ttl, .leases = enter->notes.size()};
  if (const auto* draw = std::get_if<DrawPermits>(&call.action)) return Taking{draw->name};
  const auto commit = lockservice::detail::AsScriptCommit(call.action);
  if (!commit) return std::nullopt;
  Taking taking{.ttl = kEndless, .leases = 0, .steps = commit->size()};
  for (const ActTogether::Step& step : commit->together.steps) {
    const auto* open = std::get_if<OpenLease>(&step);
    if (open == nullptr) continue;
    ++taking.leases;
    if (open->ttl != kEndless && (taking.ttl == kEndless || open->ttl < taking.ttl))
      taking.ttl = open->ttl;
  }
  if (taking.leases == 0) return std::nullopt;
  // A companion with the TTL of its lock must not end before it.
  std::size_t nth = taking.leases;
  for (const lockservice::detail::CompanionWrite& write : commit->companions) {
    if (!write.opens_lease()) continue;
    if (write.ttl >= taking.ttl) taking.companions.push_back(nth);
    ++nth;
  }
  return taking;
}

}  // namespace lockservice::doors
