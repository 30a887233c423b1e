// What the client must believe (S01, S10, S15).
#include "sim/locks/client_judge.h"

#include <algorithm>
#include <type_traits>
#include <utility>

#include "paxos/check.h"
#include "sim/locks/objects/operations.h"

namespace paxos::sim {

using lockservice::CallError;
using lockservice::CallFailure;
using lockservice::CallId;
using lockservice::CallRequest;
using lockservice::CancelRequest;
using lockservice::HoldingKey;
using lockservice::OperationReply;
using lockservice::RequestId;
using lockservice::RetryReason;
using lockservice::SessionState;
using lockservice::Token;

namespace {

constexpr Duration kToldWithin = milliseconds{50};

const lockservice::Acquire* AcquireIn(const lockservice::RequestBody& body) {
  const auto* call = std::get_if<lockservice::CallRequest>(&body);
  return call == nullptr ? nullptr : std::get_if<lockservice::Acquire>(&call->operation);
}

bool IsOfSession(const lockservice::RequestBody& body) {
  return std::holds_alternative<lockservice::CallRequest>(body) ||
         std::holds_alternative<lockservice::CancelRequest>(body) ||
         std::holds_alternative<lockservice::KeepAliveRequest>(body);
}

// By which the log knows it; none: it is not in the log by itself.
std::optional<LockSpec::Call> CallIn(const lockservice::RequestBody& body) {
  if (const auto* call = std::get_if<CallRequest>(&body))
    return LockSpec::Call{call->session, call->seq};
  if (const auto* cancel = std::get_if<CancelRequest>(&body))
    return LockSpec::Call{cancel->session, cancel->seq};
  return std::nullopt;
}

// 0: it has none.
std::uint64_t SeqIn(const lockservice::RequestBody& body) {
  const auto call = CallIn(body);
  return call ? call->seq : 0;
}

std::optional<OperationReply> ReplyIn(const lockservice::CallResult& result) {
  return std::visit(
      [](const auto& each) -> std::optional<OperationReply> {
        if constexpr (std::is_constructible_v<OperationReply, decltype(each)>) return each;
        return std::nullopt;
      },
      result);
}

}  // namespace

// ---- the session ----------------------------------------------------------------------------

SessionState ClientJudge::StateAt(Instant now) const {
  if (!session_ || end_ != SessionState::kNone) return end_;
  return now < valid_until_ ? SessionState::kSafe : SessionState::kJeopardy;
}

void ClientJudge::Begin(SessionId session, std::chrono::milliseconds ttl) {
  session_ = session;
  ttl_ = ttl;
  end_ = SessionState::kNone;
  is_adopted_ = false;
  may_call_ = true;
  proved_ = valid_until_ = asked_ = Instant::min();
  held_.clear();
}

void ClientJudge::OnAdopted(SessionId session, std::chrono::milliseconds ttl, bool may_call) {
  Begin(session, ttl);
  is_adopted_ = true;
  may_call_ = may_call;
}

void ClientJudge::End(SessionState how) {
  end_ = how;
  held_.clear();
  std::erase_if(open_, [this](const auto& open) { return IsOfSession(sent_.at(open.first).body); });
}

// TTL (1 - rho), rounded down, less epsilon.
void ClientJudge::Prove(Instant first_sent) {
  const std::int64_t ttl = Duration{ttl_}.count();
  const ClockDrift& drift = options_.drift;
  const std::int64_t lost = (ttl * drift.parts + drift.per - 1) / drift.per;
  proved_ = std::max(proved_, first_sent);
  if (first_sent < resumed_) return;
  valid_until_ = std::max(valid_until_, first_sent + Duration{ttl - lost} - options_.epsilon);
}

// A second of the suspend may be missing on its clock.
void ClientJudge::OnResume(Instant now) {
  resumed_ = now;
  if (valid_until_ > Instant::min()) valid_until_ -= std::chrono::seconds{1};
}

void ClientJudge::Hold(const HoldingKey& lock, Token token) {
  lockservice::Holding& holding = held_[lock];
  if (holding.token < token) holding = {token, 0};
  if (holding.token == token) ++holding.count;
}

bool ClientJudge::EndHold(const HoldingKey& lock, Token token) {
  const auto held = held_.find(lock);
  if (held == held_.end() || held->second.token != token) return false;
  if (--held->second.count == 0) held_.erase(held);
  return true;
}

// ---- answers --------------------------------------------------------------------------------

void ClientJudge::OnAnswer(Instant now, const lockservice::Response& response) {
  if (!std::holds_alternative<lockservice::NotLeader>(response.body)) is_answered_ = true;
  if (open_.count(response.id) == 0) return;
  const Sent& sent = sent_.at(response.id);
  const bool is_call = std::holds_alternative<lockservice::CallRequest>(sent.body);
  const bool is_keep_alive = std::holds_alternative<lockservice::KeepAliveRequest>(sent.body);
  if (const auto* result = std::get_if<CommandResult>(&response.body))
    return On(response.id, sent, *result);
  const auto* retry = std::get_if<RetryReason>(&response.body);
  const bool waits = std::holds_alternative<lockservice::Waiting>(response.body) ||
                     (retry != nullptr && *retry == RetryReason::kWaitsUnwatched);
  if (waits && is_call) Prove(sent.first);
  if (retry != nullptr && is_keep_alive) asked_ = std::max(asked_, now + options_.backoff_min);
  const bool is_refused = std::holds_alternative<lockservice::Refused>(response.body);
  if (is_refused) sent_.at(response.id).was_refused = true;
  const bool is_final = (is_refused && !is_call) || (retry != nullptr && is_keep_alive);
  if (is_final) open_.erase(response.id);
}

void ClientJudge::On(RequestId id, const Sent& sent, const CommandResult& result) {
  if (const auto* opened = std::get_if<SessionOpened>(&result.result)) {
    Begin(opened->session, opened->ttl);
    Prove(sent.first);
  }
  if (std::holds_alternative<lockservice::CallRequest>(sent.body))
    return OnCallResult(id, sent, result.result);
  if (std::holds_alternative<lockservice::CancelRequest>(sent.body))
    return OnCancelResult(id, sent, result.result);
  open_.erase(id);
  if (!std::holds_alternative<lockservice::KeepAliveRequest>(sent.body)) return;
  if (std::holds_alternative<SessionsRenewed>(result.result)) return Prove(sent.first);
  End(SessionState::kLost);
}

void ClientJudge::OnCallResult(RequestId id, const Sent& sent, const SessionResult& result) {
  if (const auto* error = std::get_if<SessionError>(&result)) return OnSessionError(id, *error);
  open_.erase(id);
  Prove(sent.first);
  OnReply(sent, std::get<CallAnswered>(result));
}

// What waits may be told that it is over, and goes on; nothing of the kind proves life.
void ClientJudge::OnSessionError(RequestId id, SessionError error) {
  if (error == SessionError::kExpired) return End(SessionState::kLost);
  sent_.at(id).was_too_far = error == SessionError::kSeqTooFar;
  const bool is_asked_again =
      error == SessionError::kSeqTooFar || error == SessionError::kTableFull;
  if (!is_asked_again) open_.erase(id);
}

// A grant that comes after its user was told something else goes back by itself.
void ClientJudge::OnReply(const Sent& sent, const CallAnswered& answered) {
  const auto reply = Decode<lockservice::OperationReply>(answered.payload);
  const auto* granted = std::get_if<lockservice::Granted>(&*reply);
  const lockservice::Acquire* acquire = AcquireIn(sent.body);
  if (granted == nullptr || acquire == nullptr || sent.is_given_up) return;
  Hold({acquire->name, acquire->owner}, granted->token);
}

// Its target has its final answer as well.
void ClientJudge::OnCancelResult(RequestId id, const Sent& sent, const SessionResult& result) {
  if (const auto* error = std::get_if<SessionError>(&result)) return OnSessionError(id, *error);
  open_.erase(id);
  Prove(sent.first);
  const auto target = Decode<SessionResult>(std::get<CallCancelled>(result).target_reply);
  const std::uint64_t seq = std::get<lockservice::CancelRequest>(sent.body).target;
  for (const auto& [other, open_seq] : open_) {
    if (open_seq == seq) return OnCallResult(other, sent_.at(other), *target);
  }
}

// ---- what it says ---------------------------------------------------------------------------

void ClientJudge::OnState(Instant now, const lockservice::StateChange& change) {
  PAXOS_CHECK("S15", change.from == told_ && change.session == session_, change, told_);
  PAXOS_CHECK("S15", change.to == StateAt(now), change, StateAt(now), now, valid_until_);
  told_ = change.to;
  if (change.to == SessionState::kLost)
    PAXOS_CHECK("INV-17", !judge_.spec().MayGoOn(change.session), change);
  const bool passed = change.from == SessionState::kSafe && change.to == SessionState::kJeopardy;
  const bool is_in_time = was_away_ || now <= valid_until_ + kToldWithin;
  if (passed) PAXOS_CHECK("S15", is_in_time, change, now, valid_until_);
}

void ClientJudge::OnSettled(Instant now, const lockservice::Client& client, bool is_connected) {
  CheckDeadlines(now, is_connected);
  CheckAwaited();
  was_away_ = false;
  if (!session_) return;
  const SessionState state = StateAt(now);
  PAXOS_CHECK("S15", client.state(now) == state, *session_, client.state(now), state);
  PAXOS_CHECK("S15", told_ == state, *session_, told_, state);
  PAXOS_CHECK("S10", client.holdings() == held_, *session_);
  if (!IsOpen()) return;
  PAXOS_CHECK("S01", client.valid_until() == valid_until_, *session_, client.valid_until(),
              valid_until_);
  if (is_connected && may_call_) CheckAsking(now);
  CheckAgainstLog(client);
}

// A keep-alive that is not answered for a third of the TTL makes it leave the server; one that is
// put off rests for a moment.
void ClientJudge::CheckAsking(Instant now) const {
  const Instant last = std::max(proved_, asked_);
  PAXOS_CHECK("S15", now <= last + ttl_ / 2, *session_, now, last, ttl_);
}

// ---- outcomes -------------------------------------------------------------------------------
// What becomes of calls (S14, S16, X1).

// ---- asking ---------------------------------------------------------------------------------

void ClientJudge::OnAsked(Instant now, CallId call, const Asked& asked) {
  Pending pending{asked};
  if (asked.timeout) pending.deadline = now + *asked.timeout;
  if (asked.kind == Asked::Kind::kRelease) pending.ended_a_hold = EndHold(asked.lock, asked.token);
  if (asked.kind == Asked::Kind::kClose && IsOpen()) End(SessionState::kClosed);
  pending_.emplace(call, pending);
}

void ClientJudge::OnAskedToCancel(CallId acquire) { pending_.at(acquire).is_cancelled = true; }

void ClientJudge::OnConnected() {
  is_answered_ = false;
  first_asked_.reset();
}

// [INV-23] A server that does not lead would refuse every call there is, and does so at once.
void ClientJudge::CheckFirstQuestion(Instant now, const lockservice::Request& request) {
  if (std::holds_alternative<lockservice::KeepAliveRequest>(request.body)) return;
  PAXOS_CHECK("INV-23", TakesCalls(now), request, now, first_asked_);
  if (!first_asked_) first_asked_ = now;
}

bool ClientJudge::TakesCalls(Instant now) const {
  return is_answered_ || !first_asked_ || now >= *first_asked_ + options_.answer_timeout / 10;
}

void ClientJudge::OnSent(Instant now, const lockservice::Request& request) {
  if (std::holds_alternative<lockservice::KeepAliveRequest>(request.body)) {
    asked_ = now;
    if (keep_alive_) open_.erase(*keep_alive_);
    keep_alive_ = request.id;
  }
  const auto [sent, is_first] = sent_.try_emplace(request.id, Sent{request.body, now});
  if (is_first) OnFirstSent(request);
  CheckRepeated(request, sent->second);
  CheckFirstQuestion(now, request);
  if (const auto* call = std::get_if<CallRequest>(&request.body)) {
    PAXOS_CHECK("X1", may_call_ && call->session == session_, request);
    CheckAnswered(call->answered_below, call->unanswered);
  }
  if (const auto* cancel = std::get_if<CancelRequest>(&request.body)) {
    withdrawn_.insert({cancel->session, cancel->target});
    CheckAnswered(cancel->answered_below, cancel->unanswered);
  }
}

// [S06] Calls leave in the order in which they were asked: who gives a lock back and asks for it
// again must not enter it anew.
void ClientJudge::OnFirstSent(const lockservice::Request& request) {
  open_.emplace(request.id, SeqIn(request.body));
  if (!std::holds_alternative<CallRequest>(request.body)) return;
  PAXOS_CHECK("S06", request.id > last_call_, request, last_call_);
  last_call_ = request.id;
  // [S18] What the client gives back by itself may be a durable lock that it took over.
  const auto* give = std::get_if<lockservice::Give>(&std::get<CallRequest>(request.body).operation);
  if (give != nullptr && !pending_.contains(CallId{request.id.value()}))
    PAXOS_CHECK("S18", give->keep_durable, request);
}

// To the byte; but for what it says of other calls if it came too far beyond them.
void ClientJudge::CheckRepeated(const lockservice::Request& request, Sent& earlier) const {
  if (!std::exchange(earlier.was_too_far, false))
    return PAXOS_CHECK("X1", request.body == earlier.body, request, earlier.body);
  lockservice::RequestBody body = request.body;
  if (auto* call = std::get_if<CallRequest>(&body)) {
    if (const auto* before = std::get_if<CallRequest>(&earlier.body)) {
      call->answered_below = before->answered_below;
      call->unanswered = before->unanswered;
    }
  }
  if (auto* cancel = std::get_if<CancelRequest>(&body)) {
    if (const auto* before = std::get_if<CancelRequest>(&earlier.body)) {
      cancel->answered_below = before->answered_below;
      cancel->unanswered = before->unanswered;
    }
  }
  PAXOS_CHECK("X1", body == earlier.body, request, earlier.body);
  earlier.body = request.body;
}

void ClientJudge::CheckAnswered(std::uint64_t below,
                                const std::vector<std::uint64_t>& unanswered) const {
  for (const auto& [id, seq] : open_) {
    if (seq == 0 || seq >= below || sent_.at(id).was_refused) continue;
    const bool is_named = std::find(unanswered.begin(), unanswered.end(), seq) != unanswered.end();
    PAXOS_CHECK("X1", is_named, session_, seq, below);
  }
}

// ---- completions ----------------------------------------------------------------------------

void ClientJudge::OnCompletion(Instant now, const lockservice::Client& client,
                               const lockservice::Completion& completion) {
  const auto found = pending_.find(completion.call);
  PAXOS_CHECK("S14", found != pending_.end(), completion);
  const Pending pending = found->second;
  pending_.erase(found);
  const RequestId id{completion.call.value()};
  const auto sent = sent_.find(id);
  CheckCompletion(now, pending, sent == sent_.end() ? nullptr : &sent->second, completion.result);
  if (std::holds_alternative<lockservice::Ensured>(completion.result)) {
    const bool is_left = client.valid_until() >= now + *pending.asked.ensured;
    PAXOS_CHECK("S16", is_left, completion, now, client.valid_until());
  }
  if (open_.count(id) == 0) return;
  sent->second.is_given_up = true;
  if (std::holds_alternative<lockservice::OpenRequest>(sent->second.body)) open_.erase(id);
}

void ClientJudge::CheckCompletion(Instant now, const Pending& pending, const Sent* sent,
                                  const lockservice::CallResult& result) {
  if (const auto* error = std::get_if<CallError>(&result))
    return CheckFailure(now, pending, sent, *error);
  if (const auto reply = ReplyIn(result)) return CheckReply(sent, *reply);
  if (!std::holds_alternative<SessionClosed>(result)) return;
  const SessionId closed = std::get<lockservice::CloseRequest>(sent->body).session;
  PAXOS_CHECK("INV-17", !judge_.spec().IsAlive(closed), closed);
}

void ClientJudge::CheckReply(const Sent* sent, const OperationReply& reply) const {
  const auto call = sent == nullptr ? std::nullopt : CallIn(sent->body);
  PAXOS_CHECK("INV-11", call.has_value(), reply);
  const LockJudge::Final* final = judge_.FindFinal(*call);
  const bool is_final =
      final != nullptr && final->reply == SessionResult(CallAnswered{Encode(reply)});
  PAXOS_CHECK("INV-11", is_final, call->session, call->seq, reply);
}

CommandIndex ClientJudge::IndexOfReplyTo(CallId call) const {
  return judge_.FindFinal(*CallIn(sent_.at(RequestId{call.value()}).body))->index;
}

void ClientJudge::CheckFailure(Instant now, const Pending& pending, const Sent* sent,
                               const CallError& error) {
  const bool is_acquire = pending.asked.kind == Asked::Kind::kAcquire;
  const bool is_late = now >= pending.deadline;
  const bool is_withdrawn = is_acquire && (is_late || pending.is_cancelled);
  const auto call = sent == nullptr ? std::nullopt : CallIn(sent->body);
  const LockJudge::Final* final = call ? judge_.FindFinal(*call) : nullptr;
  // A wait that was sent twice is cancelled after a refusal too, and may have queued in between.
  const bool is_not_held =
      !call || (final != nullptr && final->reply == SessionResult(SessionError::kCancelled));
  switch (error.why) {
    case CallFailure::kTimedOut:
    case CallFailure::kCancelled: {
      const bool was_asked = error.why == CallFailure::kTimedOut ? is_late : pending.is_cancelled;
      PAXOS_CHECK("S14", is_acquire && was_asked, error, now, pending.deadline);
      return PAXOS_CHECK("S14", is_not_held, call->session, call->seq, error);
    }
    case CallFailure::kSessionLost:
      return PAXOS_CHECK("S14", !IsOpen() || (is_withdrawn && now >= valid_until_), error, now,
                         valid_until_);
    case CallFailure::kNoSession:
      return PAXOS_CHECK("S14", !IsOpen(), error);
    case CallFailure::kUnreachable:
      return PAXOS_CHECK("S14", !is_acquire && is_late, error, now, pending.deadline);
    case CallFailure::kRefused: {
      if (!is_not_held) judge_.OnDisclaimed(*call);
      const bool is_own_word = sent == nullptr && IsOpen() && may_call_;
      return PAXOS_CHECK("S10", !is_own_word || !pending.ended_a_hold, error, pending.asked.token);
    }
    case CallFailure::kOverloaded:
      if (call && error.message == lockservice::kNotUpgraded)
        return CheckReply(sent, lockservice::LockError::kBadOperation);
      if (!is_not_held) judge_.OnDisclaimed(*call);
      if (sent == nullptr && pending.ended_a_hold && IsOpen())
        Hold(pending.asked.lock, pending.asked.token);
      return;
  }
}

// ---- after a turn ---------------------------------------------------------------------------

// A wait outlasts its deadline only while it is being withdrawn, or no server answers.
void ClientJudge::CheckDeadlines(Instant now, bool is_connected) const {
  for (const auto& [id, pending] : pending_) {
    const bool is_over = pending.is_cancelled || now > pending.deadline;
    if (!is_over) continue;
    const auto sent = sent_.find(RequestId{id.value()});
    const auto call = sent == sent_.end() ? std::nullopt : CallIn(sent->second.body);
    const bool may_go_on = pending.asked.kind == Asked::Kind::kAcquire && call &&
                           StateAt(now) == SessionState::kSafe &&
                           (!is_connected || !TakesCalls(now) || withdrawn_.count(*call) != 0);
    PAXOS_CHECK("S14", may_go_on, id, now, pending.deadline);
  }
}

// Whoever waits for a call of the session that was sent waits for a server's answer to it.
void ClientJudge::CheckAwaited() const {
  for (const auto& [id, pending] : pending_) {
    if (open_.contains(RequestId{id.value()})) continue;
    const auto sent = sent_.find(RequestId{id.value()});
    const bool has_no_seq = sent == sent_.end() || !CallIn(sent->second.body);
    PAXOS_CHECK("S14", has_no_seq, id, pending.deadline);
  }
}

// Nothing is under way: the log and the client agree on what is held, or somebody holds a lock
// without knowing.
void ClientJudge::CheckAgainstLog(const lockservice::Client& client) const {
  if (client.pending() > 0 || is_adopted_ || !judge_.spec().MayGoOn(*session_)) return;
  std::map<lockservice::HoldingKey, lockservice::Holding> logged;
  for (const LockSpec::Hold& hold : judge_.spec().locks().holds()) {
    const lockservice::Holder& holder = hold.holder;
    if (holder.session == *session_ && holder.owner < kFirstTakeOwner)
      logged[{hold.claim.name, holder.owner}] = {holder.token, holder.count};
  }
  PAXOS_CHECK("S14", logged == held_, *session_, logged.size(), held_.size());
}

}  // namespace paxos::sim
