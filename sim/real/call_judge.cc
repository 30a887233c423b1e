#include "sim/real/call_judge.h"

#include <fmt/format.h>

#include <algorithm>

#include "net/service/epoch.h"
#include "paxos/disk_state.h"
#include "sim/machine/checked_machine.h"
#include "sim/machine/words.h"
#include "sim/real/os/memory.h"

namespace paxos::sim::real {
namespace {

const std::string& Caller() { return os::kernel().scheduler.running().process->name; }

bool AreSame(const CallOutcome& one, const CallOutcome& other) {
  return one.reply == other.reply &&
         std::ranges::equal(one.late, other.late, [](const LateReply& a, const LateReply& b) {
           return a.session == b.session && a.seq == b.seq && a.payload == b.payload;
         });
}

}  // namespace

void CallJudge::Fail(std::string_view tag, const std::string& what) const {
  world_.Fail(tag, world_.InGroup(group_) + what);
}

std::string CallJudge::TextOf(const Request& request) const {
  return fmt::format("the {} {}, sent at {} ms,",
                     request.what == Payload::kCall ? "call" : "question",
                     MachineWords(test_).Of(request.what, request.bytes),
                     request.sent.time_since_epoch() / milliseconds{1});
}

std::string CallJudge::TextOf(CommandIndex index, const Step& step) const {
  const std::string at = " at index " + std::to_string(index.value());
  if (!step.input.request) return "a tick, a cancellation or the end of a session" + at;
  return TextOf(requests_.at(*step.input.request)) + at;
}

std::string CallJudge::TextOf(const CallOutcome& outcome) const {
  const MachineWords words(test_);
  std::string text = outcome.reply ? words.Of(Payload::kReply, *outcome.reply) : "nothing";
  for (const LateReply& each : outcome.late)
    text += ", and to a waiting call " + words.Of(Payload::kReply, each.payload);
  return text;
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
  if (call.sent < excused_until_) return reply.has_value();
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
  if (call.told != *reply)
    Fail("DIFFERS", "to " + TextOf(call) + " the machine has replied " +
                        TextOf(CallOutcome{call.told}) + ", but " + Caller() + " is told " +
                        TextOf(CallOutcome{*reply}));
  call.answered = World::now();
  acknowledged_ = std::max(acknowledged_, call.last);
  Group& group = world_.groups[group_];
  group.called_at = std::max(group.called_at, call.sent);
  ++world_.counts.calls;
  return true;
}

bool CallJudge::OnAnswer(Id id, const Result<std::string>& answer) {
  const os::InKernel in_kernel;
  if (!answer) return answer.error().code() == ErrorCode::kInvalidArgument;
  Request& question = requests_.at(id);
  if (question.sent < excused_until_) return true;
  question.answered = World::now();
  question.told = *answer;
  question.last = log_.empty() ? CommandIndex{} : log_.rbegin()->first;
  ++world_.counts.answers;
  return true;
}

// ---- restores -----------------------------------------------------------------------------------

// A leader that is left may answer for as long as its lease lasts.
void CallJudge::OnLost(CommandIndex saved) {
  const os::InKernel in_kernel;
  excused_until_ = World::now() + seconds{1};
  restored_from_.push_back(saved);
  log_.erase(log_.upper_bound(saved), log_.end());
  waiting_.clear();
  acknowledged_ = std::min(acknowledged_, saved);
  for (Request& each : requests_)
    if (each.what == Payload::kQuestion && each.last > saved) each.answered.reset();
}

bool CallJudge::IsBeyondBackup(CommandIndex index) const {
  constexpr std::uint64_t kOfAnEpoch = service::detail::FirstOfEpoch(1);
  return std::ranges::any_of(restored_from_, [index](CommandIndex saved) {
    return index > saved && index.value() / kOfAnEpoch == saved.value() / kOfAnEpoch;
  });
}

// ---- copies of the state machine ----------------------------------------------------------------

void CallJudge::OnInput(const ApplyContext& command, std::size_t number, const Input& input) {
  const os::InKernel in_kernel;
  if (IsBeyondBackup(command.index)) return;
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

void CallJudge::OnOutput(CommandIndex index, std::size_t number, const CallOutcome& outcome) {
  const os::InKernel in_kernel;
  if (world_.violation || IsBeyondBackup(index)) return;
  Step& step = log_.at(index).steps.at(number);
  if (step.output) return CheckSame(index, step, Caller(), outcome);
  step.output = outcome;
  step.server = Caller();
  OnFirstOutput(index, step);
}

void CallJudge::OnThrown(CommandIndex index, std::size_t number, const std::string& exception) {
  const os::InKernel in_kernel;
  if (world_.violation || IsBeyondBackup(index)) return;
  Fail("THROWS", "for " + TextOf(index, log_.at(index).steps.at(number)) + ", the machine on " +
                     Caller() + " throws " + exception);
}

void CallJudge::CheckSame(CommandIndex index, const Step& step, const std::string& who,
                          const CallOutcome& outcome) const {
  if (!step.output || AreSame(*step.output, outcome)) return;
  Fail("DIFFERS",
       fmt::format("to {}, {} replies {}, but {} had replied {}. The machine is not deterministic, "
                   "or its snapshot or database has lost something. SimulateMachine may name the "
                   "cause",
                   TextOf(index, step), who, TextOf(outcome), step.server, TextOf(*step.output)));
}

void CallJudge::OnFirstOutput(CommandIndex index, const Step& step) {
  const Input& input = step.input;
  if (input.request) {
    Request& call = requests_.at(*input.request);
    OnApplied(call, index);
    call.told = step.output->reply;
    if (!call.told) waiting_[*input.call] = *input.request;
  } else if (input.call) {
    waiting_.erase(*input.call);
  }
  for (const LateReply& late : step.output->late) {
    const auto waiting = waiting_.extract({late.session, late.seq});
    if (!waiting) continue;
    Request& call = requests_.at(waiting.mapped());
    if (call.is_refused)
      Fail("DOUBLED",
           TextOf(call) + " gets a reply, but its client was told that it had no effect");
    call.told = late.payload;
    call.last = index;
  }
}

void CallJudge::OnApplied(Request& call, CommandIndex index) {
  if (call.first != CommandIndex{})
    Fail("DOUBLED", fmt::format("{} is applied at the indexes {} and {}", TextOf(call),
                                call.first.value(), index.value()));
  if (call.is_refused)
    Fail("DOUBLED", TextOf(call) + " is applied, though its client was told that it had no effect");
  call.first = call.last = index;
}

// ---- the end ------------------------------------------------------------------------------------

void CallJudge::Replay(const std::function<std::unique_ptr<ServiceMachine>()>& make) const {
  std::vector<const Request*> open;
  for (const Request& each : requests_)
    if (each.what == Payload::kQuestion && each.answered) open.push_back(&each);
  MachineTest<> test = test_;
  test.make = make;
  CheckedMachine checked(test);
  // A question changes nothing, but a database must be told of it.
  const auto state = [&]() -> ServiceMachine& {
    return const_cast<ServiceMachine&>(checked.machine());
  };
  AskDue(open, state(), {}, {});
  for (const auto& [index, command] : log_) {
    for (const Step& step : command.steps) {
      CheckSame(index, step, "a machine that has run through the whole log",
                step.input.give(checked));
      if (!checked.broken_rule().empty())
        return Fail("CHECK", TextOf(index, step) + " breaks the rule: " + checked.broken_rule());
    }
    std::vector<EmittedEvent> unread;
    checked.TakeEvents(unread);
    AskDue(open, state(), index, command.levels);
    if (world_.violation) return;
  }
}

// [U1] A server's log may be at a higher level than its state. A question may fail in a state in
// which no server was asked it.
bool CallJudge::MayAnswer(ServiceMachine& machine, Levels levels, const Request& question) const {
  DiskState* const database = machine.disk_state();
  for (const auto highest = std::max(test_.level, levels.machine); levels.machine <= highest;
       ++levels.machine) {
    bool is_told = false;
    if (database != nullptr) database->BeginQuestion();
    try {
      is_told = machine.AnswerAtLevels(levels, question.bytes) == question.told;
    } catch (...) {
      is_told = false;
    }
    if ((database == nullptr || database->EndQuestion().ok()) && is_told) return true;
  }
  return false;
}

// Each question is placed at the first state that explains it, which leaves the most room for later
// questions. `open` is in the order of sending.
void CallJudge::AskDue(std::vector<const Request*>& open, ServiceMachine& machine,
                       CommandIndex index, const Levels& levels) const {
  Time first_open_answer = kEndOfTime;
  for (auto at = open.begin(); at != open.end();) {
    const Request& question = **at;
    if (question.first > index || question.sent > first_open_answer) return;
    if (MayAnswer(machine, levels, question)) {
      at = open.erase(at);
      continue;
    }
    if (question.last <= index)
      return Fail(
          "STALE",
          fmt::format("{} got the answer {}. No state from index {} to {} gives that, or "
                      "earlier questions have seen a later state",
                      TextOf(question), MachineWords(test_).Of(Payload::kAnswer, *question.told),
                      question.first.value(), question.last.value()));
    first_open_answer = std::min(first_open_answer, *question.answered);
    ++at;
  }
}

}  // namespace paxos::sim::real
