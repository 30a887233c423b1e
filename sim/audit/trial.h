// Gives the same commands to several copies of a state machine, and compares what they do:
//
//   plain      is never restored, and says what is right
//   twin       the same: it differs if the machine is not deterministic
//   restored   is new in each round, from plain's snapshot: it differs if that leaves something out
//   reused     rests for a round, and then restores an empty machine's snapshot and plain's: it
//              differs if Restore leaves something of the state before
//   unsaved    takes no snapshot: it differs if taking one changes the state
//
// Replies, answers and the time of the next tick are compared after each command, and snapshots at
// the end of each round.
// Rounds grow with the log, so all their snapshots together cost a small multiple of the last one.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "sim/audit/audited_machine.h"
#include "sim/audit/mistakes.h"

namespace paxos::sim {

enum class Restores : std::uint8_t { kNever, kInRounds };

class MachineTrial {
 public:
  // `machine` must outlive it. The same seed gives the same rounds.
  MachineTrial(const AuditedMachine& machine, Restores restores, std::uint64_t seed);

  // Commands come in the order of their indexes, from 1 on. After a flaw the trial is over.
  // `question` is asked after the command, if the machine answers questions.
  [[nodiscard]] std::optional<Flaw> Take(const ApplyContext& context, std::string_view command,
                                         std::string_view question);
  // Restores a snapshot that a node took, in a new machine.
  [[nodiscard]] std::optional<Flaw> TrySnapshot(const std::string& snapshot);
  // Of the last command.
  [[nodiscard]] const Applied& replies() const { return replies_; }

 private:
  struct Copy {
    Mistake mistake{};  // that it shows if it differs
    std::string_view name{};
    std::unique_ptr<StateMachine> machine{};
  };

  template <class Act>
  std::optional<Flaw> Guarded(Act act);
  void CompareReplies(Copy& copy, const ApplyContext& context, std::string_view command);
  void CompareAnswers(const Copy& copy, std::string_view question);
  void CompareTicks(const Copy& copy);
  void EndRound();
  void RestoreReused(const std::string& snapshot);
  void Restore(StateMachine& machine, const std::string& snapshot);
  void CompareStates(const Copy& copy, const StateMachine& right, const std::string& snapshot);
  void CompareWithoutSnapshots(const Copy& copy, Mistake mistake);
  [[nodiscard]] std::string ShownState(const StateMachine& machine) const;

  const AuditedMachine& machine_;
  Restores restores_;
  std::uint64_t seed_;
  std::unique_ptr<StateMachine> plain_;
  Copy twin_{Mistake::kNotDeterministic, "another copy"};
  Copy restored_{Mistake::kSnapshotLeavesOut, "a restored copy"};
  Copy reused_{Mistake::kRestoreKeeps, "a used, restored copy"};
  Copy unsaved_{Mistake::kSavingChanges, "a copy never saved"};
  bool is_reused_resting_ = true;
  CommandIndex round_end_{1};
  Applied replies_;
  std::string answer_;         // plain's, after the last command
  const char* function_ = "";  // of the machine, which runs
};

}  // namespace paxos::sim
