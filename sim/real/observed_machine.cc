#include "sim/real/observed_machine.h"

#include <cstring>
#include <thread>

#include "paxos/disk_state.h"
#include "sim/audit/mistakes.h"
#include "sim/world/hash.h"

namespace paxos::sim::real {
namespace {

std::string_view WithoutId(std::string_view call) {
  return call.substr(0, call.size() - sizeof(CallJudge::Id));
}

class ObservedMachine final : public ServiceMachine {
 public:
  ObservedMachine(std::unique_ptr<ServiceMachine> machine, CallJudge* judge, bool emits_ids)
      : real_(std::move(machine)), judge_(judge), emits_ids_(emits_ids) {
    if (shapes_are_own_ && judge_ != nullptr) judge_->OnShapes();
  }

  // ---- what changes the state
  void BeforeCommand(const ApplyContext& context) override {
    command_ = context;
    inputs_ = 0;
    if (shapes_are_own_ && judge_ != nullptr)
      judge_->OnOwnShapes(context.levels, real_->UnderstoodLevel());
    Give(Function::kBefore, static_cast<std::uint64_t>(context.log_time.time_since_epoch().count()),
         [context](SessionStateMachine& to) {
           to.BeforeCommand(context);
           return CallOutcome{};
         });
  }
  CallOutcome Apply(const CallContext& context, std::string_view bytes) override {
    CallJudge::Id id = 0;
    std::memcpy(&id, bytes.data() + WithoutId(bytes).size(), sizeof id);
    if (emits_ids_) Emit(kKeyOfIds, std::to_string(id));
    const auto give = [context, call = std::string(WithoutId(bytes)),
                       user = std::string(context.user)](SessionStateMachine& to) {
      CallContext with_user = context;
      with_user.user = user;
      return to.Apply(with_user, call);
    };
    return Give(Function::kApply, Mix(HashOf(bytes), context.seq), give,
                std::pair(context.session, context.seq), id);
  }
  std::vector<LateReply> OnCancel(const CallContext& context, std::uint64_t target) override {
    const auto give = [context, target, user = std::string(context.user)](SessionStateMachine& to) {
      CallContext with_user = context;
      with_user.user = user;
      return CallOutcome{.late = to.OnCancel(with_user, target)};
    };
    return Give(Function::kCancel, target, give, std::pair(context.session, target)).late;
  }
  std::vector<LateReply> OnSessionsEnd(const ApplyContext& context,
                                       const std::vector<SessionId>& ended) override {
    return Give(Function::kEnd, ended.size(),
                [context, ended](SessionStateMachine& to) {
                  return CallOutcome{.late = to.OnSessionsEnd(context, ended)};
                })
        .late;
  }
  std::vector<LateReply> OnSessionsExpire(const ApplyContext& context,
                                          const std::vector<SessionId>& ended) override {
    return Give(Function::kExpire, ended.size(),
                [context, ended](SessionStateMachine& to) {
                  return CallOutcome{.late = to.OnSessionsExpire(context, ended)};
                })
        .late;
  }
  std::vector<LateReply> OnTick(const ApplyContext& context) override {
    return Give(Function::kTick, 0,
                [context](SessionStateMachine& to) {
                  return CallOutcome{.late = to.OnTick(context)};
                })
        .late;
  }
  void OnNewShapes(std::string_view agreed) override {
    NoteShapes(agreed);
    Give(
        Function::kShapes, HashOf(agreed),
        [shapes = std::string(agreed)](SessionStateMachine& to) {
          to.OnNewShapes(shapes);
          return CallOutcome{};
        },
        {}, {}, std::string(agreed));
  }

  // ---- the rest is passed on
  [[nodiscard]] std::string Shapes() const override { return real_->Shapes(); }
  [[nodiscard]] const paxos::detail::OwnShapes* own_shapes() const override {
    return real_->own_shapes();
  }
  [[nodiscard]] Status CheckShapes(std::string_view agreed) const override {
    return real_->CheckShapes(agreed);
  }
  void UseShapes(std::string_view agreed) override {
    NoteShapes(agreed);
    real_->UseShapes(agreed);
  }
  [[nodiscard]] std::string Answer(std::string_view question) const override {
    return real_->Answer(question);
  }
  [[nodiscard]] std::string AnswerAtLevels(const Levels& levels,
                                           std::string_view question) const override {
    NoteThread();
    return real_->AnswerAtLevels(levels, question);
  }
  [[nodiscard]] std::optional<bool> CanRead(std::uint32_t level,
                                            std::string_view call) const override {
    return real_->CanRead(level, WithoutId(call));
  }
  [[nodiscard]] bool MeansUnreadable(std::string_view reply) const override {
    return real_->MeansUnreadable(reply);
  }
  [[nodiscard]] bool NeedsUsers(const Levels& at) const override {
    NoteThread();
    return real_->NeedsUsers(at);
  }
  [[nodiscard]] std::uint32_t UnderstoodLevel() const override { return real_->UnderstoodLevel(); }
  [[nodiscard]] bool HasEqualSnapshots() const override { return real_->HasEqualSnapshots(); }
  void TellMistakesTo(const std::function<void(const std::string&)>& tell) override {
    real_->TellMistakesTo(tell);
  }
  [[nodiscard]] std::optional<LogTime> NextTickDue() const override {
    NoteThread();
    return real_->NextTickDue();
  }
  [[nodiscard]] bool IsRevoked(SessionId id) const override { return real_->IsRevoked(id); }
  [[nodiscard]] bool MayRevoke() const override {
    NoteThread();
    return real_->MayRevoke();
  }
  [[nodiscard]] std::size_t WeightOf(SessionId id) const override { return real_->WeightOf(id); }
  bool DropsStrayReply(const LateReply& reply) override { return real_->DropsStrayReply(reply); }
  void TakeEvents(std::vector<EmittedEvent>& events) override {
    const std::size_t before = events.size();
    real_->TakeEvents(events);
    if (events.size() > before && judge_ != nullptr) judge_->OnOwnEvents();
    ServiceMachine::TakeEvents(events);
  }
  [[nodiscard]] std::string Snapshot() const override { return real_->Snapshot(); }
  Status Restore(std::string_view snapshot) override { return real_->Restore(snapshot); }
  [[nodiscard]] bool StreamsState() const override { return real_->StreamsState(); }
  Status SaveTo(const FrozenState::Sink& sink) const override { return real_->SaveTo(sink); }
  Status RestoreFrom(StateSource& snapshot) override { return real_->RestoreFrom(snapshot); }
  [[nodiscard]] std::unique_ptr<SessionStateMachine> MakeEmpty() const override {
    return real_->MakeEmpty();
  }
  void Swap(SessionStateMachine& other) override { real_->Swap(other); }
  [[nodiscard]] DiskState* disk_state() override { return real_->disk_state(); }

 private:
  enum class Function : std::uint8_t { kBefore, kApply, kCancel, kEnd, kExpire, kTick, kShapes };

  void NoteThread() const {
    const std::thread::id here = std::this_thread::get_id();
    const std::thread::id last = std::exchange(thread_, here);
    if (judge_ != nullptr && last != std::thread::id{} && last != here) judge_->OnAnotherThread();
  }

  void NoteShapes(std::string_view agreed) {
    shapes_are_own_ = agreed == real_->Shapes();
    if (!agreed.empty() && judge_ != nullptr) judge_->OnShapes();
  }

  // The server stops then, and drops the reply [K3].
  [[nodiscard]] bool HasFailed() const {
    const DiskState* const database = real_->disk_state();
    return database != nullptr && !database->failure().ok();
  }

  CallOutcome Give(Function function, std::uint64_t arguments, const decltype(Input::give)& give,
                   decltype(Input::call) call = {}, std::optional<CallJudge::Id> request = {},
                   decltype(Input::shapes) shapes = {}) {
    if (judge_ == nullptr) return give(*real_);
    NoteThread();
    const std::size_t number = inputs_++;
    judge_->OnInput(command_, number,
                    {Mix(arguments, static_cast<std::uint64_t>(function)), give, call, request,
                     std::move(shapes)});
    try {
      CallOutcome outcome = give(*real_);
      if (!HasFailed()) judge_->OnOutput(command_.index, number, outcome);
      return outcome;
    } catch (...) {
      if (!HasFailed()) judge_->OnThrown(command_.index, number, TextOfException());
      throw;
    }
  }

  const std::unique_ptr<ServiceMachine> real_;
  CallJudge* const judge_;
  const bool emits_ids_;
  bool shapes_are_own_ = real_->Shapes().empty();
  ApplyContext command_;
  std::size_t inputs_ = 0;  // of that command
  mutable std::thread::id thread_;
};

}  // namespace

std::string WithId(std::string call, CallJudge::Id id) {
  return call.append(reinterpret_cast<const char*>(&id), sizeof id);
}

std::unique_ptr<ServiceMachine> Observed(std::unique_ptr<ServiceMachine> machine, CallJudge* judge,
                                         bool emits_ids) {
  return std::make_unique<ObservedMachine>(std::move(machine), judge, emits_ids);
}

}  // namespace paxos::sim::real
