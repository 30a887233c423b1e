#include "sim/real/call_judge.h"

#include <fmt/format.h>

#include <algorithm>

#include "paxos/disk_state.h"
#include "service/common/epoch.h"
#include "sim/machine/checked_machine.h"
#include "sim/machine/new_calls.h"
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

void CallJudge::FailOrNote(std::string_view tag, const std::string& what) const {
  if (world_.has_two_versions && std::ranges::any_of(world_.servers, &Server::has_run_new))
    return world_.NoteDifference(world_.InGroup(group_) + what);
  Fail(tag, what);
}

// Null for the operator's processes.
Server* CallJudge::CallingServer() const {
  const os::Machine* machine = os::kernel().scheduler.running().process->machine;
  const auto server = std::ranges::find(world_.servers, machine, &Server::machine);
  return server == world_.servers.end() ? nullptr : &*server;
}

std::string CallJudge::NameOfCopy() const {
  const Server* server = CallingServer();
  if (server == nullptr || !world_.has_two_versions) return Caller();
  const bool is_new = server->runs == detail::ProgramVersion::kNew;
  return Caller() + (is_new ? " (new version)" : " (former version)");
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
  if (call.sent < excused_until_ || world_.violation) return reply.has_value();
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
  call.heard = *reply;
  if (call.told != *reply && world_.difference.empty())
    Fail("DIFFERS", "to " + TextOf(call) + " the machine has replied " +
                        TextOf(CallOutcome{call.told}) + ", but " + Caller() + " is told " +
                        TextOf(CallOutcome{*reply}));
  call.answered = World::now();
  acknowledged_ = std::max(acknowledged_, call.last);
  acknowledgements_.Add(call.last, World::now());
  Group& group = world_.groups[group_];
  group.called_at = std::max(group.called_at, call.sent);
  ++world_.counts.calls;
  return true;
}

bool CallJudge::OnAnswer(Id id, const Result<std::string>& answer) {
  const os::InKernel in_kernel;
  if (!answer) return answer.error().code() == ErrorCode::kInvalidArgument;
  Request& question = requests_.at(id);
  if (question.sent < excused_until_ || world_.violation) return true;
  question.answered = World::now();
  question.told = *answer;
  question.last = log_.empty() ? CommandIndex{} : log_.rbegin()->first;
  ++world_.counts.answers;
  return true;
}

void CallJudge::OnLocalAnswer(Id id, std::optional<Duration> max_age,
                              const service::LocalAnswer& answer) {
  const os::InKernel in_kernel;
  OnAnswer(id, answer.answer);
  Request& question = requests_.at(id);
  question.is_local = true;
  if (max_age && answer.age.value_or(Duration::max()) > *max_age)
    Fail("STALE", TextOf(question) + " has got an answer that may be older than it has allowed");
  question.first =
      answer.age ? acknowledgements_.LastBefore(question.sent - *answer.age) : CommandIndex{};
  if (answer.age > Duration{}) world_.Hit(RealMark::kLocalRead);
}

// ---- restores -----------------------------------------------------------------------------------

// A leader that is left may answer for as long as its lease lasts.
void CallJudge::OnLost(CommandIndex saved) {
  const os::InKernel in_kernel;
  excused_until_ = World::now() + seconds{1};
  restored_from_.push_back(saved);
  log_.erase(log_.upper_bound(saved), log_.end());
  times_of_day_.ForgetAfter(saved);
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

// ---- disasters ----------------------------------------------------------------------------------

CallJudge::Past CallJudge::PastUpTo(CommandIndex last) const {
  Past past{{log_.begin(), log_.upper_bound(last)}, times_of_day_};
  past.times_of_day.ForgetAfter(last);
  return past;
}

void CallJudge::OnBackup(const std::string& tag, CommandIndex last) {
  const os::InKernel in_kernel;
  files_[tag] = PastUpTo(last);
}

void CallJudge::OnSalvaging() {
  const os::InKernel in_kernel;
  salvaged_.emplace();
}

void CallJudge::OnSalvaged(const Result<service::BackupInfo>& file) {
  const os::InKernel in_kernel;
  Log replayed = std::exchange(salvaged_, std::nullopt).value_or(Log{});
  if (!file) return;
  Past& past = files_[file->tag] = PastUpTo(
      replayed.empty() ? file->last_index : CommandIndex{replayed.begin()->first.value() - 1});
  past.log.merge(replayed);
}

void CallJudge::CheckKeeps(const Log& next, Time until) const {
  for (const auto& [index, command] : log_) {
    for (const Step& step : command.steps) {
      if (!step.input.request) continue;
      const Request& call = requests_.at(*step.input.request);
      const auto kept = next.find(index);
      const auto is_it = [&](const Step& each) { return each.input.request == step.input.request; };
      if (call.answered.value_or(kEndOfTime) < until &&
          (kept == next.end() || std::ranges::none_of(kept->second.steps, is_it)))
        return Fail("FORGOT", TextOf(index, step) + " was acknowledged, and is not restored");
    }
  }
}

void CallJudge::OnReplaced(const std::optional<std::string>& tag, Time keeps_until) {
  const os::InKernel in_kernel;
  if (tag && !files_.contains(*tag))
    return Fail("FORGOT", "the state " + *tag + " is that of no backup and no directory");
  Past past = tag ? files_.at(*tag) : Past{};
  CheckKeeps(past.log, keeps_until);
  log_ = std::move(past.log);
  times_of_day_ = std::move(past.times_of_day);
  waiting_.clear();
  acknowledged_ = log_.empty() ? CommandIndex{} : log_.rbegin()->first;
  for (Request& each : requests_) {
    if (each.what != Payload::kQuestion) continue;
    each.answered.reset();
    each.first = acknowledged_;
  }
  last_call_.reset();
  for (const auto& [index, command] : log_) {
    for (const Step& step : command.steps) {
      if (!step.input.request) continue;
      Request& call = requests_.at(*step.input.request);
      call.first = index;
      call.follows = std::exchange(last_call_, step.input.request);
    }
  }
}

std::string CallJudge::CheckFollows(Id call, std::optional<Id> last, Time since) const {
  const Request& next = requests_.at(call);
  const bool is_next =
      last ? next.follows == last : !next.follows || requests_.at(*next.follows).applied <= since;
  if (is_next) return "";
  const auto event_of = [this](std::optional<Id> id) {
    if (!id) return std::string("no event");
    return fmt::format("the event of call {} (index {})", *id, requests_.at(*id).first.value());
  };
  return world_.InGroup(group_) + "a subscriber has had " + event_of(last) + ", and gets " +
         event_of(call) + ", which follows " + event_of(next.follows);
}

// ---- copies of the state machine ----------------------------------------------------------------

void CallJudge::OnInput(const ApplyContext& command, std::size_t number, const Input& input) {
  const os::InKernel in_kernel;
  if (salvaged_) {
    (*salvaged_)[command.index].levels = command.levels;
    return (*salvaged_)[command.index].steps.push_back({.input = input});
  }
  if (IsBeyondBackup(command.index)) return;
  if (const std::string wrong = times_of_day_.Judge(command); !wrong.empty())
    Fail("U3", "on " + Caller() + ", " + wrong);
  if (input.request) CheckIsNotReplayed(command.index);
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

void CallJudge::CheckIsNotReplayed(CommandIndex index) const {
  Server* const server = CallingServer();
  if (server == nullptr || !world_.has_lone_services || !world_.is_plain()) return;
  server->applied = index;
  if (index <= server->saved && !server->may_find_damage)
    Fail("STOP", fmt::format("{} replays index {} after an orderly stop", Caller(), index.value()));
}

void CallJudge::OnOutput(CommandIndex index, std::size_t number, const CallOutcome& outcome) {
  const os::InKernel in_kernel;
  if (world_.violation || IsBeyondBackup(index)) return;
  Step& step = (salvaged_ ? *salvaged_ : log_).at(index).steps.at(number);
  if (step.output) return CheckSame(index, step, NameOfCopy(), outcome);
  step.output = outcome;
  step.server = NameOfCopy();
  if (!salvaged_) OnFirstOutput(index, step);
}

void CallJudge::OnThrown(CommandIndex index, std::size_t number, const std::string& exception) {
  const os::InKernel in_kernel;
  if (world_.violation || IsBeyondBackup(index)) return;
  const Step& step = (salvaged_ ? *salvaged_ : log_).at(index).steps.at(number);
  Fail("THROWS",
       "for " + TextOf(index, step) + ", the machine on " + Caller() + " throws " + exception);
}

void CallJudge::OnAnotherThread() const {
  const os::InKernel in_kernel;
  if (world_.has_lone_services) Fail("THREAD", Caller() + " calls its machine on a second thread");
}

void CallJudge::OnOwnShapes(const Levels& levels, std::uint32_t understood) {
  std::optional<Time>& upgraded_at = world_.groups[group_].upgraded_at;
  const Server* server = CallingServer();
  if (!upgraded_at && server != nullptr && server->runs == detail::ProgramVersion::kNew &&
      levels.machine >= std::max(test_.level, understood))
    upgraded_at = World::now();
}

void CallJudge::CheckSame(CommandIndex index, const Step& step, const std::string& who,
                          const CallOutcome& outcome) const {
  if (!step.output || AreSame(*step.output, outcome)) return;
  const char* const advice =
      world_.has_two_versions
          ? "Calls of the former version must keep their replies until the level rises"
          : "The machine is not deterministic, or its snapshot or database has lost something";
  FailOrNote(
      "DIFFERS",
      fmt::format("to {}, {} replies {}, but {} had replied {}. {}. SimulateMachine may name "
                  "the cause",
                  TextOf(index, step), who, TextOf(outcome), step.server, TextOf(*step.output),
                  advice));
}

void CallJudge::OnFirstOutput(CommandIndex index, const Step& step) {
  const Input& input = step.input;
  if (input.request) {
    Request& call = requests_.at(*input.request);
    OnApplied(call, index);
    call.follows = std::exchange(last_call_, input.request);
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
  call.applied = World::now();
}

// ---- the end ------------------------------------------------------------------------------------

std::vector<const CallJudge::Request*> CallJudge::AnsweredQuestions() const {
  std::vector<const Request*> questions;
  for (const Request& each : requests_)
    if (each.what == Payload::kQuestion && each.answered) questions.push_back(&each);
  std::ranges::stable_partition(questions, &Request::is_local);
  return questions;
}

void CallJudge::Replay(const MachineTest<>& test) const {
  std::vector<const Request*> open = AnsweredQuestions();
  CheckedMachine checked(test);
  std::optional<detail::NewCalls> new_calls;
  if (test.former.make) new_calls.emplace(test);
  // A question changes nothing, but a database must be told of it.
  const auto ask_due = [&](CommandIndex index, const Levels& levels) {
    const std::string stale =
        AskDue(open, const_cast<ServiceMachine&>(checked.machine()), index, levels);
    if (!stale.empty()) FailOrNote("STALE", stale);
  };
  ask_due({}, {});
  for (const auto& [index, command] : log_) {
    for (const Step& step : command.steps) {
      const CallOutcome outcome = step.input.give(checked);
      CheckSame(index, step, "a machine that has run through the whole log", outcome);
      if (world_.violation || !world_.difference.empty()) return;
      if (!checked.broken_rule().empty())
        return Fail("CHECK", TextOf(index, step) + " breaks the rule: " + checked.broken_rule());
      if (!new_calls || !step.input.request) continue;
      using enum detail::NewCalls::Fate;
      const auto fate = new_calls->FateOf(requests_.at(*step.input.request).bytes, outcome,
                                          command.levels, checked.agreed_shapes());
      if (fate == kRefusedTooLong)
        Fail("U3", TextOf(index, step) + " is refused after the upgrade");
      if (fate == kRefused) world_.Hit(RealMark::kNewCallRefused);
      if (fate == kServed) world_.Hit(RealMark::kNewCallServed);
    }
    std::vector<EmittedEvent> unread;
    checked.TakeEvents(unread);
    ask_due(index, command.levels);
  }
}

// The latest upgrade first. No later one helps with what the former version has got wrong.
Status CallJudge::FindContradiction(const MachineTest<>& test) const {
  CommandIndex last_of_former = log_.empty() ? CommandIndex{} : log_.rbegin()->first;
  Contradiction latest;
  while (const std::optional<Contradiction> found = UpgradeAfter(last_of_former, test)) {
    if (found->at >= latest.at) latest = *found;
    if (last_of_former == CommandIndex{}) {
      return {ErrorCode::kForeign,
              "Whenever the upgrade is taken to have happened, it contradicts "
              "what a client was told. At best, " +
                  latest.what};
    }
    const auto next = log_.lower_bound(std::min(last_of_former, found->at));
    last_of_former = next == log_.begin() ? CommandIndex{} : std::prev(next)->first;
  }
  return Status::Ok();
}

std::optional<CallJudge::Contradiction> CallJudge::UpgradeAfter(CommandIndex last_of_former,
                                                                const MachineTest<>& test) const {
  std::vector<const Request*> open = AnsweredQuestions();
  std::unique_ptr<ServiceMachine> machine = test.former.make();
  std::map<std::pair<SessionId, std::uint64_t>, const Request*> calls;
  std::string agreed;
  bool is_upgraded = false;
  std::string wrong = AskDue(open, *machine, {}, {});
  const auto compare = [&](const Request* call, const std::string& reply) {
    if (call != nullptr && call->heard && call->heard != reply)
      wrong = TextOf(*call) + " got " + TextOf({call->heard}) + " in place of " + TextOf({reply});
  };
  for (const auto& [index, command] : log_) {
    if (index > last_of_former && !std::exchange(is_upgraded, true)) {
      const std::unique_ptr<ServiceMachine> former = std::exchange(machine, test.make());
      if (!machine->CheckShapes(agreed).ok() || !machine->Restore(former->Snapshot()).ok())
        return Contradiction{index, "the new version refuses the state of the former one"};
      machine->UseShapes(agreed);
    }
    for (const Step& step : command.steps) {
      agreed = step.input.shapes.value_or(agreed);
      if (step.input.shapes && !machine->CheckShapes(agreed).ok())
        return Contradiction{index, "a version refuses the shapes in the log"};
      if (step.input.request) calls[*step.input.call] = &requests_.at(*step.input.request);
      const CallOutcome outcome = step.input.give(*machine);
      if (step.input.request && outcome.reply) compare(calls[*step.input.call], *outcome.reply);
      for (const LateReply& late : outcome.late)
        compare(calls[{late.session, late.seq}], late.payload);
    }
    if (wrong.empty()) wrong = AskDue(open, *machine, index, command.levels);
    if (!wrong.empty()) return Contradiction{index, wrong};
  }
  return std::nullopt;
}

// [U1] A server's log may be at a higher level than its state. A question may fail in a state in
// which no server was asked it.
bool CallJudge::MayAnswer(ServiceMachine& machine, Levels levels, const Request& question) const {
  // A server that does not know a question says so, which contradicts nothing.
  const Time upgraded_at = world_.groups[group_].upgraded_at.value_or(kEndOfTime);
  if (world_.has_two_versions && question.sent < upgraded_at &&
      machine.MeansUnreadable(*question.told))
    return true;
  DiskState* const database = machine.disk_state();
  for (const auto highest = std::max({test_.level, machine.UnderstoodLevel(), levels.machine});
       levels.machine <= highest; ++levels.machine) {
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
// questions. `open` has the local ones, which keep no order, and then the others as they were sent.
std::string CallJudge::AskDue(std::vector<const Request*>& open, ServiceMachine& machine,
                              CommandIndex index, const Levels& levels) const {
  Time first_open_answer = kEndOfTime;
  for (auto at = open.begin(); at != open.end();) {
    const Request& question = **at;
    if (question.first > index || question.sent > first_open_answer) {
      if (!question.is_local) break;
      ++at;
      continue;
    }
    if (MayAnswer(machine, levels, question)) {
      at = open.erase(at);
      continue;
    }
    if (question.last <= index)
      return fmt::format(
          "{} got the answer {}. No state from index {} to {} gives that, or "
          "earlier questions have seen a later state",
          TextOf(question), MachineWords(test_).Of(Payload::kAnswer, *question.told),
          question.first.value(), question.last.value());
    if (!question.is_local) first_open_answer = std::min(first_open_answer, *question.answered);
    ++at;
  }
  return "";
}

}  // namespace paxos::sim::real
