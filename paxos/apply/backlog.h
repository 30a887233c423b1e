// What a replica has decided and its state machine has not done yet, in the order of the log:
//
//   [restore]  slot 7  slot 8  save at 8  slot 9 ...      and the outcomes that wait for these
//
// Work waits here because the owner has ended a slice (Node::SliceBy), or because of rule K2: a
// database commits a slot, or switches to a peer's snapshot, only once the log durably reaches so
// far. Voting goes on meanwhile. The replica keeps the backlog short (core/own_machine.h).
#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <span>
#include <vector>

#include "paxos/core/own_machine.h"
#include "paxos/node_status.h"
#include "paxos/output.h"

namespace paxos::detail {

// Work on the whole state, between two slots.
struct StateStep {
  SnapshotInfo at{};
  PersistSeq after{};     // the batch that must be durable first [K2]
  bool restores = false;  // the state is replaced by a loaded snapshot
  bool commits = false;   // a checkpoint
  bool saves = false;     // the state becomes a snapshot
  bool compares = false;  // whose checksum is compared [C4]
};

// The commands that the state machine gets.
std::span<const Command> CommandsOf(const Delivery& delivery);

class Backlog {
 public:
  // Takes the machine's share out of `output`. `issued` is the newest batch of the log.
  void Add(Instant now, Output& output, PersistSeq issued);
  // Before Add: MachineOwner::TimeInQuestions.
  void SetTimeInQuestions(Duration total) { in_questions_ = total; }

  // What the machine does next. At most one of the two is not null.
  [[nodiscard]] const StateStep* NextStep() const;
  [[nodiscard]] const Delivery* NextDelivery() const;
  // NextStep, once the log is durable so far that the step may be taken [K2].
  [[nodiscard]] const StateStep* DueStep(PersistSeq durable) const;
  void PopStep() { steps_.erase(steps_.begin()); }
  void PopDelivery();
  // Appends the next deliveries, up to the next step, until they surely fill a slice.
  void CopyNextDeliveries(std::vector<Delivery>& to) const;
  // Null if the slot is applied, or not delivered yet.
  [[nodiscard]] const Delivery* Find(Slot slot) const;
  [[nodiscard]] const Command* FindCommand(CommandIndex index) const;
  // None unless this node has proposed the command, and its outcome waits here.
  [[nodiscard]] std::optional<ProposalId> ProposalOf(CommandIndex index) const;

  [[nodiscard]] const Done* NextOutcome() const;
  Done PopOutcome();
  // Refusals and the like say nothing about the state, and may pass the outcomes that do.
  std::vector<Done> TakeOutcomesWithoutState();

  [[nodiscard]] bool HasWork() const { return !deliveries_.empty() || !steps_.empty(); }
  [[nodiscard]] bool IsRestoring() const { return !steps_.empty() && steps_.front().restores; }
  [[nodiscard]] OwnMachine summary() const;
  [[nodiscard]] BacklogStatus status(Instant now) const;

 private:
  struct Waiting {
    Delivery delivery{};
    Instant since{};
    std::size_t bytes = 0;
    Duration in_questions_before{};
  };

  std::deque<Waiting> deliveries_;
  std::vector<StateStep> steps_;
  std::deque<Done> outcomes_;
  std::size_t sifted_ = 0;  // so many of the first outcomes are known to need the state
  std::size_t commands_ = 0;
  std::size_t bytes_ = 0;
  Duration in_questions_{};
};

}  // namespace paxos::detail
