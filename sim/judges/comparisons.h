// Has the states compared now and then, in runs with snapshots. Where nothing forks and machines
// are deterministic, no node may say otherwise [C3], and a checksum is that of a snapshot which its
// node has saved at the comparison's slot [C4].
#pragma once

#include <cstdint>
#include <set>
#include <tuple>

#include "sim/world/cluster.h"

namespace paxos::sim::detail {

class ComparisonJudge final : public Observer {
 public:
  // Both must outlive it.
  ComparisonJudge(Cluster& cluster, const Workload& workload);

  void Begin();
  void OnSend(const Envelope& envelope) override;
  void OnSnapshotTaken(NodeId node, const SnapshotInfo& snapshot,
                       const std::string& state) override;

 private:
  void AskSoon();
  void Judge(NodeId node, const StateComparison& comparison) const;

  Cluster& cluster_;
  const Workload& workload_;
  Random random_;
  std::set<std::tuple<NodeId, Slot, std::uint64_t, std::uint32_t>> saved_;
};

}  // namespace paxos::sim::detail
