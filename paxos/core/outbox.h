// Collects the Output of a turn, and is the only way for a replica and its parts to send or persist
// anything. It numbers the batches, and makes votes wait for the batch that records them [D1].
#pragma once

#include <optional>
#include <utility>

#include "paxos/core/own_disk.h"
#include "paxos/options.h"
#include "paxos/output.h"

namespace paxos::detail {

class Outbox {
 public:
  Outbox(const ReplicaOptions& options, const DurableState& durable)
      : self_(options.self), disk_(options, durable), marked_(durable.chosen_prefix) {}

  void Persist(Record record) { output_.persist.push_back(std::move(record)); }
  // Makes sure that the disk has the chosen prefix, with this turn's batch at the latest.
  void PersistMark(Slot prefix);
  // This turn takes or promises a ballot.
  void OnVote() { disk_.OnVote(); }

  void Send(NodeId to, Message message);
  void SendToAll(const Membership& nodes, const Message& message);
  // [D1] The message leaves once all records of this turn and of earlier ones are durable.
  void SendDurably(NodeId to, Message message);
  void SendFromDisk(const ServeChosen& slots) { output_.serve.push_back(slots); }

  void Apply(Delivery&& delivery) { output_.apply.push_back(std::move(delivery)); }
  void Report(const Done& outcome) { output_.done.push_back(outcome); }
  void ReportDivergence(CommandIndex since) {
    if (!output_.is_astray_since) output_.is_astray_since = since;
  }

  SnapshotWork& snapshots() { return output_.snapshots; }
  // The disk and the state machine go on from a peer's snapshot [F1].
  void Install(const SnapshotInfo& snapshot);

  // Ends the turn.
  Output Take(Instant now, Slot prefix);
  // Batches up to `seq` are durable. True if the newest vote has become durable by this.
  bool OnDurable(Instant now, PersistSeq seq) { return disk_.OnDurable(now, seq); }

  [[nodiscard]] const Output& output() const { return output_; }
  [[nodiscard]] const OwnDisk& disk() const { return disk_; }
  [[nodiscard]] bool IsAllDurable() const {
    return output_.persist.empty() && disk_.unfinished_batches() == 0;
  }

  friend bool operator==(const Outbox&, const Outbox&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, Outbox& o, unsigned /*version*/) {
    ar& Named("own_disk", o.disk_) & Named("marked", o.marked_) & Named("output", o.output_);
  }

 private:
  NodeId self_;
  OwnDisk disk_;
  Slot marked_;  // the newest ChosenMark handed out
  Output output_;
};

}  // namespace paxos::detail
