#include "lockservice/doors/gateway/taking.h"

#include "lockservice/objects/leases/script_commit.h"

namespace lockservice::doors {

// The other steps of an ActTogether have taken effect, so its client must never hear "busy".
LeaseAction Taking::Renewal() {
  if (steps == 0 && leases == 1) return RenewLease{granted->lease};
  ActTogether all;
  for (steps = 0; steps < leases; ++steps)
    all.steps.emplace_back(RenewLease{NthLease(granted->lease, steps)});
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
  const auto add = [&taking](std::chrono::milliseconds ttl) {
    ++taking.leases;
    if (ttl != kEndless && (taking.ttl == kEndless || ttl < taking.ttl)) taking.ttl = ttl;
  };
  for (const ActTogether::Step& step : commit->together.steps) {
    if (const auto* open = std::get_if<OpenLease>(&step)) add(open->ttl);
  }
  if (taking.leases == 0) return std::nullopt;
  // A companion with the TTL of its lock must not end before it.
  for (const lockservice::detail::CompanionWrite& write : commit->companions) {
    if (write.opens_lease()) add(write.ttl.value_or(kEndless));
  }
  return taking;
}

}  // namespace lockservice::doors
