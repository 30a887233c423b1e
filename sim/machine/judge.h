// Runs the machine once, plainly, over the chosen log, and compares what clients are told with it.
// It takes a command when the first node applies it.
//
// INV-7 each call that is applied was sent by a client. INV-11 it is applied once, its client is
// told the reply of that one time, and a call that was withdrawn has none. INV-20 the answer to a
// question is that of a state between its asking and its answer. CHECK the user's own rules.
// T1 a renewal that a server confirms before it is applied finds its session alive.
// U3 with two versions, the plain run is that of the new one. So no reply and no answer of either
// version contradicts what a client was told. See also new_calls.h and time_of_day_judge.h.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "paxos/session/requests.h"
#include "paxos/session/table.h"
#include "sim/history/call_history.h"
#include "sim/judges/acknowledgements.h"
#include "sim/machine/checked_machine.h"
#include "sim/machine/events.h"
#include "sim/machine/marks.h"
#include "sim/machine/new_calls.h"
#include "sim/machine/time_of_day_judge.h"
#include "sim/machine/words.h"
#include "sim/world/cluster.h"

namespace paxos::sim {

class MachineJudge final : public Observer {
 public:
  // Names a call or a question: its place in the history.
  using Ticket = std::size_t;

  // `test` must outlive it.
  MachineJudge(const MachineTest<>& test, const SessionTableOptions& sessions);

  // ---- before the run. Both must outlive it.
  void Attach(const Cluster& cluster) { cluster_ = &cluster; }
  void WriteInto(CallHistory& history) { history_ = &history; }

  // ---- from the clients
  Ticket OnAsked(ClientId client, Exchange::Kind kind, std::string payload);
  void OnSent(Ticket call, const CallKey& key) { tickets_.emplace(key, call); }
  void OnTold(Ticket ticket, const std::string& told);
  // The client was told that the call has no effect.
  void OnWithdrawn(Ticket call);
  // The client has died, or was told that the outcome is unknown.
  void OnGivenUp(Ticket ticket);

  // A server has told a client the result of a command that it has not applied yet.
  void OnToldAhead(CommandIndex index, const SessionResult& result);

  // A node's machine is given this.
  void OnContext(NodeId node, const ApplyContext& context);

  // With two versions: the plain run has any shapes, and has the level and shapes of the new one.
  [[nodiscard]] bool HasShapes() const {
    return detail::HasShapes(table_.terms(), new_calls_->former());
  }
  [[nodiscard]] bool IsUpgraded() const {
    return new_calls_->AreDue(levels_, machine_.agreed_shapes());
  }
  [[nodiscard]] const Invariants& chosen() const { return cluster_->invariants(); }
  [[nodiscard]] const detail::EventJudge& events() const { return events_; }
  // The last command whose reply a client has.
  [[nodiscard]] CommandIndex acknowledged() const { return acknowledgements_.last(); }
  [[nodiscard]] Time now() const { return cluster_->now(); }
  // [R2] A server says that its state, which is that after command `state`, had this age at
  // `asked`.
  void CheckAge(CommandIndex state, std::optional<Duration> age, Time asked) const;

  void OnApply(NodeId node, const ApplyContext& context, const Applied& applied) override;

  struct Totals {
    std::uint64_t calls = 0;  // that were applied
    std::uint64_t replies = 0;
    std::uint64_t answers = 0;
  };
  [[nodiscard]] const Totals& totals() const { return totals_; }
  [[nodiscard]] const MarkSet& marks() const { return marks_; }
  [[nodiscard]] MarkSet& batch_marks() { return batch_marks_; }
  [[nodiscard]] const MarkSet& batch_marks() const { return batch_marks_; }
  [[nodiscard]] std::size_t sessions() const { return table_.size(); }
  // The machine that runs through, and how far it is.
  [[nodiscard]] const ServiceMachine& machine() const { return machine_.machine(); }
  [[nodiscard]] CommandIndex applied() const { return applied_; }
  void Hit(MachineMark mark) { marks_.Hit(static_cast<std::size_t>(mark)); }

 private:
  struct Fate {
    std::optional<std::string> reply{};
    bool is_withdrawn = false;
    bool is_given_up = false;
    bool may_meet_former = false;
  };

  void OnCallMade(const MadeCall& call);
  void JudgeNewCall(const MadeCall& call);
  void OnOtherCommand(const std::string& command, const Applied& applied);
  void JudgeExpiries(const Applied& applied);
  void JudgeRenewalsAhead();
  void OnLateReply(const SessionReply& late);
  void KeepReply(Ticket call, const std::string& reply);
  void JudgeAnswer(Ticket question, const std::string& told);
  void TryDamaged(const MadeCall& call) const;
  [[nodiscard]] std::set<std::string> AnswersTo(const std::string& question) const;
  [[nodiscard]] std::string EvidenceOfBreach() const;
  [[nodiscard]] std::string TextOfCall(const MadeCall& call) const;

  const MachineTest<>& test_;
  MachineWords words_;
  CheckedMachine machine_;
  SessionTable table_;
  detail::EventJudge events_;
  std::optional<detail::NewCalls> new_calls_;
  detail::TimeOfDayJudge times_of_day_;
  Acknowledgements acknowledgements_;
  const Cluster* cluster_ = nullptr;
  CallHistory own_history_;
  CallHistory* history_ = &own_history_;
  CommandIndex applied_{};
  std::vector<Fate> fates_;  // by ticket
  std::map<CallKey, Ticket> tickets_;
  std::map<Ticket, std::set<std::string>> answers_;  // that each open question may get
  std::set<SessionId> renewed_;                      // while nothing went wrong
  std::set<std::pair<CommandIndex, SessionId>> renewals_;
  std::set<std::pair<CommandIndex, SessionId>> told_ahead_;  // and not judged yet
  Levels levels_;                                            // of the last command
  Totals totals_;
  MarkSet marks_;
  MarkSet batch_marks_;
};

}  // namespace paxos::sim
