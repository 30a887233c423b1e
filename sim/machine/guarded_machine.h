// Stands between a server and its machine, and tells a SliceJudge of every use.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "paxos/disk_state.h"
#include "quorate/machine.h"
#include "sim/machine/slice_judge.h"

namespace paxos::sim::detail {

class GuardedMachine final : public ServiceMachine, private DiskState {
 public:
  // Both must outlive it.
  GuardedMachine(ServiceMachine& real, SliceJudge& judge) : real_(real), judge_(judge) {}

  using OnAnswer = std::function<void(std::string_view question, const std::string& answer)>;
  void WhenAnswering(OnAnswer on_answer) { on_answer_ = std::move(on_answer); }

  void BeforeCommand(const ApplyContext& context) override {
    judge_.OnCommand(context);
    Use().BeforeCommand(context);
  }
  CallOutcome Apply(const CallContext& context, std::string_view call) override {
    judge_.CheckContext({context.index, context.log_time, context.levels, context.time_of_day});
    return Use().Apply(context, call);
  }
  std::vector<LateReply> OnCancel(const CallContext& context, std::uint64_t target) override {
    judge_.CheckContext({context.index, context.log_time, context.levels, context.time_of_day});
    return Use().OnCancel(context, target);
  }
  std::vector<LateReply> OnSessionsEnd(const ApplyContext& context,
                                       const std::vector<SessionId>& ended) override {
    return Use().OnSessionsEnd(context, ended);
  }
  std::vector<LateReply> OnSessionsExpire(const ApplyContext& context,
                                          const std::vector<SessionId>& ended) override {
    return Use().OnSessionsExpire(context, ended);
  }
  std::vector<LateReply> OnTick(const ApplyContext& context) override {
    return Use().OnTick(context);
  }
  bool DropsStrayReply(const LateReply& reply) override { return Use().DropsStrayReply(reply); }
  void TakeEvents(std::vector<EmittedEvent>& events) override { Use().TakeEvents(events); }

  [[nodiscard]] std::string Answer(std::string_view question) const override {
    return Use().Answer(question);
  }
  [[nodiscard]] std::string AnswerAtLevels(const Levels& levels,
                                           std::string_view question) const override {
    judge_.OnQuestion(levels);
    std::string answer = Use().AnswerAtLevels(levels, question);
    if (on_answer_) on_answer_(question, answer);
    return answer;
  }
  [[nodiscard]] std::optional<LogTime> NextTickDue() const override { return Use().NextTickDue(); }
  [[nodiscard]] bool IsRevoked(SessionId id) const override { return Use().IsRevoked(id); }
  [[nodiscard]] bool MayRevoke() const override { return Use().MayRevoke(); }
  [[nodiscard]] std::size_t WeightOf(SessionId id) const override { return Use().WeightOf(id); }
  [[nodiscard]] bool NeedsUsers(const Levels& levels) const override {
    return Use().NeedsUsers(levels);
  }
  [[nodiscard]] std::string Shapes() const override { return Use().Shapes(); }
  // By its contract it may run beside a slice, as when a snapshot is loaded.
  [[nodiscard]] Status CheckShapes(std::string_view agreed) const override {
    return real_.CheckShapes(agreed);
  }
  void UseShapes(std::string_view agreed) override { Use().UseShapes(agreed); }
  void OnNewShapes(std::string_view agreed) override { Use().OnNewShapes(agreed); }

  [[nodiscard]] bool StreamsState() const override { return Use().StreamsState(); }
  [[nodiscard]] std::string Snapshot() const override { return Save().Snapshot(); }
  Status SaveTo(const FrozenState::Sink& sink) const override { return Save().SaveTo(sink); }
  Status Restore(std::string_view snapshot) override { return Use().Restore(snapshot); }
  Status RestoreFrom(StateSource& snapshot) override { return Use().RestoreFrom(snapshot); }
  [[nodiscard]] std::unique_ptr<SessionStateMachine> MakeEmpty() const override {
    return Use().MakeEmpty();
  }
  void Swap(SessionStateMachine& other) override { Use().Swap(other); }
  [[nodiscard]] DiskState* disk_state() override {
    return Use().disk_state() != nullptr ? this : nullptr;
  }

 private:
  [[nodiscard]] ServiceMachine& Use() const {
    judge_.OnUse();
    return real_;
  }
  [[nodiscard]] ServiceMachine& Save() const {
    judge_.OnSave();
    return Use();
  }
  [[nodiscard]] DiskState& Database() const { return *Use().disk_state(); }

  // ---- DiskState
  Status Open(const std::string& directory) override { return Database().Open(directory); }
  Result<std::string> ReadNote() override { return Database().ReadNote(); }
  Status WriteNote(std::string_view note) override {
    judge_.OnNote();
    return Database().WriteNote(note);
  }
  void BeginQuestion() override { Database().BeginQuestion(); }
  Status EndQuestion() override { return Database().EndQuestion(); }
  Status Commit() override { return Save().disk_state()->Commit(); }
  [[nodiscard]] Status failure() const override { return Database().failure(); }
  std::unique_ptr<FrozenState> FreezeCommitted() override { return Database().FreezeCommitted(); }
  std::unique_ptr<LoadedState> PrepareLoad() override { return Database().PrepareLoad(); }
  Status SwitchTo(LoadedState& loaded) override { return Database().SwitchTo(loaded); }
  [[nodiscard]] std::uint32_t MigratedLevel() const override { return Database().MigratedLevel(); }

  ServiceMachine& real_;
  SliceJudge& judge_;
  OnAnswer on_answer_;
};

}  // namespace paxos::sim::detail
