#include "sim/real/call_judge.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/audit/audited_machine.h"
#include "sim/machine/checked_machine.h"
#include "sim/machine/words.h"
#include "sim/real/os/memory.h"

namespace paxos::sim::real {
namespace {

const std::string& Caller() { return os::kernel().scheduler.running().process->name; }

}  // namespace

void CallJudge::Fail(std::string_view tag, const std::string& what) const {
  world_.Fail(tag, fmt::format("in group {}, {}", group_, what));
}

std::string CallJudge::TextOf(const Request& request) const {
  return fmt::format("the {} {}, sent at {} ms,",
                     request.what == Payload::kCall ? "call" : "question",
                     MachineWords(test_).Of(request.what, request.bytes),
                     request.sent.time_since_epoch() / milliseconds{1});
}

// ---- clients ------------------------------------------------------------------------------------

CallJudge::Id CallJudge::OnSent(Payload what, std::string_view bytes) {
  const os::InKernel in_kernel;
  requests_.push_back({.what = what, .bytes = std::string(bytes), .sent = World::now()});
  if (what == Payload::kQuestion) requests_.back().first = acknowledged_;
  return requests_.size() - 1;
}

bool CallJudge::OnReply(Id id, const Result<std::string>& reply) {
  const os::InKernel in_kernel;
  Request& call = requests_.at(id);
  const bool is_applied = call.first != CommandIndex{};
  if (!reply) {
    call.is_refused = !reply.error().MayHaveTakenEffect();
    if (call.is_refused && call.told)
      Fail("DOUBLED", TextOf(call) + " was applied, but " + Caller() + " is told that it had no " +
                          "effect: " + reply.error().message());
    const bool has_waited = is_applied && !call.told;
    return has_waited || reply.error().code() == ErrorCode::kInvalidArgument;
  }
  if (!is_applied) Fail("LOST", TextOf(call) + " is acknowledged, but no server has applied it");
  if (call.told && *call.told != *reply)
    Fail("DIFFERS", TextOf(call) + " got the reply " + QuotedBytes(*call.told) + ", but " +
                        Caller() + " is told " + QuotedBytes(*reply));
  call.answered = World::now();
  acknowledged_ = std::max(acknowledged_, call.first);
  Group& group = world_.groups[group_];
  group.called_at = std::max(group.called_at, call.sent);
  ++world_.counts.calls;
  return true;
}

bool CallJudge::OnAnswer(Id id, const Result<std::string>& answer) {
  const os::InKernel in_kernel;
  if (!answer) return answer.error().code() == ErrorCode::kInvalidArgument;
  Request& question = requests_.at(id);
  question.answered = World::now();
  question.told = *answer;
  question.last = log_.empty() ? CommandIndex{} : log_.rbegin()->first;
  ++world_.counts.answers;
  return true;
}

// ---- copies of the state machine ----------------------------------------------------------------

void CallJudge::OnInput(const ApplyContext& command, std::size_t number, const Input& input) {
  const os::InKernel in_kernel;
  LoggedCommand& logged = log_[command.index];
  const bool is_last = command.index == log_.rbegin()->first;
  if (number == logged.steps.size() && is_last) {
    logged.levels = command.levels;
    logged.steps.push_back({.input = input});
  } else if (number >= logged.steps.size() || logged.steps[number].input.hash != input.hash) {
    Fail("LOST",
         fmt::format("{} applies another command at index {} than was applied before. Calls "
                     "were acknowledged up to index {}",
                     Caller(), command.index.value(), acknowledged_.value()));
  }
}

void CallJudge::OnOutput(CommandIndex index, std::size_t number, std::uint64_t hash) {
  const os::InKernel in_kernel;
  if (world_.violation) return;
  std::optional<std::uint64_t>& output = log_.at(index).steps.at(number).output;
  if (output.value_or(hash) != hash)
    Fail("DIFFERS", fmt::format("{} replies to the command at index {} otherwise than was replied "
                                "before. Its state is wrong, or the machine is not deterministic",
                                Caller(), index.value()));
  output = hash;
}

void CallJudge::OnApplied(Id id, CommandIndex index, const std::optional<std::string>& reply) {
  const os::InKernel in_kernel;
  Request& call = requests_.at(id);
  if (call.first == index) return;
  if (call.first != CommandIndex{})
    Fail("DOUBLED", fmt::format("{} is applied at the indexes {} and {}", TextOf(call),
                                call.first.value(), index.value()));
  if (call.is_refused)
    Fail("DOUBLED", TextOf(call) + " is applied, though its client was told that it had no effect");
  call.first = index;
  call.told = reply;
}

// ---- the end ------------------------------------------------------------------------------------

void CallJudge::Replay(const std::function<std::unique_ptr<ServiceMachine>()>& make) const {
  std::vector<const Request*> open;
  for (const Request& each : requests_)
    if (each.what == Payload::kQuestion && each.answered) open.push_back(&each);
  MachineTest<> test = test_;
  test.make = make;
  CheckedMachine checked(test);
  AskDue(open, checked.machine(), {}, {});
  for (const auto& [index, command] : log_) {
    for (const Step& step : command.steps) {
      const std::uint64_t output = step.input.give(checked);
      if (step.output.value_or(output) != output)
        Fail("DIFFERS",
             fmt::format("the servers' reply to the command at index {} is not that of a "
                         "machine that has run through the whole log",
                         index.value()));
    }
    std::vector<EmittedEvent> unread;
    checked.TakeEvents(unread);
    if (!checked.broken_rule().empty())
      Fail("CHECK", fmt::format("the call at index {} breaks the rule: {}", index.value(),
                                checked.broken_rule()));
    AskDue(open, checked.machine(), index, command.levels);
    if (world_.violation) return;
  }
}

// Each question is placed at the first state that explains it, which leaves the most room for later
// questions. `open` is in the order of sending.
void CallJudge::AskDue(std::vector<const Request*>& open, const ServiceMachine& machine,
                       CommandIndex index, const Levels& levels) const {
  Time first_open_answer = kEndOfTime;
  for (auto at = open.begin(); at != open.end();) {
    const Request& question = **at;
    if (question.first > index || question.sent > first_open_answer) return;
    if (machine.AnswerAtLevels(levels, question.bytes) == question.told) {
      at = open.erase(at);
      continue;
    }
    if (question.last <= index)
      return Fail("STALE",
                  fmt::format("{} got the answer {}. No state from index {} to {} gives that, or "
                              "earlier questions have seen a later state",
                              TextOf(question), QuotedBytes(*question.told), question.first.value(),
                              question.last.value()));
    first_open_answer = std::min(first_open_answer, *question.answered);
    ++at;
  }
}

}  // namespace paxos::sim::real
