// Faults that aim. Some bugs need a second fault just when a first one has made it matter, and
// faults that come at their own times seldom meet like that. So in runs of the class `aim`, this
// waits for such moments. It strikes only with classes that the run has. Ambush does the like for
// an operator.
#pragma once

#include <cstdint>
#include <functional>

#include "sim/faults/partitions.h"
#include "sim/world/cluster.h"

namespace paxos::sim::detail {

class Aim final : public Observer {
 public:
  // Both must outlive it.
  Aim(Cluster& cluster, Partitions& partitions);

  void Calm() { is_calm_ = true; }

  void OnStart(NodeId node, const DiskImage& image) override;
  void OnSend(const Envelope& envelope) override;
  void OnTurnEnd(NodeId id, const Node& node) override;
  void OnLead(NodeId node, const Ballot& ballot) override;
  void OnNaming(NodeId node, const SnapshotNaming& naming) override;

 private:
  void AskForCheckpoint(NodeId id);
  void Duel(NodeId candidate);
  void ElectWithinLease(NodeId leader);
  void UpgradeDuringCut();
  void AroundChange(NodeId leader);
  void LeaveAloneWithNewVoter(NodeId leader);

  // Whether to use this moment. Between two uses the cluster gets time to go on.
  bool Takes(std::uint64_t one_in);
  [[nodiscard]] Duration Elections(std::int64_t least, std::int64_t most);
  [[nodiscard]] Duration Moment();
  NodeId Anybody();
  void Restart(NodeId node, Duration after);
  void Isolate(NodeId node, Duration lasts);
  void After(Duration delay, std::function<void()> strike);

  Cluster& cluster_;
  Partitions& partitions_;
  Random random_;
  const Duration rest_;
  Time next_{};
  Time next_look_{};  // at who holds a read lease
  Time next_checkpoint_{};
  std::uint64_t version_ = 0;
  Ballot last_prepared_{};
  NodeId duelist_{};     // who is struck when it has begun to lead
  Slot last_special_{};  // that raised the log, or changed the members
  bool is_calm_ = false;
  std::uint64_t told_version_ = 0;  // the newest configuration that a sender knew
};

}  // namespace paxos::sim::detail
