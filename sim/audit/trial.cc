#include "sim/audit/trial.h"

#include <utility>
#include <vector>

#include "paxos/base/random.h"
#include "paxos/codec/text_writer.h"

namespace paxos::sim {
namespace {

constexpr std::string_view kPlainCopy = "a plain copy";

}  // namespace

MachineTrial::MachineTrial(const AuditedMachine& machine, Restores restores, std::uint64_t seed)
    : machine_(machine), restores_(restores), seed_(seed), plain_(machine.make()) {
  twin_.machine = machine.make();
  reused_.machine = machine.make();
  if (machine.doubts_saving) unsaved_.machine = machine.make();
}

// The steps below throw the flaw that they find. A failed check within the machine goes on.
template <class Act>
std::optional<Flaw> MachineTrial::Guarded(Act act) {
  try {
    act();
    return std::nullopt;
  } catch (const Flaw& flaw) {
    return flaw;
  } catch (const Violation&) {
    throw;
  } catch (...) {
    return Flaw{Mistake::kThrows,
                EvidenceLine(std::string(function_) + " throws", TextOfException())};
  }
}

std::optional<Flaw> MachineTrial::Take(const ApplyContext& context, std::string_view command,
                                       std::string_view question) {
  std::vector<Copy*> copies{&twin_};
  if (unsaved_.machine) copies.push_back(&unsaved_);
  if (restored_.machine) copies.push_back(&restored_);
  if (!is_reused_resting_) copies.push_back(&reused_);
  return Guarded([&] {
    function_ = "Apply";
    replies_ = plain_->Apply(context, command);
    for (Copy* copy : copies) CompareReplies(*copy, context, command);
    if (machine_.answer) {
      function_ = "Answer";
      answer_ = machine_.answer(*plain_, question);
      for (const Copy* copy : copies) CompareAnswers(*copy, question);
    }
    for (const Copy* copy : copies) CompareTicks(*copy);
    if (context.index == round_end_) EndRound();
  });
}

void MachineTrial::CompareReplies(Copy& copy, const ApplyContext& context,
                                  std::string_view command) {
  const Applied replies = copy.machine->Apply(context, command);
  if (replies == replies_) return;
  throw Flaw{copy.mistake,
             EvidenceLine(kPlainCopy, "replies " + machine_.text_of_replies(replies_)) +
                 EvidenceLine(copy.name, "replies " + machine_.text_of_replies(replies))};
}

void MachineTrial::CompareAnswers(const Copy& copy, std::string_view question) {
  const std::string answer = machine_.answer(*copy.machine, question);
  if (answer == answer_) return;
  throw Flaw{copy.mistake, EvidenceLine(kPlainCopy, machine_.text_of_answer(question, answer_)) +
                               EvidenceLine(copy.name, machine_.text_of_answer(question, answer))};
}

void MachineTrial::CompareTicks(const Copy& copy) {
  if (!machine_.next_tick_due) return;
  function_ = "NextTickDue";
  const std::optional<LogTime> wanted = machine_.next_tick_due(*plain_);
  const std::optional<LogTime> found = machine_.next_tick_due(*copy.machine);
  if (found == wanted) return;
  throw Flaw{copy.mistake, EvidenceLine(kPlainCopy, "NextTickDue returns " + ToText(wanted)) +
                               EvidenceLine(copy.name, "NextTickDue returns " + ToText(found))};
}

// ---- snapshots ------------------------------------------------------------------------------

void MachineTrial::EndRound() {
  const std::uint64_t index = round_end_.value();
  round_end_ = CommandIndex{index + 1 + Mix(seed_ + 1, index) % (8 + index / 2)};
  function_ = "Snapshot";
  const std::string snapshot = plain_->Snapshot();
  CompareStates(twin_, *plain_, snapshot);
  if (unsaved_.machine) CompareWithoutSnapshots(unsaved_, Mistake::kSavingChanges);
  if (restores_ == Restores::kNever) return;
  if (restored_.machine) CompareStates(restored_, *plain_, snapshot);
  if (!is_reused_resting_) CompareStates(reused_, *plain_, snapshot);

  Copy fresh{Mistake::kSnapshotChanges, restored_.name, machine_.make()};
  Restore(*fresh.machine, snapshot);
  CompareStates(fresh, *plain_, snapshot);
  CompareWithoutSnapshots(fresh, Mistake::kRestoredIsUnequal);
  restored_.machine = std::move(fresh.machine);
  CompareTicks(restored_);
  is_reused_resting_ = !is_reused_resting_;
  if (!is_reused_resting_) RestoreReused(snapshot);
}

// The second time as a node does it: in another machine, if there can be one, which is swapped in.
void MachineTrial::RestoreReused(const std::string& snapshot) {
  const std::unique_ptr<StateMachine> empty = machine_.make();
  const std::string of_empty = empty->Snapshot();
  Restore(*reused_.machine, of_empty);
  CompareStates(reused_, *empty, of_empty);

  const std::unique_ptr<StateMachine> other = reused_.machine->MakeEmpty();
  Restore(other ? *other : *reused_.machine, snapshot);
  if (other) reused_.machine->Swap(*other);
  CompareStates(reused_, *plain_, snapshot);
  CompareTicks(reused_);
}

std::optional<Flaw> MachineTrial::TrySnapshot(const std::string& snapshot) {
  return Guarded([&] { Restore(*machine_.make(), snapshot); });
}

void MachineTrial::Restore(StateMachine& machine, const std::string& snapshot) {
  function_ = "Restore";
  const Status status = machine.Restore(snapshot);
  if (!status.ok())
    throw Flaw{Mistake::kRestoreRefuses, EvidenceLine("Restore returns", status.ToString())};
}

// `snapshot` is that of `right`.
void MachineTrial::CompareStates(const Copy& copy, const StateMachine& right,
                                 const std::string& snapshot) {
  function_ = "Snapshot";
  if (!machine_.compares_snapshots || copy.machine->Snapshot() == snapshot) return;
  const std::string wanted = ShownState(right);
  const std::string found = ShownState(*copy.machine);
  throw Flaw{copy.mistake,
             EvidenceLine(kPlainCopy, "has the snapshot " + WhereItDiffers(wanted, found)) +
                 EvidenceLine(copy.name, "has the snapshot " + WhereItDiffers(found, wanted))};
}

// An operator== that compares addresses finds even the twin unequal, and so tells nothing.
void MachineTrial::CompareWithoutSnapshots(const Copy& copy, Mistake mistake) {
  function_ = "same_state";
  if (!machine_.same_state || !machine_.same_state(*plain_, *twin_.machine)) return;
  if (machine_.same_state(*plain_, *copy.machine)) return;
  throw Flaw{mistake, EvidenceLine(copy.name, "is not equal to " + std::string(kPlainCopy))};
}

std::string MachineTrial::ShownState(const StateMachine& machine) const {
  return machine_.shown_state ? machine_.shown_state(machine) : machine.Snapshot();
}

}  // namespace paxos::sim
