#include "lockservice/lockd/meters.h"

#include <algorithm>

namespace lockservice {

Meters::Meters(paxos::net::Runtime& runtime, const Server& server,
               const paxos::service::Shell& shell)
    : runtime_(runtime), server_(server), shell_(shell) {
  runtime_.AddTurnHandler(*this);
}

Meters::~Meters() { runtime_.RemoveTurnHandler(*this); }

void Meters::Growth::Follow(std::uint64_t count) {
  if (last) total += count >= *last ? count - *last : count;
  last = count;
}

paxos::Instant Meters::OnTurn(paxos::Instant /*now*/) {
  expiries_.Follow(server_.locks().events().appended(Change::kExpired));
  breaks_.Follow(server_.locks().events().appended(Change::kBroken));
  return paxos::kNever;
}

doors::Measures Meters::Read() const {
  doors::Measures measures{.node = shell_.measures(),
                           .expiries = expiries_.total,
                           .breaks = breaks_.total,
                           .table_refusals = server_.locks().refusals()};
  if (const std::optional<paxos::LogTime> since = server_.locks().OldestWait()) {
    const paxos::LogTime now = server_.Peek(paxos::net::Now(), GetTotals{}).log_time;
    measures.oldest_wait = std::max(now - *since, paxos::Duration{});
  }
  return measures;
}

}  // namespace lockservice
