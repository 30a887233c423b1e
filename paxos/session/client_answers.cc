// What a client makes of a server's answers.
#include <algorithm>
#include <utility>

#include "paxos/check.h"
#include "paxos/codec/archive.h"
#include "paxos/session/client.h"

namespace paxos {

void SessionClient::OnAnswer(Instant now, LinkId link, RequestId request,
                             const SessionAnswer& answer) {
  if (!link_.IsUp() || !link_.IsCurrent(link)) return;
  if (!std::holds_alternative<NotLeader>(answer)) link_.OnAnswer();
  const CallId id(request.value());
  const ClientCall* asked = calls_.Find(id);
  if (asked == nullptr || asked->sendings == 0) return;
  std::visit([&](const auto& each) { On(now, id, each); }, answer);
}

void SessionClient::On(Instant now, CallId id, const CommandResult& result) {
  link_.OnProgress();
  const SessionRequestBody& body = calls_.Find(id)->body;
  if (std::holds_alternative<OpenSession>(body)) return OnOpened(id, result.result);
  if (std::holds_alternative<KeepAlive>(body)) return OnRenewed(id, result.result);
  if (std::holds_alternative<SessionCall>(body)) return OnCallResult(now, id, result.result);
  if (std::holds_alternative<CancelCall>(body)) return OnCancelResult(now, id, result.result);
  // It was closed by this request, an earlier sending of it, or time: there is no more to do.
  if (std::holds_alternative<CloseSession>(body)) return Complete(id, SessionClosed{});
  LeaveServer(now);
}

// No time-out from now on: keep-alives watch over the connection. A question may have no session to
// keep alive, so it is asked again itself.
void SessionClient::On(Instant now, CallId id, const CallWaits& /*waiting*/) {
  link_.OnProgress();
  ClientCall& call = *calls_.Find(id);
  const bool is_question = std::holds_alternative<Question>(call.body);
  if (!call.MayWait() && !is_question) return LeaveServer(now);
  if (!is_question) NoteWaiting(id);
  call.rests = call.timeouts = 0;
  call.tried_since.reset();
  const Instant ask_again = is_question ? now + options_.wait_check_interval : kNever;
  calls_.SetStage(id, CallStage::kWaiting, ask_again);
}

// The command was applied, so the session lives (S01).
void SessionClient::NoteWaiting(CallId id) {
  const ClientCall& call = *calls_.Find(id);
  validity_.Acknowledge(*call.first_sent);
  calls_.NoteWaiting(call.seq());
}

void SessionClient::On(Instant now, CallId /*id*/, const NotLeader& not_leader) {
  output_.disconnect = link_.id();
  link_.Redirect(now, not_leader.address);
  EndLongRests();
  ForgetConnection();
}

void SessionClient::On(Instant now, CallId id, const RetryReason& reason) {
  if (keep_alive_ == id) {
    keep_alive_.reset();
    keep_alive_not_before_ = now + link_.Backoff(1, options_.backoff_max);
    return calls_.Remove(id);
  }
  ClientCall& call = *calls_.Find(id);
  const bool is_unwatched = reason == RetryReason::kWaitsUnwatched && call.MayWait();
  if (std::exchange(call.is_unwatched, is_unwatched) != is_unwatched) call.rests = 0;
  if (reason == RetryReason::kOverloaded) {
    call.refused_on = link_.id();
    return Rest(now, id, options_.backoff_max, RestForLength(now, call));
  }
  if (!is_unwatched) return Rest(now, id, options_.backoff_max);
  NoteWaiting(id);
  call.tried_since.reset();
  Rest(now, id, options_.wait_check_interval);  // each asking is a command of the log
}

void SessionClient::On(Instant now, CallId id, const Refused& refused) {
  link_.OnProgress();
  const bool was_opening = opening_ == id;
  if (keep_alive_ == id) {
    keep_alive_.reset();
    keep_alive_not_before_ = now + options_.backoff_max;
  }
  if (renewal_ == id) EndEnsures(CallError{CallFailure::kRefused, refused.why});
  const ClientCall& call = *calls_.Find(id);
  if (call.MayWait() && call.sendings > 1) return CancelRefused(id, refused.why);
  if (const auto* cancel = std::get_if<CancelCall>(&call.body))
    OnCancelRefused(cancel->target, refused.why);
  Complete(id, CallError{CallFailure::kRefused, refused.why});
  if (!was_opening) return;
  opening_.reset();
  EndSessionCalls(CallFailure::kNoSession, "no session could be opened: " + refused.why);
}

// [X1] An earlier sending may still be in the network, and whoever gets it judges it anew. The log
// decides between that sending and the cancel, whose answer ends the call.
void SessionClient::CancelRefused(CallId id, const std::string& why) {
  ClientCall& call = *calls_.Find(id);
  call.refusal = why;
  calls_.SetStage(id, CallStage::kWaiting);
  const bool has_cancel = std::ranges::any_of(calls_.all(), [seq = call.seq()](const auto& each) {
    const auto* cancel = std::get_if<CancelCall>(&each.second.body);
    return cancel != nullptr && cancel->target == seq;
  });
  if (!has_cancel) SubmitQuietly(CancelCall{{}, 0, 0, call.seq()}, CallStage::kReady);
}

// A call that waits still gets its answer, but a refused call has no other to come.
void SessionClient::OnCancelRefused(std::uint64_t target, const std::string& why) {
  const std::optional<CallId> id = FindWait(target);
  if (id && calls_.Find(*id)->refusal)
    Complete(*id, CallError{CallFailure::kUnreachable, why + ": the outcome is unknown"});
}

void SessionClient::On(Instant now, CallId id, const QuestionAnswered& answered) {
  link_.OnProgress();
  auto* question = std::get_if<Question>(&calls_.Find(id)->body);
  if (question == nullptr) return LeaveServer(now);
  ended_.push_back({id, answered, Audience::kUser, std::move(question->payload)});
  calls_.Remove(id);
}

// ---- results --------------------------------------------------------------------------------

void SessionClient::OnOpened(CallId id, const SessionResult& result) {
  opening_.reset();
  if (const auto* opened = std::get_if<SessionOpened>(&result)) {
    validity_.Begin(opened->session, opened->ttl);
    validity_.Acknowledge(*calls_.Find(id)->first_sent);
    return Complete(id, *opened);
  }
  const std::string why = "the cluster has no room for another session";
  Complete(id, CallError{CallFailure::kOverloaded, why});
  EndSessionCalls(CallFailure::kNoSession, why);
}

void SessionClient::OnRenewed(CallId id, const SessionResult& result) {
  const Instant sent = *calls_.Find(id)->first_sent;
  keep_alive_.reset();
  keep_alive_timeouts_ = 0;
  calls_.Remove(id);
  const auto* renewed = std::get_if<SessionsRenewed>(&result);
  const bool is_alive = renewed != nullptr && renewed->alive == std::vector{*validity_.id()};
  if (!is_alive) return LoseSession();
  validity_.Acknowledge(sent);
}

void SessionClient::OnCallResult(Instant now, CallId id, const SessionResult& result) {
  if (const auto* error = std::get_if<SessionError>(&result))
    return OnSessionError(now, id, *error);
  const auto* answered = std::get_if<CallAnswered>(&result);
  if (answered == nullptr) return LeaveServer(now);
  validity_.Acknowledge(*calls_.Find(id)->first_sent);
  CompleteAnswered(id, *answered);
}

// Brings the final reply of the call it withdrew, which may have come by itself meanwhile.
void SessionClient::OnCancelResult(Instant now, CallId id, const SessionResult& result) {
  if (const auto* error = std::get_if<SessionError>(&result))
    return OnSessionError(now, id, *error);
  const auto* cancelled = std::get_if<CallCancelled>(&result);
  if (cancelled == nullptr) return LeaveServer(now);
  const auto target_result = Decode<SessionResult>(cancelled->target_reply);
  if (!target_result.has_value()) return LeaveServer(now);
  const std::uint64_t target = std::get<CancelCall>(calls_.Find(id)->body).target;
  validity_.Acknowledge(*calls_.Find(id)->first_sent);
  calls_.Remove(id);
  if (const std::optional<CallId> wait = FindWait(target)) OnCallResult(now, *wait, *target_result);
}

// None of these proves that the session lives (S01).
void SessionClient::OnSessionError(Instant now, CallId id, SessionError error) {
  switch (error) {
    case SessionError::kExpired:
      return LoseSession();
    case SessionError::kSeqTooFar:
      calls_.TellAnsweredAgain();
      ForgetAnswered(*calls_.Find(id));
      return Rest(now, id, options_.backoff_max);
    case SessionError::kTableFull:
      return Rest(now, id, options_.backoff_max);
    case SessionError::kCancelled:
      return CompleteWithdrawn(id);
    case SessionError::kAnswered:
      return OnCutOff(id);
    case SessionError::kBadCommand:
      return Complete(id, CallError{CallFailure::kRefused, "the servers cannot read this call"});
  }
}

// It was not executed, so it may be sent with other news.
void SessionClient::ForgetAnswered(ClientCall& call) {
  if (auto* request = std::get_if<SessionCall>(&call.body)) request->answered_below = 0;
  if (auto* request = std::get_if<CancelCall>(&call.body)) request->answered_below = 0;
}

// The call that may be cancelled and has taken this seq, as long as it is not completed.
std::optional<CallId> SessionClient::FindWait(std::uint64_t seq) {
  for (const auto& [id, call] : calls_.all())
    if ((call.MayBeWithdrawn() || call.refusal) && call.seq() == seq) return id;
  return std::nullopt;
}

// Another process adopted the session. A call that was sent once cannot have been executed and then
// forgotten: while it waits the servers keep it, and only another sending asks again. An earlier
// sending may have been executed, and its answer is gone. The session can still be kept alive.
void SessionClient::OnCutOff(CallId id) {
  may_call_ = false;
  const std::string why = "another process made later calls in this session";
  if (const auto* cancel = std::get_if<CancelCall>(&calls_.Find(id)->body))
    EndUnsureWait(cancel->target, why);
  const bool was_sent_before = calls_.Find(id)->sendings > 1;
  if (was_sent_before)
    return Complete(id, CallError{CallFailure::kUnreachable, why + ": the outcome is unknown"});
  Complete(id, CallError{CallFailure::kRefused, why});
}

// S14: the cancel was answered, with a no. The wait goes on in the cluster and is the other
// process' by now: here nobody could give back what it may bring.
void SessionClient::EndUnsureWait(std::uint64_t seq, const std::string& why) {
  if (const std::optional<CallId> wait = FindWait(seq))
    Complete(*wait, CallError{CallFailure::kUnreachable, why + ": it may yet be granted"});
}

void SessionClient::Rest(Instant now, CallId id, Duration longest, Duration more) {
  const std::uint32_t rests = ++calls_.Find(id)->rests;
  calls_.SetStage(id, CallStage::kResting, now + link_.Backoff(rests, longest) + more);
}

// A server has to read a call in order to refuse it. If long calls came back as soon as short ones,
// a few thousand clients would leave it no time for anything else. How long the call has taken so
// far shows how large the overload is. A caller that still waits gets further attempts.
Duration SessionClient::RestForLength(Instant now, const ClientCall& call) {
  const bool holds_up_others = calls_.next_seq() - call.seq() > options_.window / 2;
  if (call.length() == 0 || holds_up_others) return Duration{0};
  Duration most = std::min(3 * (now - call.tried_since.value_or(now)),
                           4 * call.length() * options_.backoff_max);
  if (call.deadline != kNever) most = std::clamp((call.deadline - now) / 2, Duration{0}, most);
  const auto whole = static_cast<std::uint64_t>(most.count());
  return Duration{static_cast<Duration::rep>(random_.Between(whole / 2, whole))};
}

// The server that had no room has gone, or leads no more. One that was only slow is still loaded.
void SessionClient::EndLongRests() {
  for (const auto& [id, call] : calls_.all()) {
    if (call.stage == CallStage::kResting && call.length() > 0 && call.refused_on == link_.id())
      calls_.SetStage(id, CallStage::kReady);
  }
}

}  // namespace paxos
