// Logs that end in a bad record [N2]. Mostly it was torn by a loss of power, on any number of nodes
// at once. But one node at a time loses a vote that it has made durable, and has perhaps sent. Its
// disk still counts as many batches, so no peer finds it out [N1], and it goes on to vote.
// In half of these runs, every later crash of a node is also an unclean stop.
#pragma once

#include <optional>
#include <vector>

#include "sim/world/cluster.h"

namespace paxos::sim::detail {

class LastRecords {
 public:
  LastRecords(Cluster& cluster, Partitions& partitions, const Workload& workload)
      : cluster_(cluster), partitions_(partitions), workload_(workload) {}

  // In such a run they take the place of old copies, and no disk becomes unfit: a node in doubt
  // needs all others.
  [[nodiscard]] bool AreInThisRun() const;
  void Strike(Host& victim, const Fault& fault);
  // A batch with a vote is about to be stored.
  void OnVote(NodeId node);
  void Calm() { is_calm_ = true; }

  [[nodiscard]] bool IsAnyInDoubt() const;

 private:
  struct Plan {
    NodeId node{};
    Fault fault{};
    bool has_copy = false;
  };

  void LoseVote(const Plan& plan);
  void Restart(Host& victim, const Fault& fault);

  Cluster& cluster_;
  Partitions& partitions_;
  const Workload& workload_;
  std::optional<Plan> plan_;
  NodeId forgetful_;  // who has lost a vote last
  bool is_calm_ = false;
};

}  // namespace paxos::sim::detail
