// The last two steps of a node's turn: gives the chosen commands to the state machine in log order
// [C2], and reports each outcome together with the reply to its command.
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "paxos/output.h"
#include "paxos/reply_checks.h"
#include "paxos/state_machine.h"

namespace paxos {
class NodeEvents;
class Replica;
}  // namespace paxos

namespace paxos::detail {

class Applier {
 public:
  Applier(StateMachine& machine, NodeEvents& events)
      : machine_(machine), disk_(machine.disk_state()), events_(events) {}

  // The state machine has been restored from `snapshot`.
  void GoOnBehind(const SnapshotInfo& snapshot);
  // A start replays the slots behind `applied`. Their replies are not compared with the peers'.
  void BeginReplay(Slot applied) { applied_ = applied; }
  void Replay(Replica& replica, const Delivery& delivery);
  void EndReplay() { has_replayed_ = true; }

  // Returns the outcomes that are left to report: all, unless
  // ReplicaOptions::reports_while_applying. Calls `save` at the mark of the snapshot to be taken.
  std::span<const Done> Apply(Replica& replica, const Output& output,
                              const std::function<void()>& save);
  void Report(const Done& done);

  // [K3] The machine's database has failed. Nothing is applied or reported from then on.
  [[nodiscard]] bool HasFailed() const { return disk_ != nullptr && !disk_->failure().ok(); }
  [[nodiscard]] Status failure() const;

  [[nodiscard]] bool has_replayed() const { return has_replayed_; }
  // The state machine reflects everything up to here, and the digest covers all that it replied.
  [[nodiscard]] Slot applied() const { return applied_; }
  [[nodiscard]] const ReplyDigest& reply_digest() const { return reply_digest_; }

 private:
  struct Reply {
    CommandIndex index{};
    std::optional<std::string> text{};
  };

  void ApplyDelivery(Replica& replica, const Delivery& delivery, std::span<const Done>& unreported);
  void ReportReplied(std::span<const Done>& unreported);

  StateMachine& machine_;
  const DiskState* disk_;  // null: the state is in memory
  NodeEvents& events_;
  bool has_replayed_ = false;
  Slot applied_;
  ReplyDigest reply_digest_;
  std::vector<Reply> replies_;  // of one Apply, so that Report finds them by index
};

}  // namespace paxos::detail
