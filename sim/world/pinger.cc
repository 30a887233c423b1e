#include "sim/world/pinger.h"

#include <tuple>
#include <vector>

#include "sim/world/cluster.h"

namespace paxos::sim::detail {

std::optional<PingEar::Pings> PingEar::OnFrame() {
  if (std::exchange(ticks_, 0) > kSilentMax) return Pings::kHeard;
  return std::nullopt;
}

std::optional<PingEar::Pings> PingEar::OnTick() {
  if (ticks_++ == kSilentMax) return Pings::kMissed;
  return std::nullopt;
}

Pinger::Pinger(Cluster& cluster)
    : cluster_(cluster), random_(cluster.chance().Of(Subject::kPings)) {
  if (random_.Chance(1, 5)) direct_ = NodeId{random_.Between(1, cluster.swarm().nodes)};
  Tick();
}

void Pinger::EndOldLink(NodeId node, NodeId peer) {
  if (ears_.erase({node, peer}) > 0) cluster_.host(node).OnLinkDown(peer);
}

void Pinger::OnLinkUp(NodeId node, NodeId peer) {
  if (cluster_.IsUp(node) && HasTrunks(node) && HasTrunks(peer))
    Tell(node, peer, ears_[{node, peer}].pings());
}

void Pinger::OnStop(NodeId node) {
  std::erase_if(ears_, [node](const auto& each) { return each.first.first == node; });
}

// Nodes are told after the loop, since a turn may end their process.
void Pinger::Tick() {
  cluster_.queue().After(kPingInterval, [this] { Tick(); });
  std::erase_if(freezes_, [&](const auto& each) { return !cluster_.host(each.first).IsPaused(); });
  std::vector<std::tuple<NodeId, NodeId, PingEar::Pings>> changes;
  for (auto& [link, ear] : ears_) {
    const auto [node, peer] = link;
    if (IsFrozen(node)) continue;
    const bool arrives = cluster_.network().Carries(peer, node) && !IsFrozen(peer) &&
                         cluster_.host(node).Hears(peer);
    if (const auto change = arrives ? ear.OnFrame() : ear.OnTick())
      changes.emplace_back(node, peer, *change);
  }
  for (const auto& [node, peer, pings] : changes) Tell(node, peer, pings);
}

void Pinger::Tell(NodeId node, NodeId peer, PingEar::Pings pings) {
  const char* const what = pings == PingEar::Pings::kHeard ? "hears n" : "misses n";
  cluster_.trace().Add(cluster_.now(), EventKind::kPings, node, Text{what + ShortText(peer)});
  cluster_.host(node).Do(
      [peer, pings](Program& program, Instant now) { program.node().OnPings(now, peer, pings); });
}

bool Pinger::HasTrunks(NodeId node) const {
  return node != direct_ && cluster_.host(node).RunsNewest();
}

bool Pinger::IsFrozen(NodeId node) {
  const Host& host = cluster_.host(node);
  if (!host.IsPaused()) return false;
  if (!freezes_.contains(node)) freezes_[node] = random_.Chance(1, 2);
  return freezes_[node] || host.clock().IsSuspended();
}

}  // namespace paxos::sim::detail
