#include "lockservice/lockd/meters.h"

#include <algorithm>
#include <utility>

namespace lockservice {

Meters::Meters(paxos::net::Runtime& runtime, const Server& server,
               paxos::storage::LevelDbStorage& disk, std::string directory)
    : runtime_(runtime),
      server_(server),
      node_(runtime, server.node(), disk, std::move(directory)) {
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
  doors::Measures measures{
      .node = node_.Read(), .expiries = expiries_.total, .breaks = breaks_.total};
  if (const std::optional<paxos::LogTime> since = server_.locks().OldestWait()) {
    const paxos::LogTime now = server_.Peek(paxos::net::Now(), GetTotals{}).log_time;
    measures.oldest_wait = std::max(now - *since, paxos::Duration{});
  }
  return measures;
}

}  // namespace lockservice
