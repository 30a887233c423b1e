// How large a node becomes. INV-23: its tables and queues keep the bounds of ReplicaOptions, or
// those that follow from them. Looked at from outside, through the descriptions that types give of
// themselves (census.h), every few turns.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>
#include <utility>

#include "paxos/options.h"
#include "sim/world/observer.h"

namespace paxos::sim {

class Bounds final : public Observer {
 public:
  // Of nodes 1..`nodes`, each set up by `options`.
  Bounds(std::size_t nodes, const ReplicaOptions& options);

  // A leader that rests remembers its beats for so much longer.
  void AllowRests(Duration rest_max);

  void OnTurnEnd(NodeId id, const Node& node) override;

  // The most that a field of the node's description may hold, by the field's name.
  using Limits = std::map<std::string_view, std::uint64_t>;
  [[nodiscard]] const Limits& limits() const { return limits_; }

 private:
  void CheckLog(NodeId id, const Replica& replica);
  void CheckWindow(NodeId id, const Leading& leading) const;

  ReplicaOptions options_;
  Limits limits_;
  std::pair<Ballot, Slot> checked_{};
  std::uint64_t turns_ = 0;
};

}  // namespace paxos::sim
