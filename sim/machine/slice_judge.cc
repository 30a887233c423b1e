#include "sim/machine/slice_judge.h"

#include <algorithm>
#include <utility>

#include "paxos/check.h"
#include "sim/judges/violation.h"

namespace paxos::sim::detail {

const Levels& SliceJudge::LevelsOfLog() const {
  return node_->replica().learner().position().levels;
}

void SliceJudge::OnBegin(Instant now, Waiting waiting) {
  PAXOS_CHECK("INV-39", !since_ && !node_->failed(), self_);
  since_ = now;
  waiting_ = waiting;
  levels_ = LevelsOfLog();
  needs_users_ = machine_.NeedsUsers(levels_);
}

void SliceJudge::Work(const std::function<void()>& work) {
  work_ = SliceWork::kQuestions;  // which do nothing if their clients have gone
  last_command_.reset();
  is_working_ = true;
  work();
  is_working_ = is_allowed_ = false;
}

void SliceJudge::End(Instant now, const std::function<void()>& then) {
  const Instant begun = std::exchange(since_, std::nullopt).value();
  then();
  if (const DiskState* database = machine_.disk_state(); database && !database->failure().ok())
    return;
  const bool switches = std::exchange(last_work_, work_) != work_;
  const bool has_passed_others =
      work_ == SliceWork::kQuestions ? waiting_.commands : waiting_.questions;
  PAXOS_CHECK("INV-40", !has_passed_others || switches == (begun >= share_end_),
              Verbatim{"commands and questions do not take turns"}, self_, begun, share_end_);
  if (switches) share_end_ = begun + last_length_;
  last_length_ = now - begun;
  if (work_ == SliceWork::kQuestions) in_questions_ += last_length_;
}

void SliceJudge::OnUse() const {
  PAXOS_CHECK("INV-39", !since_ || is_working_ || is_judge_looking_,
              Verbatim{"the loop uses the machine during a slice"}, self_);
}

void SliceJudge::TakeAllowance() {
  PAXOS_CHECK("INV-39", is_working_ && is_allowed_, Verbatim{"work outside a slice"}, self_);
  is_allowed_ = false;
}

void SliceJudge::OnCommand(const ApplyContext& context) {
  CheckContext(context);
  if (node_ == nullptr) return;
  TakeAllowance();
  work_ = SliceWork::kBacklog;
  const std::optional<ApplyContext> before = std::exchange(last_command_, context);
  if (plain_ == nullptr) return;
  const CommandIndex last = before ? before->index : plain_->chosen().log().applied(self_);
  PAXOS_CHECK("INV-10", context.index == last.next(), self_, context.index, last);
  if (before && before->levels != context.levels) plain_->Hit(MachineMark::kLevelRisesInSlice);
}

void SliceJudge::CheckContext(const ApplyContext& context) const {
  if (plain_ == nullptr) return;
  const GlobalLog& log = plain_->chosen().log();
  PAXOS_CHECK("INV-8", context.index <= log.last_index(), self_, context.index);
  const GlobalLog::Numbered& chosen = log.Find(context.index);
  PAXOS_CHECK("INV-8", context.log_time == chosen.log_time, self_, context.index, context.log_time,
              chosen.log_time);
  PAXOS_CHECK("U1", context.levels == chosen.levels, self_, context.index, context.levels,
              chosen.levels);
  plain_->OnContext(self_, context);
}

void SliceJudge::OnQuestion(const Levels& levels) {
  TakeAllowance();
  Levels expected = since_ ? levels_ : LevelsOfLog();
  if (const DiskState* database = machine_.disk_state())
    expected.machine = std::min(expected.machine, database->MigratedLevel());
  PAXOS_CHECK("U1", levels == expected, self_, levels, expected);
}

void SliceJudge::OnSave() {
  if (is_judge_looking_) return;
  PAXOS_CHECK("INV-39", is_working_, Verbatim{"a save outside a slice"}, self_);
  work_ = SliceWork::kBacklog;
}

void SliceJudge::OnTurnEnd(const paxos::detail::ApplyScheduler& scheduler) const {
  PAXOS_CHECK("INV-39", scheduler.TryAccess().has_value() == !since_, self_);
  PAXOS_CHECK("INV-39", node_->IsMachineLent() == since_.has_value(), self_);
  const std::optional<bool> told = scheduler.NeedsUsers();
  if (since_ && levels_ != LevelsOfLog())
    PAXOS_CHECK("U1", !told, self_, levels_, LevelsOfLog());
  else
    PAXOS_CHECK("U1", told == (since_ ? needs_users_ : machine_.NeedsUsers(LevelsOfLog())), self_);
}

std::string SliceJudge::SnapshotOf(const SessionTable& table) const {
  is_judge_looking_ = true;
  std::string state = table.Snapshot();
  is_judge_looking_ = false;
  return state;
}

}  // namespace paxos::sim::detail
