#include "sim/locks/judge.h"

#include <algorithm>
#include <utility>

#include "paxos/check.h"
#include "sim/locks/objects/operations.h"
#include "sim/locks/spec/reads.h"
#include "sim/locks/verdict.h"

namespace paxos::sim {

using lockservice::Token;
using lockservice::TokenStanding;

namespace {

// Late replies in order of (session, seq): which of several comes first means nothing.
Applied Sorted(Applied applied) {
  std::sort(applied.session_replies.begin(), applied.session_replies.end(),
            [](const SessionReply& a, const SessionReply& b) {
              return std::pair(a.session, a.seq) < std::pair(b.session, b.seq);
            });
  return applied;
}

std::string TextOf(const std::string& reply) {
  const auto result = Decode<SessionResult>(reply);
  if (!result.has_value()) return "unreadable";
  const auto* answered = std::get_if<CallAnswered>(&*result);
  if (answered == nullptr) return ToText(*result);
  const auto operation = Decode<lockservice::OperationReply>(answered->payload);
  return operation.has_value() ? ToText(*operation) : ToText(*result);
}

// What applying gave, in words.
struct OutcomeText {
  const Applied& applied;
  friend std::string ShortText(const OutcomeText& outcome) {
    std::string text = outcome.applied.reply ? TextOf(*outcome.applied.reply) : "waits";
    for (const SessionReply& late : outcome.applied.session_replies) {
      text += "; to " + std::to_string(late.session.value()) + "/" + std::to_string(late.seq) +
              " " + TextOf(late.reply);
    }
    return text;
  }
};

}  // namespace

void LockJudge::Attach(GlobalLog& log, const EventQueue& queue) {
  queue_ = &queue;
  log_ = &log;
  log.SetListener([this](CommandIndex index, const GlobalLog::Numbered& command) {
    OnCommand(index, command);
  });
}

// ---- the specification moves with G ---------------------------------------------------------

void LockJudge::OnCommand(CommandIndex index, const GlobalLog::Numbered& command) {
  current_ = index;
  CheckToldLogTime(command.log_time);
  const SessionSpec::Outcome outcome =
      spec_.Apply({index, command.log_time, command.levels}, command.command());
  for (LockSpectator* each : spectators_) each->OnCommand(index, command, outcome);
  expected_.push_back(Sorted(AppliedOf(outcome)));
}

void LockJudge::OnLead(NodeId /*node*/, const Ballot& ballot) {
  if (ballot < led_) return;  // elected late, and deposed at once
  led_ = ballot;
  is_led_ = true;
  runs_since_.reset();
}

void LockJudge::OnStepDown(NodeId node) {
  if (node != led_.node) return;
  is_led_ = false;
  runs_since_.reset();
}

// [T1] Log time stands still until an entry of the leader's own is chosen.
void LockJudge::OnTurnEnd(NodeId /*id*/, const Node& /*node*/) {
  if (is_led_ && !runs_since_ && log_->first_ballot() == led_) runs_since_ = queue_->now();
}

void LockJudge::OnApply(NodeId node, const ApplyContext& context, const Applied& applied) {
  if (context.index != log_->After(checked_)) return;  // equal replies of all nodes are INV-9's
  checked_ = context.index;
  const Applied& expected = expected_.front();
  const Applied sorted = Sorted(applied);
  const bool is_as_specified = sorted == expected;
  const char* tag = is_as_specified               ? ""
                    : log_->FollowsVoid(checked_) ? "INV-18"
                                                  : TagOfDifference(sorted, expected);
  PAXOS_CHECK(tag, is_as_specified, node, context.index, OutcomeText{sorted},
              OutcomeText{expected});
  expected_.pop_front();
}

void LockJudge::OnGranted(const std::string& name, const lockservice::Holder& holder) {
  const bool is_further_name = holder.token == spec_.locks().opening() + grants_.size() &&
                               grants_.back().first == current_ &&
                               FindGrant(holder.token) != nullptr;
  if (!is_further_name) {
    ++totals_.grants;
    PAXOS_CHECK("INV-13", holder.token == spec_.locks().opening() + grants_.size() + 1, name,
                holder, grants_.size());
    grants_.emplace_back(current_, Grant{name, holder.session, holder.owner});
  }
  changes_[name].push_back(Change{current_, holder});
  for (LockSpectator* each : spectators_) each->OnGranted(name, holder);
}

void LockJudge::OnRevision(lockservice::Revision revision) {
  PAXOS_CHECK("INV-13", revision == spec_.locks().opening() + grants_.size() + 1, revision,
              grants_.size());
  grants_.emplace_back(current_, Grant{});
}

void LockJudge::OnKey(KeyChange change) {
  for (LockSpectator* each : spectators_) each->OnKey(change);
}

// From here on another client may be given the lock.
void LockJudge::OnGrantOver(const std::string& name, const lockservice::Holder& holder) {
  changes_[name].push_back(Change{current_, std::nullopt});
  for (LockSpectator* each : spectators_) each->OnGrantOver(name, holder);
  if (spec_.locks().WasBrokenAtOnce(holder.token)) return;
  for (const Believer* each : believers_) {
    const bool believes = each->Believes(holder.session, name, holder.owner, holder.token);
    if (MustHold(!believes)) PAXOS_CHECK("INV-15", !believes, name, holder, current_);
  }
}

void LockJudge::OnChange(const lockservice::Event& event) {
  for (LockSpectator* each : spectators_) each->OnChange(event);
}

void LockJudge::OnOpened(SessionId session, std::chrono::milliseconds ttl) {
  ++totals_.opened;
  sessions_[session] = KnownSession{ttl, Time{}, queue_->now(), current_, std::nullopt};
}

void LockJudge::OnEnded(SessionId session, SessionEnd how) {
  KnownSession& known = sessions_.at(session);
  known.ended = current_;
  for (LockSpectator* each : spectators_) each->OnSessionEnded(session, how);
  if (how == SessionEnd::kClosed) return;
  ++totals_.expiries;
  const Duration lived = queue_->now() - known.received;
  const bool has_lived = lived + options_.clock_slack >= known.ttl;
  if (MustHold(has_lived)) PAXOS_CHECK("INV-17", has_lived, session, lived, known.ttl);
  if (works_since_ && runs_since_) CheckEndsInTime(session, known);
}

// Of a session that nobody keeps alive, under a leader that works: TTL (1 + rho) of the log's time,
// on a clock that may be slow, and a Tick.
void LockJudge::CheckEndsInTime(SessionId session, const KnownSession& known) {
  const Duration lived = queue_->now() - std::max({known.prolonged, *runs_since_, *works_since_});
  const bool is_in_time = lived <= known.ttl + known.ttl / 40 + options_.tick_max;
  if (MustHold(is_in_time)) PAXOS_CHECK("INV-17", is_in_time, session, lived, known.ttl);
}

bool LockJudge::MustHold(bool holds) {
  if (options_.clocks_are_bounded) return true;
  if (!holds) OnConditionalBreach();
  return false;
}

void LockJudge::OnExecuted(const LockSpec::Call& call, std::string_view what) {
  executing_ = call;
  const bool is_first = executed_.insert(call).second;
  PAXOS_CHECK("INV-11", is_first, call.session, call.seq, current_);
  PAXOS_CHECK("INV-11", disclaimed_.count(call) == 0, call.session, call.seq, what);
  const auto asked = asked_.find(call);
  PAXOS_CHECK("INV-7", asked != asked_.end(), call.session, call.seq, what);
  PAXOS_CHECK("INV-7", asked->second == what, call.session, call.seq, asked->second, what);
}

void LockJudge::OnFinal(const LockSpec::Call& call, const SessionResult& reply) {
  finals_[call] = Final{reply, current_};
}

const LockJudge::Final* LockJudge::FindFinal(const LockSpec::Call& call) const {
  const auto final = finals_.find(call);
  return final == finals_.end() ? nullptr : &final->second;
}

const LockJudge::Grant* LockJudge::FindGrant(Token token) const {
  const Token opening = spec_.locks().opening();
  if (token <= opening || token - opening > grants_.size()) return nullptr;
  const Grant& grant = grants_[token - opening - 1].second;
  return grant.name.empty() ? nullptr : &grant;
}

// ---- what clients ask and servers receive ---------------------------------------------------

void LockJudge::OnAsked(const lockservice::RequestBody& request) {
  if (const auto* call = std::get_if<lockservice::CallRequest>(&request))
    asked_.try_emplace({call->session, call->seq},
                       Encode(lockservice::detail::WithoutOrigin(call->operation)));
  if (const auto* cancel = std::get_if<lockservice::CancelRequest>(&request))
    asked_.try_emplace({cancel->session, cancel->seq}, std::to_string(cancel->target));
}

std::optional<LockJudge::Renewal> LockJudge::RenewalOf(const lockservice::RequestBody& request) {
  if (const auto* call = std::get_if<lockservice::CallRequest>(&request))
    return LockSpec::Call{call->session, call->seq};
  if (const auto* cancel = std::get_if<lockservice::CancelRequest>(&request))
    return LockSpec::Call{cancel->session, cancel->seq};
  if (const auto* open = std::get_if<lockservice::OpenRequest>(&request)) return open->nonce;
  return std::nullopt;
}

void LockJudge::OnReceived(const lockservice::RequestBody& request) {
  if (const auto renewal = RenewalOf(request)) first_received_.try_emplace(*renewal, queue_->now());
}

// A repeated request renews nothing: what counts is when it was received first.
void LockJudge::OnRenewed(SessionId session, const lockservice::RequestBody& request,
                          Time received) {
  const auto known = sessions_.find(session);
  if (known == sessions_.end()) return;
  if (const auto renewal = RenewalOf(request)) received = first_received_.at(*renewal);
  known->second.received = std::max(known->second.received, received);
}

void LockJudge::OnAnswered(const lockservice::RequestBody& request, Time received,
                           const lockservice::ResponseBody& answer) {
  for (LockSpectator* each : spectators_) each->OnAnswer(request, answer);
  if (const auto* read = std::get_if<lockservice::ReadResult>(&answer))
    CheckWhole(std::get<lockservice::ReadRequest>(request).query, *read);
  if (const auto* stale = std::get_if<lockservice::StaleResult>(&answer))
    OnLocalResult(request, received, *stale);
  const auto renewal = RenewalOf(request);
  const auto* call = renewal ? std::get_if<LockSpec::Call>(&*renewal) : nullptr;
  if (call != nullptr && std::holds_alternative<lockservice::Waiting>(answer))
    return OnRenewed(call->session, request, received);
  const auto* result = std::get_if<lockservice::CommandResult>(&answer);
  if (result == nullptr) return;
  if (const auto* opened = std::get_if<SessionOpened>(&result->result))
    return OnRenewed(opened->session, request, received);
  if (const auto* renewed = std::get_if<SessionsRenewed>(&result->result)) {
    for (const SessionId session : renewed->alive) OnRenewed(session, request, received);
  }
  const bool is_answer = std::holds_alternative<CallAnswered>(result->result) ||
                         std::holds_alternative<CallCancelled>(result->result);
  if (call != nullptr && is_answer) OnRenewed(call->session, request, received);
}

// ---- what clients hear ----------------------------------------------------------------------

// [INV-20] Commands are numbered in the order of G, so if each gets a higher number than all that
// were acknowledged before it was asked for, G is an order that real time allows.
void LockJudge::OnAnsweredBy(CommandIndex asked, const lockservice::RequestBody& request,
                             CommandIndex answered_by) const {
  PAXOS_CHECK("INV-20", answered_by > asked, request, answered_by, asked);
  PAXOS_CHECK("INV-20", answered_by <= current_, request, answered_by, current_);
}

void LockJudge::OnResult(const LockSpec::Call& call, const lockservice::CommandResult& result) {
  if (const auto* error = std::get_if<SessionError>(&result.result)) {
    const bool is_dead = !spec_.MayGoOn(call.session);
    if (*error == SessionError::kExpired) PAXOS_CHECK("INV-17", is_dead, call.session, call.seq);
    if (*error != SessionError::kCancelled) return;
  }
  const auto final = finals_.find(call);
  PAXOS_CHECK("INV-11", final != finals_.end(), call.session, call.seq, result.result);
  PAXOS_CHECK("INV-11", final->second.reply == result.result, call.session, call.seq,
              final->second.reply, result.result);
  const bool is_after = result.index >= final->second.index && result.index <= current_;
  PAXOS_CHECK("INV-11", is_after, call.session, call.seq, final->second.index, result.index);
}

void LockJudge::OnDisclaimed(const LockSpec::Call& call) {
  disclaimed_.insert(call);
  PAXOS_CHECK("INV-11", executed_.count(call) == 0, call.session, call.seq);
}

void LockJudge::CheckBelief(SessionId session, const std::string& name, lockservice::OwnerId owner,
                            Token token) {
  if (spec_.locks().WasBrokenAtOnce(token)) return;
  const LockSpec::Hold* hold = spec_.locks().Find(name, token);
  const lockservice::Holder holder =
      hold == nullptr || !hold->owner() ? lockservice::Holder{} : hold->holder;
  const bool is_held = holder.session == session && holder.owner == owner && holder.token == token;
  if (MustHold(is_held)) PAXOS_CHECK("INV-15", is_held, name, session, owner, token, holder);
}

// ---- leases ---------------------------------------------------------------------------------
// When leases may end, in true time (INV-17), and how much time reads may say is left (T1).

void LockJudge::OnLease(const lockservice::LeaseFacts& lease, LeaseChange change,
                        std::chrono::milliseconds ttl) {
  for (LockSpectator* each : spectators_) each->OnLease(lease, change, ttl);
  KnownSession& known = sessions_[lease.id];
  if (change == LeaseChange::kOpened) {
    known = {.received = first_received_.at(executing_), .opened = current_};
  } else if (ttl != lockservice::kEndless) {
    // A grant after a wait comes by another's command, so the opening call counts.
    if (change != LeaseChange::kServed) known.received = first_received_.at(executing_);
    Time& owed = leases_owed_[lease.id];
    owed = std::max<Time>(change == LeaseChange::kShortened ? Time{} : owed, known.received + ttl);
    known.prolonged = queue_->now();
    known.ttl = *lease.deadline - spec_.locks().log_time();
  } else {
    known.ended = current_;
    if (change == LeaseChange::kExpired) CheckExpiryOf(lease.id);
  }
}

void LockJudge::CheckExpiryOf(lockservice::LeaseId lease) {
  const Duration early = leases_owed_.at(lease) - queue_->now();
  const bool has_lived = early <= options_.clock_slack;
  if (MustHold(has_lived)) PAXOS_CHECK("INV-17", has_lived, lease, early);
  if (works_since_ && runs_since_) CheckEndsInTime(lease, sessions_.at(lease));
}

void LockJudge::OnLogTimeTold(LogTime told, Time received) {
  const ToldLogTime fresh{told, received};
  const Time now = queue_->now();
  if (!told_log_time_ || fresh.MostAt(now) < told_log_time_->MostAt(now)) told_log_time_ = fresh;
  CheckToldLogTime(spec_.locks().log_time());
}

// [T1] Otherwise any lease could end before the time that its holder has read is over.
void LockJudge::CheckToldLogTime(LogTime reached) {
  if (!told_log_time_) return;
  const Duration ahead = reached - told_log_time_->MostAt(queue_->now());
  const bool is_bound = ahead <= options_.clock_slack;
  if (MustHold(is_bound)) PAXOS_CHECK("T1", is_bound, told_log_time_->told, reached, ahead);
  if (!is_bound) told_log_time_.reset();  // counted once
}

// ---- reads ----------------------------------------------------------------------------------
// What reads must say (INV-20): the state at the index that they name, which is not too old.

void LockJudge::OnReadResult(CommandIndex asked, const lockservice::Query& query,
                             const lockservice::ReadResult& result) {
  ++totals_.reads;
  PAXOS_CHECK("INV-20", result.index >= asked, query, result, asked);
  PAXOS_CHECK("INV-20", result.index <= current_, query, result, current_);
  if (const auto* check = std::get_if<lockservice::Check>(&query);
      check != nullptr && !IsObjectName(check->name))
    Check(result.index, *check, std::get<TokenStanding>(result.reply));
  if (const auto* get = std::get_if<lockservice::GetLock>(&query);
      get != nullptr && !IsObjectName(get->name))
    Check(result.index, *get, std::get<lockservice::LockView>(result.reply));
  if (const auto* get = std::get_if<lockservice::GetSession>(&query))
    Check(result.index, *get, std::get<lockservice::SessionView>(result.reply));
}

std::optional<lockservice::Holder> LockJudge::HolderAt(CommandIndex index,
                                                       const std::string& name) const {
  const auto changes = changes_.find(name);
  if (changes == changes_.end()) return std::nullopt;
  const auto after = std::partition_point(changes->second.begin(), changes->second.end(),
                                          [index](const Change& c) { return c.from <= index; });
  return after == changes->second.begin() ? std::nullopt : std::prev(after)->holder;
}

Token LockJudge::LastTokenAt(CommandIndex index) const {
  const auto after = std::partition_point(grants_.begin(), grants_.end(),
                                          [index](const auto& g) { return g.first <= index; });
  if (index == CommandIndex{}) return {};
  return spec_.locks().opening() + static_cast<std::uint64_t>(after - grants_.begin());
}

void LockJudge::Check(CommandIndex index, const lockservice::Check& check,
                      const TokenStanding& standing) const {
  const TokenStanding expected =
      StandingOf(check.token, LastTokenAt(index), HolderAt(index, check.name));
  PAXOS_CHECK("INV-20", standing == expected, index, check, standing, expected);
}

void LockJudge::Check(CommandIndex index, const lockservice::GetLock& get,
                      const lockservice::LockView& view) const {
  const auto holder = HolderAt(index, get.name);
  const Token expected = holder ? holder->token : Token{};
  const Token told = view.holder ? view.holder->token : Token{};
  PAXOS_CHECK("INV-20", told == expected, index, get, view, expected);
}

void LockJudge::Check(CommandIndex index, const lockservice::GetSession& get,
                      const lockservice::SessionView& view) const {
  const auto known = sessions_.find(get.session);
  const bool is_alive = known != sessions_.end() && known->second.opened <= index &&
                        (!known->second.ended || *known->second.ended > index);
  PAXOS_CHECK("INV-20", view.alive == is_alive, index, get, view, is_alive);
}

// ---- answers as they leave ------------------------------------------------------------------

// Down to the last field, where the specification is at the same command. Answers that do not fit
// a frame are cut; no simulated state is that large.
void LockJudge::CheckWhole(const lockservice::Query& query,
                           const lockservice::ReadResult& result) const {
  if (const auto* read = std::get_if<lockservice::ReadEvents>(&query)) {
    CheckPage(*read, result);
    if (read->wait.count() > 0) return;  // it may have kept up with what is forgotten by now
  }
  if (result.index != current_) return;
  const lockservice::QueryReply expected = AnswerBy(spec_, query);
  PAXOS_CHECK("INV-20", result.reply == expected, result.index, query, result.reply, expected);
}

// [INV-19] From whichever server, at whichever index: pages that follow each other have every event
// once and in order, or say that some are forgotten.
void LockJudge::CheckPage(const lockservice::ReadEvents& read,
                          const lockservice::ReadResult& result) const {
  const auto& page = std::get<lockservice::EventPage>(result.reply);
  const LockSpec& locks = spec_.locks();
  const auto newest = std::max(read.after, lockservice::EndOf(result.index));
  PAXOS_CHECK("INV-19", read.after <= page.through && page.through <= newest, read, result);
  std::vector<lockservice::Event> owed = EventsFor(locks, read, page.through);
  if (page.compacted) {
    PAXOS_CHECK("INV-19",
                locks.PositionMeantBy(read.after) < locks.events().forgotten() &&
                    page.events.size() <= owed.size(),
                read, result);
    owed.erase(owed.begin(), owed.end() - std::ssize(page.events));
  } else if (page.through != read.after) {
    const lockservice::EventPosition after = locks.PositionMeantBy(read.after);
    PAXOS_CHECK("INV-19", locks.events().start() && *locks.events().start() <= after, read, result);
  }
  PAXOS_CHECK("INV-19", page.events == owed, read, result, owed);
}

void LockJudge::OnAcknowledged(CommandIndex index) { acknowledgements_.Add(index, queue_->now()); }

// [R2] The first acknowledged command that the state lacks is no older than `age`. The only slack
// is what clocks can hide; their drift is for the server to allow for.
void LockJudge::CheckAge(CommandIndex state, std::optional<Duration> age, Time asked) {
  const std::optional<Duration> missed_for = acknowledgements_.MissedFor(state, asked);
  if (!age || !missed_for) return;
  const bool is_bound = *missed_for <= *age + options_.clock_slack + options_.suspend_slack;
  if (MustHold(is_bound)) PAXOS_CHECK("R2", is_bound, state, *age, *missed_for);
}

void LockJudge::OnLocalResult(const lockservice::RequestBody& request, Time received,
                              const lockservice::StaleResult& result) {
  const auto* bounded = std::get_if<lockservice::LocalReadRequest>(&request);
  const lockservice::Query& query =
      bounded != nullptr ? bounded->query : std::get<lockservice::StaleReadRequest>(request).query;
  CheckWhole(query, result);
  CheckAge(result.index, result.age, received);
  if (bounded == nullptr) return;
  const bool is_young_enough = result.age && *result.age <= bounded->max_age;
  PAXOS_CHECK("S23", is_young_enough, request, result);
}

}  // namespace paxos::sim
