// The pings of trunks, in a Cluster with the class `pings` (paxos/election/pings.h).
//
// No ping travels: at each tick, every end of a link looks whether one would have arrived. Half of
// the pauses freeze a whole host. In the others only the group hangs, and its host pings on.
// Old versions have direct links, and in some runs so has one node.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "paxos/base/random.h"
#include "paxos/election/pings.h"

namespace paxos::sim {
class Cluster;
}

namespace paxos::sim::detail {

inline constexpr Duration kPingInterval = std::chrono::milliseconds{50};

// What one end of a trunk makes of the frames that it gets. Both inputs return a change.
class PingEar {
 public:
  using Pings = paxos::detail::Pings;

  std::optional<Pings> OnFrame();
  std::optional<Pings> OnTick();
  [[nodiscard]] Pings pings() const { return ticks_ > kSilentMax ? Pings::kMissed : Pings::kHeard; }

 private:
  static constexpr int kSilentMax = 5;
  int ticks_ = 0;  // since the last frame, so the first of them was not silent
};

class Pinger {
 public:
  // Begins to tick. `cluster` must outlive it.
  explicit Pinger(Cluster& cluster);

  // Before the node hears of a new link: ends the link that the peer's death has left half open.
  void EndOldLink(NodeId node, NodeId peer);
  // In the turn in which the node hears of the link.
  void OnLinkUp(NodeId node, NodeId peer);
  void OnLinkDown(NodeId node, NodeId peer) { ears_.erase({node, peer}); }
  void OnStop(NodeId node);

 private:
  void Tick();
  void Tell(NodeId node, NodeId peer, PingEar::Pings pings);
  [[nodiscard]] bool HasTrunks(NodeId node) const;
  bool IsFrozen(NodeId node);

  Cluster& cluster_;
  Random random_;
  NodeId direct_{};
  std::map<std::pair<NodeId, NodeId>, PingEar> ears_;  // by node and peer
  std::map<NodeId, bool> freezes_;                     // for each pause that is under way
};

}  // namespace paxos::sim::detail
