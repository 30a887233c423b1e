// The delicate moments of a change last a few round trips, and faults that come at their own times
// seldom meet them. So a change may bring faults with it. They strike just after a configuration
// is proposed or learned, or a successor is told to take over, and only classes that the run has.
#pragma once

#include <cstdint>
#include <utility>

#include "paxos/base/random.h"
#include "sim/world/observer.h"

namespace paxos::sim {

class Cluster;

class Ambush final : public Observer {
 public:
  // `cluster` must outlive it.
  explicit Ambush(Cluster& cluster) : cluster_(cluster) {}

  // From here on, `draw` decides how often it strikes, if at all, and with what.
  void Lay(std::uint64_t draw);

  void OnSend(const Envelope& envelope) override;
  void OnTurnEnd(NodeId id, const Node& node) override;

 private:
  void Spring();

  Cluster& cluster_;
  Random random_{0};
  std::uint64_t quarters_ = 0;          // of the moments at which it strikes
  std::pair<Ballot, Slot> proposed_{};  // the last configuration
  std::uint64_t learned_ = 0;           // the newest version that anybody has
};

}  // namespace paxos::sim
