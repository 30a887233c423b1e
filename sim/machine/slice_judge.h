// Judges who uses the state machine of one process, when, and with which arguments.
//
// INV-39 During a slice, only the slice uses the machine. Commands, questions and saves run in no
//        other place, and none after the slice is over.
// INV-40 While commands and questions both wait, each side goes on for as long as the other side's
//        last slice took.
// INV-8, U1  The machine gets the log time and the levels that the chosen log has for the command.
//        A question gets the levels of the log, or those that the database has migrated to.
#pragma once

#include <optional>
#include <string>

#include "paxos/session/apply_scheduler.h"
#include "sim/machine/judge.h"

namespace paxos::sim::detail {

enum class SliceWork : std::uint8_t { kBacklog, kQuestions };

class SliceJudge {
 public:
  // What waits when a slice begins.
  struct Waiting {
    bool commands = false;
    bool questions = false;
  };

  // `machine` is not guarded. Without `plain`, nothing is compared with the chosen log.
  SliceJudge(NodeId self, ServiceMachine& machine, MachineJudge* plain)
      : self_(self), machine_(machine), plain_(plain) {}

  // The replay is over.
  void OnStarted(const Node& node) { node_ = &node; }

  // ---- from the executor. Without one, the whole Drain is the work, and there is no begin or end.
  void OnBegin(Instant now, Waiting waiting);
  void Work(const std::function<void()>& work);
  void OnAllowed() { is_allowed_ = true; }
  void End(Instant now, const std::function<void()>& then);
  // What has begun was no slice, but an absence of the machine's thread.
  void EndAbsence(const std::function<void()>& then) {
    since_.reset();
    then();
  }

  // ---- from the machine
  void OnUse() const;
  void OnCommand(const ApplyContext& context);
  void CheckContext(const ApplyContext& context) const;
  void OnQuestion(const Levels& levels);
  void OnSave();
  // A checkpoint may fail at its note, before the save.
  void OnNote() { work_ = SliceWork::kBacklog; }

  void OnTurnEnd(const paxos::detail::ApplyScheduler& scheduler) const;
  // Other judges may look at any time.
  [[nodiscard]] std::string SnapshotOf(const SessionTable& table) const;

  // None: no slice is with the executor.
  [[nodiscard]] std::optional<Instant> since() const { return since_; }
  // How long all slices of questions have taken that the executor has ended.
  [[nodiscard]] Duration in_questions() const { return in_questions_; }
  // What the running slice has done so far.
  [[nodiscard]] SliceWork work() const { return work_; }
  [[nodiscard]] const std::optional<ApplyContext>& last_command() const { return last_command_; }

 private:
  [[nodiscard]] const Levels& LevelsOfLog() const;
  void TakeAllowance();

  const NodeId self_;
  ServiceMachine& machine_;
  MachineJudge* const plain_;
  const Node* node_ = nullptr;
  mutable bool is_judge_looking_ = false;
  bool is_working_ = false;
  bool is_allowed_ = false;
  // ---- the running slice
  std::optional<Instant> since_;
  Waiting waiting_;
  Levels levels_;
  bool needs_users_ = false;
  SliceWork work_ = SliceWork::kQuestions;
  std::optional<ApplyContext> last_command_;
  // ---- earlier slices
  SliceWork last_work_ = SliceWork::kBacklog;
  Duration last_length_{};
  Duration in_questions_{};
  Instant share_end_{};
};

}  // namespace paxos::sim::detail
