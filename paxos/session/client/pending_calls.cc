#include "paxos/session/client/pending_calls.h"

#include <algorithm>
#include <utility>

#include "paxos/session/client/window.h"

namespace paxos::detail {
namespace {

bool IsOfSession(const SessionRequestBody& body) {
  return std::holds_alternative<SessionCall>(body) || std::holds_alternative<CancelCall>(body) ||
         std::holds_alternative<KeepAlive>(body);
}

// It was not executed, so it may be sent with other news.
void ForgetAnswered(ClientCall& call) {
  if (auto* request = std::get_if<SessionCall>(&call.body)) request->answered_below = 0;
  if (auto* request = std::get_if<CancelCall>(&call.body)) request->answered_below = 0;
}

}  // namespace

CallId PendingCalls::Enqueue(ClientCall&& call, Instant deadline) {
  const CallId id = NextId();
  call.stage = IsOfSession(call.body) ? CallStage::kHeld : CallStage::kReady;
  call.deadline = deadline;
  Add(id, std::move(call));
  return id;
}

CallId PendingCalls::SubmitQuietly(SessionRequestBody body, CallStage stage) {
  const CallId id = NextId();
  ClientCall call{std::move(body)};
  call.stage = stage;
  call.audience = Audience::kNobody;
  Add(id, std::move(call));
  return id;
}

CallId PendingCalls::Fail(CallFailure why, std::string message) {
  const CallId id = NextId();
  ended_.push_back({id, CallError{why, std::move(message)}});
  return id;
}

// A call that is sent again is the same to the byte: were it larger, a server could refuse now what
// another has let in. What it says of earlier calls is still true then.
void PendingCalls::Number(ClientCall& call, std::optional<SessionId> session,
                          std::uint64_t window) {
  const auto fill_in = [&](auto& request) {
    if (request.answered_below > 0) return;
    if (request.seq == 0) request.seq = TakeSeq();
    request.session = *session;
    Answered answered = TakeAnswered(WindowProgress(request.seq, answered_below(), window), window);
    request.answered_below = answered.answered_below;
    request.unanswered = std::move(answered.unanswered);
  };
  if (auto* request = std::get_if<SessionCall>(&call.body)) fill_in(*request);
  if (auto* cancel = std::get_if<CancelCall>(&call.body)) fill_in(*cancel);
}

void PendingCalls::OnSeqTooFar(CallId id) {
  TellAnsweredAgain();
  ForgetAnswered(*Find(id));
  RepeatRefusedTarget(id);
}

// ---- ends -----------------------------------------------------------------------------------

void PendingCalls::Tell(CallId id, CallEnd end) {
  if (Find(id)->audience == Audience::kUser) ended_.push_back({id, std::move(end)});
}

void PendingCalls::Complete(CallId id, CallEnd end) {
  Tell(id, std::move(end));
  Remove(id);
}

// Its user hears of what nobody waits for as well: it may have to be undone.
void PendingCalls::CompleteAnswered(CallId id, ClientCall& call, std::string_view reply) {
  EndedCall& ended = ended_.emplace_back();  // filled in place, since moving a variant is slow
  ended.call = id;
  ended.end.emplace<CallAnswered>().payload.append(reply);
  ended.audience = call.audience;
  ended.asked = std::move(std::get<SessionCall>(call.body).payload);
  ended.when_late = call.when_late;
  Remove(id);
}

void PendingCalls::CompleteWithdrawn(CallId id) {
  if (const std::optional<std::string>& refusal = Find(id)->refusal)
    return Complete(id, CallError{CallFailure::kRefused, *refusal, Find(id)->refusal_reason});
  const bool timed_out = Find(id)->withdrawal == Withdrawal::kTimedOut;
  Complete(id, timed_out ? CallError{CallFailure::kTimedOut, "not granted in time"}
                         : CallError{CallFailure::kCancelled, "withdrawn"});
}

// The caller hears that nothing is certain; the call itself goes on, and an answer that turns up is
// one that nobody waits for (S14).
void PendingCalls::CompleteUnsure(CallId id) {
  Tell(id, CallError{CallFailure::kSessionLost,
                     "no server confirmed the session in time, nor that the wait was over"});
  Find(id)->audience = Audience::kNobody;
}

// Another process adopted the session. A call that was sent once cannot have been executed and then
// forgotten: while it waits the servers keep it, and only another sending asks again. An earlier
// sending may have been executed, and its answer is gone. The session can still be kept alive.
void PendingCalls::CompleteCutOff(CallId id) {
  const std::string why = "another process made later calls in this session";
  if (const auto* cancel = std::get_if<CancelCall>(&Find(id)->body))
    EndUnsureWait(cancel->target, why);
  const bool was_sent_before = Find(id)->sendings > 1;
  if (was_sent_before)
    return Complete(id, CallError{CallFailure::kUnreachable, why + ": the outcome is unknown"});
  Complete(id, CallError{CallFailure::kRefused, why});
}

// S14: the cancel was answered, with a no. The wait goes on in the cluster and is the other
// process' by now: here nobody could give back what it may bring.
void PendingCalls::EndUnsureWait(std::uint64_t seq, const std::string& why) {
  if (const std::optional<CallId> wait = FindWait(seq))
    Complete(*wait, CallError{CallFailure::kUnreachable, why + ": it may yet be granted"});
}

void PendingCalls::CompleteAllOfSession(const CallError& error) {
  std::vector<CallId> ended;
  for (const auto& [id, call] : all()) {
    if (IsOfSession(call.body)) ended.push_back(id);
  }
  for (CallId id : ended) Complete(id, error);
}

void PendingCalls::GiveUpWithdrawals() {
  std::vector<CallId> unsure;
  for (const auto& [id, call] : all()) {
    if (call.withdrawal != Withdrawal::kNone && call.audience == Audience::kUser)
      unsure.push_back(id);
  }
  for (CallId id : unsure) CompleteUnsure(id);
}

void PendingCalls::GiveUpClosing(const std::set<SessionId>& sessions) {
  std::vector<CallId> closes;
  for (const auto& [id, call] : all()) {
    const auto* close = std::get_if<CloseSession>(&call.body);
    if (close != nullptr && sessions.contains(close->session)) closes.push_back(id);
  }
  for (const CallId id : closes)
    Complete(id, CallError{CallFailure::kUnreachable, "the session is left to expire"});
}

// ---- cancels --------------------------------------------------------------------------------

// S14. What was never sent can simply be dropped; else only the cluster knows who was first, the
// answer or the cancel.
bool PendingCalls::Withdraw(CallId id, Withdrawal why) {
  ClientCall* call = Find(id);
  if (call == nullptr || !call->MayBeWithdrawn() || call->audience == Audience::kNobody)
    return false;
  if (call->withdrawal != Withdrawal::kNone) return false;
  call->withdrawal = why;
  SetDeadline(id, kNever);
  if (call->seq() == 0) {
    CompleteWithdrawn(id);
    return false;
  }
  if (!call->refusal) SubmitQuietly(CancelCall{{}, 0, 0, call->seq()}, CallStage::kReady);
  return true;
}

// [X1] An earlier sending may still be in the network, and whoever gets it judges it anew. The log
// decides between that sending and the cancel, whose answer ends the call.
void PendingCalls::CancelRefused(CallId id, const Refused& refused) {
  ClientCall& call = *Find(id);
  call.refusal = refused.why;
  call.refusal_reason = ReasonOf(refused);
  SetStage(id, CallStage::kWaiting);
  const bool has_cancel = std::ranges::any_of(all(), [seq = call.seq()](const auto& each) {
    const auto* cancel = std::get_if<CancelCall>(&each.second.body);
    return cancel != nullptr && cancel->target == seq;
  });
  if (!has_cancel) SubmitQuietly(CancelCall{{}, 0, 0, call.seq()}, CallStage::kReady);
}

// The session has no room for `id`. If that is a cancel, the kept reply of its target may be what
// fills the session, and only asking for that reply makes room.
void PendingCalls::RepeatRefusedTarget(CallId id) {
  const auto* cancel = std::get_if<CancelCall>(&Find(id)->body);
  const std::optional<CallId> target = cancel != nullptr ? FindWait(cancel->target) : std::nullopt;
  if (!target) return;
  const ClientCall& call = *Find(*target);
  if (call.refusal && call.stage == CallStage::kWaiting) SetStage(*target, CallStage::kReady);
}

// A call that waits still gets its answer, but a refused call has no other to come.
void PendingCalls::OnCancelRefused(std::uint64_t target, const std::string& why) {
  const std::optional<CallId> id = FindWait(target);
  if (id && Find(*id)->refusal)
    Complete(*id, CallError{CallFailure::kUnreachable, why + ": the outcome is unknown"});
}

// ---- searches -------------------------------------------------------------------------------

// The call that may be cancelled and has taken this seq, as long as it is not completed.
std::optional<CallId> PendingCalls::FindWait(std::uint64_t seq) {
  for (const auto& [id, call] : all())
    if ((call.MayBeWithdrawn() || call.refusal) && call.seq() == seq) return id;
  return std::nullopt;
}

std::optional<CallId> PendingCalls::OldestSentQuestion() {
  for (const auto& [id, call] : all())
    if (call.stage == CallStage::kSent && std::holds_alternative<Question>(call.body)) return id;
  return std::nullopt;
}

std::set<SessionId> PendingCalls::ClosingSessions() {
  std::set<SessionId> closing;
  for (const auto& [id, call] : all())
    if (const auto* close = std::get_if<CloseSession>(&call.body)) closing.insert(close->session);
  return closing;
}

}  // namespace paxos::detail
