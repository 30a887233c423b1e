// What a node does: it writes, sends, applies and reports. All of it is shown to the judges, and
// what it sends goes to the network, perhaps altered.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "paxos/node.h"
#include "sim/faults/babble.h"
#include "sim/faults/mischief.h"
#include "sim/faults/strangers.h"
#include "sim/world/disk.h"

namespace paxos::sim {
class Host;
struct HostWorld;
}  // namespace paxos::sim

namespace paxos::sim::detail {

class HostOutputs final : public DiskWatcher, public NodeEvents, public Transport {
 public:
  // `world` and `host` must outlive it.
  HostOutputs(const HostWorld& world, Host& host, NodeId id);

  // The node was told that its disk has failed. That holds until its process ends.
  void OnToldOfFailure() { knows_of_failure_ = true; }
  void OnStop() { knows_of_failure_ = false; }
  // No more messages are altered or forged.
  void Calm();

 private:
  void OnWrite(const std::vector<Record>& batch, PersistSeq seq) override;
  void OnStored(const std::vector<Record>& batch, PersistSeq seq) override;
  void OnSnapshotTaken(const SnapshotInfo& snapshot, const std::string& state) override;
  void OnNaming(const SnapshotNaming& naming) override;
  void Send(Envelope envelope) override;
  void OnApplied(const ApplyContext& context, const Applied& applied) override;
  void OnRestored(const SnapshotInfo& snapshot) override;
  void OnProposal(const Done& outcome, const std::optional<std::string>& reply) override;
  void OnRead(const Done& outcome) override;
  void OnRole() override;
  void OnFailed(const Status& why) override;

  using Arrival = void (Host::*)(const Envelope&);
  void ArriveAfter(Duration delay, Envelope envelope, Arrival arrive);

  const HostWorld& world_;
  Host& host_;
  NodeId id_;
  Mischief mischief_;
  Strangers strangers_;
  Babble babble_;
  bool knows_of_failure_ = false;
  std::uint64_t life_with_loss_ = 0;  // the latest in which it has healed or recovered
};

}  // namespace paxos::sim::detail
