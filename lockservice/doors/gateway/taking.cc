#include "lockservice/doors/gateway/taking.h"

#include <algorithm>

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
  const auto* together = std::get_if<ActTogether>(&call.action);
  if (together == nullptr || LeasesOpenedBy(call.action) == 0) return std::nullopt;
  Taking taking{
      .ttl = kEndless, .leases = LeasesOpenedBy(call.action), .steps = together->steps.size()};
  for (const ActTogether::Step& step : together->steps) {
    const auto* open = std::get_if<OpenLease>(&step);
    if (open != nullptr && open->ttl != kEndless)
      taking.ttl = taking.ttl == kEndless ? open->ttl : std::min(*taking.ttl, open->ttl);
  }
  return taking;
}

}  // namespace lockservice::doors
