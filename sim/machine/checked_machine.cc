#include "sim/machine/checked_machine.h"

#include <utility>

#include "sim/audit/mistakes.h"
#include "sim/replay/delta_debugging.h"

namespace paxos::sim {
namespace {

// Of all tries together. A count and not a time, so that a seed always prints the same.
constexpr std::size_t kCallsTriedMax = 200'000;

// The calls up to the one that breaks `rule`; none if none does.
std::vector<MadeCall> CallsUpToBreach(const MachineTest<>& test, const std::string& rule,
                                      const std::vector<MadeCall>& calls) {
  CheckedMachine machine(test);
  try {
    for (const MadeCall& call : calls) {
      const CallContext& context = call.context;
      if (*call.agreed_shapes != machine.agreed_shapes()) machine.OnNewShapes(*call.agreed_shapes);
      machine.BeforeCommand({context.index, context.log_time, context.levels, context.time_of_day});
      machine.Apply(context, call.payload);
      if (!machine.broken_rule().empty()) break;
    }
  } catch (...) {
    return {};  // the machine needs a call that was left out
  }
  return machine.broken_rule() == rule ? machine.calls() : std::vector<MadeCall>{};
}

}  // namespace

CallOutcome CheckedMachine::Apply(const CallContext& context, std::string_view payload) {
  CallOutcome outcome = after_->Apply(context, payload);
  calls_.push_back({context, std::string(payload), outcome.reply, agreed_shapes_});
  const std::string reply = outcome.reply.value_or("");
  try {
    if (check_) check_({context, payload, reply, outcome, *before_, *after_, broken_rule_});
  } catch (...) {
    throw ViolationOf({Mistake::kTestThrows,
                       EvidenceLine("your check throws", TextOfException()) +
                           EvidenceLine("at the call", words_.Of(Payload::kCall, payload))});
  }
  before_->Apply(context, payload);
  return outcome;
}

std::vector<LateReply> CheckedMachine::OnCancel(const CallContext& context, std::uint64_t target) {
  before_->OnCancel(context, target);
  return after_->OnCancel(context, target);
}

std::vector<LateReply> CheckedMachine::OnSessionsEnd(const ApplyContext& context,
                                                     const std::vector<SessionId>& ended) {
  before_->OnSessionsEnd(context, ended);
  return after_->OnSessionsEnd(context, ended);
}

std::vector<LateReply> CheckedMachine::OnSessionsExpire(const ApplyContext& context,
                                                        const std::vector<SessionId>& ended) {
  before_->OnSessionsExpire(context, ended);
  return after_->OnSessionsExpire(context, ended);
}

void CheckedMachine::BeforeCommand(const ApplyContext& context) {
  before_->BeforeCommand(context);
  after_->BeforeCommand(context);
}

std::vector<LateReply> CheckedMachine::OnTick(const ApplyContext& context) {
  before_->OnTick(context);
  return after_->OnTick(context);
}

// The judge keeps all of them, and not only the newest, as a table would.
void CheckedMachine::TakeEvents(std::vector<EmittedEvent>& /*events*/) {
  std::vector<EmittedEvent> same;
  before_->TakeEvents(same);
  after_->TakeEvents(emitted_);
}

void CheckedMachine::UseShapes(std::string_view agreed) {
  agreed_shapes_ = std::make_shared<std::string>(agreed);
  before_->UseShapes(agreed);
  after_->UseShapes(agreed);
}

void CheckedMachine::OnNewShapes(std::string_view agreed) {
  agreed_shapes_ = std::make_shared<std::string>(agreed);
  before_->OnNewShapes(agreed);
  after_->OnNewShapes(agreed);
}

Status CheckedMachine::Restore(std::string_view snapshot) {
  if (Status status = before_->Restore(snapshot); !status.ok()) return status;
  return after_->Restore(snapshot);
}

std::vector<MadeCall> FewestCallsThatBreak(const MachineTest<>& test, const std::string& rule,
                                           const std::vector<MadeCall>& calls) {
  std::vector<MadeCall> fewest = CallsUpToBreach(test, rule, calls);
  if (fewest.empty()) return fewest;
  std::size_t tried = 0;
  const auto drop = [&](std::size_t from, std::size_t count) {
    std::vector<MadeCall> rest = fewest;
    const auto begin = rest.begin() + static_cast<std::ptrdiff_t>(from);
    rest.erase(begin, begin + static_cast<std::ptrdiff_t>(count));
    tried += rest.size();
    rest = CallsUpToBreach(test, rule, rest);
    if (rest.empty()) return false;
    fewest = std::move(rest);
    return true;
  };
  Reduce({[&] { return fewest.size(); }, drop, [&] { return tried > kCallsTriedMax; }});
  return fewest;
}

}  // namespace paxos::sim
