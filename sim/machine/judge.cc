#include "sim/machine/judge.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "paxos/check.h"
#include "sim/audit/mistakes.h"
#include "sim/faults/clock_swarm.h"
#include "sim/faults/damage.h"

namespace paxos::sim {

MachineJudge::MachineJudge(const MachineTest<>& test, const SessionTableOptions& sessions)
    : test_(test),
      words_(test),
      machine_(test),
      table_(sessions, machine_),
      events_(sessions.event_bytes_max) {
  if (test.former.make) new_calls_.emplace(test);
}

// ---- from the clients -----------------------------------------------------------------------

MachineJudge::Ticket MachineJudge::OnAsked(ClientId client, Exchange::Kind kind,
                                           std::string payload) {
  const Ticket ticket = fates_.size();
  fates_.push_back({.may_meet_former = new_calls_ && !IsUpgraded()});
  if (kind == Exchange::Kind::kQuestion) answers_[ticket] = AnswersTo(payload);
  history_->exchanges.push_back({kind, client.value(), std::move(payload), cluster_->now()});
  return ticket;
}

void MachineJudge::OnTold(Ticket ticket, const std::string& told) {
  Exchange& exchange = history_->exchanges[ticket];
  exchange.returned = cluster_->now();
  exchange.told = told;
  if (exchange.kind == Exchange::Kind::kQuestion) return JudgeAnswer(ticket, told);
  ++totals_.replies;
  const std::optional<std::string>& reply = fates_[ticket].reply;
  PAXOS_CHECK("INV-11", reply == told, exchange.client, exchange.asked, told, reply);
  acknowledgements_.Add(exchange.context->index, now());
}

// The only slack is what clocks can hide. Their drift is for the server to allow for.
void MachineJudge::CheckAge(CommandIndex state, std::optional<Duration> age, Time asked) const {
  const FaultClasses& classes = cluster_->swarm().classes;
  const std::optional<Duration> missed_for = acknowledgements_.MissedFor(state, asked);
  if (!age || !missed_for || classes.Has(FaultClass::kBadClock)) return;
  Duration slack = classes.Has(FaultClass::kCoarse) ? 10 * kGranuleMax : Duration{};
  if (classes.Has(FaultClass::kSuspend)) slack += seconds{3};
  PAXOS_CHECK("R2", *missed_for <= *age + slack, state, *age, *missed_for);
}

void MachineJudge::JudgeAnswer(Ticket question, const std::string& told) {
  ++totals_.answers;
  const std::set<std::string> possible = std::move(answers_.at(question));
  answers_.erase(question);
  if (possible.size() > 1) Hit(MachineMark::kQuestionMeetsChange);
  if (possible.contains(told)) return;
  if (fates_[question].may_meet_former && machine().MeansUnreadable(told)) return;
  const std::string& asked = history_->exchanges[question].asked;
  std::string evidence = EvidenceLine("the question", words_.Of(Payload::kQuestion, asked)) +
                         EvidenceLine("its answer", words_.Of(Payload::kAnswer, told));
  for (const std::string& each : possible)
    evidence += EvidenceLine("a state gives", words_.Of(Payload::kAnswer, each));
  throw ViolationOf({Mistake::kAnswerOfNoState, evidence});
}

void MachineJudge::OnWithdrawn(Ticket call) {
  Hit(MachineMark::kCallWithdrawn);
  fates_[call].is_withdrawn = true;
  PAXOS_CHECK("INV-11", !fates_[call].reply, history_->exchanges[call].asked, fates_[call].reply);
}

void MachineJudge::OnGivenUp(Ticket ticket) {
  fates_[ticket].is_given_up = true;
  answers_.erase(ticket);
}

// ---- the plain run --------------------------------------------------------------------------

void MachineJudge::OnApply(NodeId /*node*/, const ApplyContext& context,
                           const Applied& /*applied*/) {
  if (context.index <= applied_) return;
  applied_ = context.index;
  levels_ = context.levels;
  const Command& command = cluster_->invariants().log().Find(context.index).command();
  const bool watches_state = history_ != &own_history_ && history_->beyond_calls.empty();
  const std::string state = watches_state ? machine_.Snapshot() : "";
  const std::size_t calls = machine_.calls().size();

  const Applied applied = table_.Apply(context, command);
  if (const auto numbering = table_.terms().numbering(); numbering.last_inherited)
    events_.ShiftBy(numbering.first - numbering.last_inherited->value());
  events_.OnEmitted(context.index, machine_.TakeEmitted());
  if (machine_.calls().size() > calls) {
    OnCallMade(machine_.calls().back());
  } else {
    OnOtherCommand(command, applied);
    if (watches_state && machine_.Snapshot() != state)
      history_->beyond_calls = "the state changes at " + words_.OfCommand(command);
  }
  for (const SessionReply& late : applied.session_replies) OnLateReply(late);
  for (auto& [question, possible] : answers_)
    possible.merge(AnswersTo(history_->exchanges[question].asked));
  JudgeRenewalsAhead();
}

void MachineJudge::OnCallMade(const MadeCall& call) {
  ++totals_.calls;
  const CallContext& context = call.context;
  const auto ticket = tickets_.find({context.session, context.seq});
  PAXOS_CHECK("INV-7", ticket != tickets_.end(), context.index, call.payload);
  Exchange& exchange = history_->exchanges[ticket->second];
  PAXOS_CHECK("INV-7", exchange.asked == call.payload, context.index, call.payload);
  PAXOS_CHECK("INV-11", !exchange.context, context.index, exchange.context->index);
  exchange.context = context;
  if (!machine_.broken_rule().empty())
    throw ViolationOf({Mistake::kBreaksOwnRule, EvidenceOfBreach()});
  if (fates_[ticket->second].is_given_up) Hit(MachineMark::kEffectAfterGivingUp);
  call.reply ? KeepReply(ticket->second, *call.reply) : Hit(MachineMark::kCallWaits);
  std::erase_if(renewed_, [this](SessionId id) { return machine().IsRevoked(id); });
  if (new_calls_) JudgeNewCall(call);
  TryDamaged(call);
}

void MachineJudge::JudgeNewCall(const MadeCall& call) {
  using enum detail::NewCalls::Fate;
  const auto fate =
      new_calls_->FateOf(call.payload, {call.reply}, call.context.levels, machine_.agreed_shapes());
  PAXOS_CHECK("U3", fate != kRefusedTooLong, Verbatim{"a call is refused after the upgrade"},
              call.context.index, TextOfCall(call));
  if (fate == kRefused) Hit(MachineMark::kNewCallRefused);
  if (fate == kServed) Hit(MachineMark::kNewCallServed);
}

void MachineJudge::OnContext(NodeId node, const ApplyContext& context) {
  const std::string wrong = times_of_day_.Judge(context);
  PAXOS_CHECK("U3", wrong.empty(), Verbatim{wrong}, node);
}

void MachineJudge::OnOtherCommand(const std::string& command, const Applied& applied) {
  if (!TextOfTerms(command).empty()) return;
  const SessionCommand decoded = *Decode<SessionCommand>(command);
  if (const auto* call = std::get_if<SessionCall>(&decoded)) {
    const auto ticket = tickets_.find({call->session, call->seq});
    if (ticket != tickets_.end() && history_->exchanges[ticket->second].context)
      Hit(MachineMark::kCallRepeated);
  } else if (std::holds_alternative<Tick>(decoded)) {
    if (applied.reply != EncodeResult(SessionsEnded{})) Hit(MachineMark::kSessionExpired);
  } else if (std::holds_alternative<RenewSessions>(decoded)) {
    const SessionResult result = *Decode<SessionResult>(applied.reply.value());
    for (const SessionId id : std::get<SessionsRenewed>(result).alive)
      renewals_.emplace(applied_, id);
  }
  JudgeExpiries(applied);
}

// [T1] However slow the machine is, load alone ends no session that its client has begun to renew.
void MachineJudge::JudgeExpiries(const Applied& applied) {
  if (!applied.reply || !cluster_->quiet().IsSteady()) return renewed_.clear();
  const SessionResult result = *Decode<SessionResult>(*applied.reply);
  if (const auto* renewal = std::get_if<SessionsRenewed>(&result))
    renewed_.insert(renewal->alive.begin(), renewal->alive.end());
  if (const auto* tick = std::get_if<SessionsEnded>(&result)) {
    for (const SessionId session : tick->ended)
      PAXOS_CHECK("T1", !renewed_.contains(session), session);
  }
  std::erase_if(renewed_,
                [this](SessionId id) { return !table_.IsAlive(id) || machine().IsRevoked(id); });
}

void MachineJudge::OnToldAhead(CommandIndex index, const SessionResult& result) {
  PAXOS_CHECK("T1", std::holds_alternative<SessionsRenewed>(result), index, result);
  Hit(MachineMark::kRenewedAhead);
  for (const SessionId id : std::get<SessionsRenewed>(result).alive) told_ahead_.emplace(index, id);
  JudgeRenewalsAhead();
}

void MachineJudge::JudgeRenewalsAhead() {
  while (!told_ahead_.empty() && told_ahead_.begin()->first <= applied_) {
    const auto told = told_ahead_.extract(told_ahead_.begin()).value();
    PAXOS_CHECK("T1", renewals_.contains(told), told.first, told.second);
  }
}

void MachineJudge::OnLateReply(const SessionReply& late) {
  const SessionResult result = *Decode<SessionResult>(late.reply);
  const auto* answered = std::get_if<CallAnswered>(&result);
  if (answered == nullptr) return;
  Hit(MachineMark::kLateReply);
  KeepReply(tickets_.at({late.session, late.seq}), answered->payload);
}

void MachineJudge::KeepReply(Ticket call, const std::string& reply) {
  Fate& fate = fates_[call];
  PAXOS_CHECK("INV-11", !fate.reply && !fate.is_withdrawn, history_->exchanges[call].asked, reply);
  fate.reply = reply;
}

// ---- the user's mistakes --------------------------------------------------------------------

// [U1] A server's log may be at a higher level than its state. SliceJudge checks which one it uses.
std::set<std::string> MachineJudge::AnswersTo(const std::string& question) const {
  try {
    std::set<std::string> answers;
    for (Levels at = levels_; at.machine <= std::max(test_.level, levels_.machine); ++at.machine)
      answers.insert(machine().AnswerAtLevels(at, question));
    return answers;
  } catch (...) {
    throw ViolationOf(
        {Mistake::kThrows, EvidenceLine("the question", words_.Of(Payload::kQuestion, question)) +
                               EvidenceLine("Answer throws", TextOfException())});
  }
}

std::string MachineJudge::TextOfCall(const MadeCall& call) const {
  return words_.Of(Payload::kCall, call.payload) + " -> " +
         (call.reply ? words_.Of(Payload::kReply, *call.reply) : "waits");
}

std::string MachineJudge::EvidenceOfBreach() const {
  constexpr std::size_t kCallsShown = 20;
  const MadeCall& last = machine_.calls().back();
  std::string text =
      EvidenceLine("the rule", machine_.broken_rule()) +
      EvidenceLine(fmt::format("at index={}", last.context.index.value()), TextOfCall(last));
  const std::vector<MadeCall> fewest =
      FewestCallsThatBreak(test_, machine_.broken_rule(), machine_.calls());
  if (fewest.empty()) return text + "\n  Calls alone do not show it: sessions or ticks take part.";
  text += fmt::format("\n  A new machine breaks the rule with {} of the {} calls so far:",
                      fewest.size(), machine_.calls().size());
  const std::size_t first = fewest.size() > kCallsShown ? fewest.size() - kCallsShown : 0;
  if (first > 0) text += "\n    ...";
  for (std::size_t i = first; i < fewest.size(); ++i) text += "\n    " + TextOfCall(fewest[i]);
  return text;
}

// A damaged call and a damaged question, in a spare machine with the present state.
void MachineJudge::TryDamaged(const MadeCall& call) const {
  Random random = cluster_->chance().Of(Subject::kWorkload, 3, call.context.index.value());
  if (!random.Chance(test_.damaged_percent, 100)) return;
  const std::unique_ptr<ServiceMachine> spare = test_.make();
  if (!spare->Restore(machine_.Snapshot()).ok()) return;  // the audit tells of that
  spare->UseShapes(machine_.agreed_shapes());
  const auto damage = [&random](const std::string& bytes) {
    return bytes.empty() ? std::string(1, '\xff') : Damaged(bytes, random.Next());
  };
  const std::string question = test_.draw_question ? damage(test_.draw_question(random)) : "";
  const std::string payload = damage(call.payload);
  CallContext context = call.context;
  ++context.index;
  context.seq += std::uint64_t{1} << 32;  // no call has it
  std::string evidence = EvidenceLine("Answer gets", QuotedBytes(question));
  try {
    if (test_.draw_question) static_cast<void>(spare->Answer(question));
    evidence = EvidenceLine("Apply gets", QuotedBytes(payload));
    spare->BeforeCommand({context.index, context.log_time, context.levels, context.time_of_day});
    spare->Apply(context, payload);
  } catch (const Violation& failed_check) {
    throw ViolationOf(
        {Mistake::kThrowsAtDamage, evidence + EvidenceLine("a check fails", failed_check.what)});
  } catch (...) {
    throw ViolationOf(
        {Mistake::kThrowsAtDamage, evidence + EvidenceLine("it throws", TextOfException())});
  }
}

}  // namespace paxos::sim
