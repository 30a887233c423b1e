#include "sim/history/call_order.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "sim/audit/audited_machine.h"
#include "sim/audit/mistakes.h"
#include "sim/world/hash.h"

namespace paxos::sim {
namespace {

// [U1] A history does not say at which level a question was answered.
bool MayAnswer(const ServiceMachine& machine, const Exchange& question) {
  if (machine.Answer(question.asked) == question.told) return true;
  for (Levels at; at.machine < machine.UnderstoodLevel(); ++at.machine)
    if (machine.AnswerAtLevels(at, question.asked) == question.told) return true;
  return false;
}

class CommandsAsCalls final : public ServiceMachine {
 public:
  explicit CommandsAsCalls(std::unique_ptr<StateMachine> machine) : machine_(std::move(machine)) {}
  CallOutcome Apply(const CallContext& context, std::string_view call) override {
    return {machine_->Apply({context.index, context.log_time, context.levels}, call).reply, {}};
  }
  [[nodiscard]] std::string Answer(std::string_view /*question*/) const override { return {}; }
  [[nodiscard]] std::string Snapshot() const override { return machine_->Snapshot(); }
  Status Restore(std::string_view snapshot) override { return machine_->Restore(snapshot); }

 private:
  std::unique_ptr<StateMachine> machine_;
};

enum class Orders : std::uint8_t { kOfTheLog, kAll };

bool IsCall(const Exchange& exchange) { return exchange.kind == Exchange::Kind::kCall; }

// One search: its operations, and the model that LinearizabilitySearch asks for.
class CallSearch {
 public:
  struct State {
    std::string snapshot{};
    // So no call leaves the state as it is. The search would take such a call at once, which is
    // wrong for one that writes the value that is there already.
    std::uint64_t calls = 0;
    friend bool operator==(const State&, const State&) = default;
  };

  CallSearch(const CallHistory& history, const CallModel& make, Orders orders)
      : history_(history), make_(make), orders_(orders), doubt_(history.beyond_calls) {
    for (const Exchange& each : history.exchanges) {
      const bool may_matter = IsCall(each) && (orders == Orders::kAll || each.context);
      if (each.returned || may_matter) exchanges_.push_back(&each);
      if (IsCall(each) && each.context) places_[each.context->index] = 0;
    }
    std::stable_sort(exchanges_.begin(), exchanges_.end(),
                     [](const Exchange* a, const Exchange* b) { return a->invoked < b->invoked; });
    std::uint64_t place = 0;
    for (auto& each : places_) each.second = place++;
  }

  CallOrder Run(std::uint64_t steps_max) {
    std::vector<Interval> intervals;
    intervals.reserve(exchanges_.size());
    for (const Exchange* each : exchanges_)
      intervals.push_back({each->invoked, each->returned.value_or(kEndOfTime)});
    LinearizabilitySearch<CallSearch> search(*this, intervals);
    const Linearizable verdict = search.Run(steps_max);
    if (verdict == Linearizable::kYes) return {verdict, "", search.steps()};
    const std::string stuck = TextOfExchange(*exchanges_.at(search.stuck_at()));
    if (!doubt_.empty())
      return {Linearizable::kUnknown, "calls alone do not tell what happened: " + doubt_,
              search.steps()};
    if (verdict == Linearizable::kNo)
      return {verdict, "no order explains " + stuck, search.steps()};
    return {verdict, "the search was given up, which --steps may change; it got as far as " + stuck,
            search.steps()};
  }

  // ---- the model
  [[nodiscard]] State Initial() const { return {make_()->Snapshot(), 0}; }
  void Take(const State& state, std::size_t operation, std::vector<State>& next) const {
    const Exchange& exchange = *exchanges_[operation];
    if (!MayBeNext(state, exchange)) return;
    const std::unique_ptr<ServiceMachine> machine = make_();
    if (const Status status = machine->Restore(state.snapshot); !status.ok()) {
      doubt_ = "Restore refuses a snapshot: " + status.ToString();
    } else if (!IsCall(exchange)) {
      if (MayAnswer(*machine, exchange)) next.push_back(state);
    } else if (Fits(*machine, exchange, state.calls + 1)) {
      next.push_back({machine->Snapshot(), state.calls + 1});
    }
  }
  [[nodiscard]] static Time DeadlineOf(const State& /*state*/) { return kEndOfTime; }
  [[nodiscard]] static std::uint64_t FingerprintOf(const State& state) {
    return HashOf(state.snapshot);
  }

 private:
  [[nodiscard]] bool MayBeNext(const State& state, const Exchange& exchange) const {
    if (orders_ == Orders::kAll || !IsCall(exchange)) return true;
    return exchange.context && places_.at(exchange.context->index) == state.calls;
  }

  // Applies the call as the `number`-th one.
  bool Fits(ServiceMachine& machine, const Exchange& call, std::uint64_t number) const {
    const CallContext context = call.context.value_or(
        CallContext{CommandIndex{number}, LogTime{}, SessionId{call.client}, number});
    machine.BeforeCommand({context.index, context.log_time, context.levels, context.time_of_day});
    const CallOutcome outcome = machine.Apply(context, call.asked);
    if (!outcome.reply || !outcome.late.empty()) doubt_ = "a call waits for another one";
    return !call.returned || outcome.reply == call.told;
  }

  [[nodiscard]] std::string TextOfExchange(const Exchange& exchange) const {
    return fmt::format("line {}, where client {} is told {} for {}",
                       &exchange - history_.exchanges.data() + 2, exchange.client,
                       QuotedBytes(exchange.told), QuotedBytes(exchange.asked));
  }

  const CallHistory& history_;
  const CallModel& make_;
  Orders orders_;
  std::vector<const Exchange*> exchanges_;        // in the order of their asking
  std::map<CommandIndex, std::uint64_t> places_;  // of the calls in the log, from 0
  mutable std::string doubt_;                     // why a failed search would prove nothing
};

}  // namespace

CallModel ModelOfCommands(std::function<std::unique_ptr<StateMachine>()> make) {
  return [make = std::move(make)] { return std::make_unique<CommandsAsCalls>(make()); };
}

CallOrder FindCallOrder(const CallHistory& history, const CallModel& model,
                        std::uint64_t steps_max) {
  try {
    const CallOrder of_log = CallSearch(history, model, Orders::kOfTheLog).Run(steps_max);
    if (of_log.verdict == Linearizable::kYes) return of_log;
    CallOrder any = CallSearch(history, model, Orders::kAll).Run(steps_max);
    any.steps += of_log.steps;
    return any;
  } catch (...) {  // whatever the machine throws
    return {Linearizable::kUnknown, "the state machine throws: " + TextOfException(), 0};
  }
}

}  // namespace paxos::sim
