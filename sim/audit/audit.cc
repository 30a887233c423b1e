#include "sim/audit/audit.h"

#include <fmt/format.h>

namespace paxos::sim {

MachineAudit::MachineAudit(const Workload& workload, const GlobalLog& log, std::uint64_t seed)
    : machine_(workload.audited()),
      restores_(workload.KeepsSnapshots() ? Restores::kInRounds : Restores::kNever),
      is_on_disk_(workload.IsOnDisk()),
      log_(log),
      seed_(seed) {}

ApplyContext MachineAudit::ContextOf(CommandIndex index) const {
  const GlobalLog::Numbered& command = log_.Find(index);
  return {index, command.log_time, command.levels};
}

std::string MachineAudit::CommandLine(CommandIndex index) const {
  return EvidenceLine(fmt::format("at index={}", index.value()),
                      machine_.text_of_command(log_.Find(index).command()));
}

std::string MachineAudit::RepliesLine(std::string_view who, const Applied& applied) const {
  return EvidenceLine(who, "replies " + machine_.text_of_replies(applied));
}

// ---- the trial ------------------------------------------------------------------------------

void MachineAudit::CatchUp() {
  if (!machine_.make) return;
  if (!trial_) trial_.emplace(machine_, restores_, seed_);
  while (replies_.size() < log_.last_index().value()) {
    const CommandIndex index{replies_.size() + 1};
    Random random(Mix(seed_, index.value()));
    questions_.push_back(machine_.draw_question ? machine_.draw_question(random) : "");
    if (const std::optional<Flaw> flaw = Try(*trial_, index)) {
      const bool is_chance = flaw->mistake != Mistake::kThrows && !ShowsAgain(*flaw, index);
      throw ViolationOf({is_chance ? Mistake::kNotDeterministic : flaw->mistake,
                         CommandLine(index) + flaw->evidence});
    }
    replies_.push_back(trial_->replies());
  }
}

std::optional<Flaw> MachineAudit::Try(MachineTrial& trial, CommandIndex index) const {
  try {
    return trial.Take(ContextOf(index), log_.Find(index).command(), questions_[index.value() - 1]);
  } catch (Violation& failed_check) {
    failed_check.what += CommandLine(index);
    throw;
  }
}

// A machine that is only seldom random may be so in a restored copy first.
bool MachineAudit::ShowsAgain(const Flaw& flaw, CommandIndex index) const {
  MachineTrial again(machine_, restores_, seed_);
  for (CommandIndex before{1}; before < index; ++before) {
    if (Try(again, before)) return false;
  }
  return Try(again, index) == flaw;
}

void MachineAudit::Conclude() const {
  if (!machine_.make) return;
  const std::unique_ptr<StateMachine> later = machine_.make();
  for (CommandIndex index{1}; index.value() <= replies_.size(); ++index) {
    const Applied applied = later->Apply(ContextOf(index), log_.Find(index).command());
    const Applied& first = replies_[index.value() - 1];
    if (applied == first) continue;
    throw ViolationOf({Mistake::kNotDeterministic, CommandLine(index) +
                                                       RepliesLine("a plain copy", first) +
                                                       RepliesLine("a copy, later", applied)});
  }
}

// ---- the nodes ------------------------------------------------------------------------------

void MachineAudit::OnRestored(NodeId node, const SnapshotInfo& snapshot) {
  restored_[node] = snapshot.position.last_index;
}

// A node that cannot restore would only say that its disk is damaged.
void MachineAudit::OnSnapshotTaken(NodeId /*node*/, const SnapshotInfo& snapshot,
                                   const std::string& state) {
  const CommandIndex index = snapshot.position.last_index;
  const bool is_hollow = is_on_disk_ && state.empty();
  if (!trial_ || index <= tried_snapshot_ || is_hollow) return;
  tried_snapshot_ = index;
  if (const std::optional<Flaw> flaw = trial_->TrySnapshot(state))
    throw ViolationOf({flaw->mistake, CommandLine(index) + flaw->evidence});
}

// What is applied out of turn is left to GlobalLog, which knows the rule for it.
void MachineAudit::OnApply(NodeId node, const ApplyContext& context, const Applied& applied) {
  const CommandIndex index = context.index;
  if (index > log_.last_index() || index != log_.After(log_.applied(node))) return;
  const ApplyContext expected = ContextOf(index);
  if (context.log_time != expected.log_time || context.levels != expected.levels) return;
  if (log_.CountUpTo(index) > replies_.size()) return replies_.push_back(applied);
  const Applied& first = replies_[index - log_.first_index()];
  if (applied == first) return;
  const auto restored = restored_.find(node);
  const std::string past = restored == restored_.end()
                               ? "was not restored"
                               : fmt::format("was restored behind {}", restored->second.value());
  throw ViolationOf(
      {Mistake::kNodesDiffer, CommandLine(index) +
                                  RepliesLine(trial_ ? "a plain copy" : "the first node", first) +
                                  RepliesLine(fmt::format("node={}", node.value()), applied) +
                                  EvidenceLine("this node", past)});
}

}  // namespace paxos::sim
