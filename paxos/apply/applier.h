// The last two steps of a node's turn: gives the commands of the backlog to the state machine [C2]
// until the slice is over, and reports each outcome together with the reply to its command.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "paxos/apply/backlog.h"
#include "paxos/compare/divergence.h"
#include "paxos/compare/reply_checks.h"
#include "paxos/output.h"
#include "paxos/state_machine.h"

namespace paxos {
class NodeEvents;
class Replica;
}  // namespace paxos

namespace paxos::detail {

// What a checkpoint or a save gives. The state is null unless the step saves.
using Saved = Result<std::unique_ptr<FrozenState>>;

// Runs the state machine outside the node's turns (session/apply_scheduler.h). The next Drain takes
// the results in as if it had called the machine itself, so events and replies have one path.
class MachineOwner {
 public:
  virtual ~MachineOwner() = default;
  // How long the machine has worked on questions, in all.
  [[nodiscard]] virtual Duration TimeInQuestions(Instant now) const = 0;
  // When the running slice began; kNever: none runs. Only then may the node take results.
  [[nodiscard]] virtual Instant busy_since() const = 0;
  virtual Applied* TakeApplied() = 0;  // the next command's result, or null
  virtual std::optional<Saved> TakeSaved() = 0;
};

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

  // See Node::ExpectReplies.
  void Expect(const ReplyCheck& earlier, Status refusal) {
    expected_ = {earlier.index, ReplyDigest(earlier.replies), std::move(refusal)};
  }

  // See Node::SliceBy.
  void SliceBy(std::function<bool(Instant)> is_over) { is_slice_over_ = std::move(is_over); }
  void BeginTurn(Instant now) { turn_ = now; }
  [[nodiscard]] bool IsSliceOver() const {
    return has_replayed_ && is_slice_over_ && is_slice_over_(turn_);
  }

  // From here on it applies nothing in ApplyAndReport, and takes the owner's results.
  void SetOwner(MachineOwner& owner) { owner_ = &owner; }
  [[nodiscard]] MachineOwner* owner() const { return owner_; }
  [[nodiscard]] bool IsLent() const { return owner_ != nullptr && owner_->busy_since() != kNever; }
  // In the owner's slice: applies the backlog's next slots. `is_over` is asked before each command.
  void ApplyAhead(std::span<const Delivery> slots, const std::function<bool()>& is_over,
                  std::vector<Applied>& results) const;

  // Applies up to the backlog's next StateStep, and reports. False: it could do nothing.
  bool ApplyAndReport(Replica& replica, Backlog& backlog);
  [[nodiscard]] bool has_reports_left() const { return has_reports_left_; }

  // [K3] [U2] The machine's database has failed, or its replies are not the expected ones. Nothing
  // is applied or reported from then on.
  [[nodiscard]] bool HasFailed() const {
    return has_other_replies_ || (!IsLent() && HasDatabaseFailed());
  }
  [[nodiscard]] Status failure() const;

  [[nodiscard]] bool has_replayed() const { return has_replayed_; }
  // The state machine reflects everything up to here, and the digest covers all that it replied.
  [[nodiscard]] Slot applied() const { return applied_; }
  [[nodiscard]] const ReplyDigest& reply_digest() const { return reply_digest_; }
  [[nodiscard]] OwnReplies replies() const { return {last_index_, reply_digest_.value(), leader_}; }

 private:
  struct Reply {
    CommandIndex index{};
    std::optional<std::string> text{};
  };

  struct Expected {
    CommandIndex index{};
    ReplyDigest digest{};
    Status refusal{};
  };

  // True: all of it is applied. `backlog` is null in a replay.
  bool ApplyRestOf(Replica& replica, const Delivery& delivery, Backlog* backlog);
  [[nodiscard]] bool HasDatabaseFailed() const {
    return disk_ != nullptr && !disk_->failure().ok();
  }
  [[nodiscard]] Applied ApplyCommand(const Delivery& delivery, std::size_t place) const;
  void ReportReplied(Backlog& backlog);
  void ReportWhatIsReady(Backlog& backlog);
  [[nodiscard]] bool IsReady(const Done& done, const Backlog& backlog) const;
  void Report(const Done& done);

  StateMachine& machine_;
  const DiskState* disk_;  // null: the state is in memory
  NodeEvents& events_;
  bool has_replayed_ = false;
  Slot applied_;
  std::size_t begun_ = 0;  // so many commands of the next slot are applied too
  CommandIndex last_index_;
  NodeId leader_;          // that has proposed that command
  CommandIndex compared_;  // last, for a change of leader
  ReplyDigest reply_digest_;
  Expected expected_;
  bool has_other_replies_ = false;
  std::vector<Reply> replies_;  // until their outcomes are reported, which find them by index
  std::function<bool(Instant)> is_slice_over_;
  MachineOwner* owner_ = nullptr;
  Instant turn_{};
  bool has_reports_left_ = false;  // the slice has ended at a read
  bool has_worked_ = false;
};

}  // namespace paxos::detail
