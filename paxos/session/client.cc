#include "paxos/session/client.h"

#include <string>
#include <utility>

#include "paxos/check.h"

namespace paxos {
namespace {

// The most that Ensure may ask for, in tenths of a session's whole validity: to renew it takes
// time, so beyond that it would never end.
constexpr std::int64_t kEnsurableTenths = 9;

Instant DeadlineAfter(Instant now, std::optional<Duration> timeout) {
  return timeout ? now + *timeout : kNever;
}

bool IsOfSession(const SessionRequestBody& body) {
  return std::holds_alternative<SessionCall>(body) || std::holds_alternative<CancelCall>(body) ||
         std::holds_alternative<KeepAlive>(body);
}

std::size_t PayloadBytes(const SessionRequestBody& body) {
  if (const auto* call = std::get_if<SessionCall>(&body)) return call->payload.size();
  if (const auto* question = std::get_if<Question>(&body)) return question->payload.size();
  return 0;
}

Status Invalid(const char* option, const char* why) {
  return {ErrorCode::kInvalidArgument, std::string(option) + ": " + why};
}

}  // namespace

const char* Name(CallFailure failure) {
  switch (failure) {
    case CallFailure::kTimedOut:
      return "timed out";
    case CallFailure::kCancelled:
      return "cancelled";
    case CallFailure::kSessionLost:
      return "session lost";
    case CallFailure::kNoSession:
      return "no session";
    case CallFailure::kUnreachable:
      return "unreachable";
    case CallFailure::kOverloaded:
      return "overloaded";
    case CallFailure::kRefused:
      return "refused";
  }
  return "?";
}

Status SessionClientOptions::Validate() const {
  if (endpoints.empty()) return Invalid("endpoints", "at least one is needed");
  if (epsilon < Duration{0}) return Invalid("epsilon", "must not be negative");
  if (wait_check_interval <= Duration{0}) return Invalid("wait_check_interval", "must be positive");
  if (connect_timeout <= Duration{0}) return Invalid("connect_timeout", "must be positive");
  if (answer_timeout <= Duration{0}) return Invalid("answer_timeout", "must be positive");
  if (backoff_min <= Duration{1}) return Invalid("backoff_min", "must be positive");
  if (backoff_max < backoff_min) return Invalid("backoff_max", "is below backoff_min");
  if (window == 0) return Invalid("window", "must be positive");
  if (calls_max == 0) return Invalid("calls_max", "must be positive");
  return Status::Ok();
}

SessionClient::SessionClient(const SessionClientOptions& options, CalledService service)
    : options_(options),
      service_(std::move(service)),
      random_(options.seed),
      link_(ClientLinkOptions{options.endpoints, options.connect_timeout, options.backoff_min,
                              options.backoff_max, options.answer_timeout / 10,
                              options.learns_endpoints},
            random_.Next()),
      validity_(options.drift, options.epsilon) {
  PAXOS_CHECK("CLIENT", options.Validate().ok(), options.Validate());
}

// ---- calls ----------------------------------------------------------------------------------

CallId SessionClient::Open(Instant now, std::chrono::milliseconds ttl,
                           std::optional<Duration> timeout) {
  if (opening_ || validity_.IsOpen())
    return Fail(CallFailure::kRefused, "there is an open session already");
  const Nonce nonce{random_.Next(), random_.Next()};
  calls_.Restart(1);
  may_call_ = true;
  const CallId id = Submit(now, ClientCall{OpenSession{nonce, ttl}}, timeout);
  if (IsPending(id)) opening_ = id;
  return id;
}

void SessionClient::Adopt(SessionId session, std::chrono::milliseconds ttl,
                          std::optional<std::uint64_t> first_seq) {
  PAXOS_CHECK("CLIENT", !opening_ && !validity_.IsOpen() && ttl.count() > 0, ttl);
  validity_.Begin(session, ttl);
  calls_.Restart(first_seq.value_or(1));
  may_call_ = first_seq.has_value();
}

CallId SessionClient::Close(Instant now, std::optional<Duration> timeout) {
  if (!validity_.IsOpen()) return FailForLackOfSession(now);
  EndSessionCalls(CallFailure::kNoSession, "the session was closed");
  validity_.Close();
  // Full or not: it gives back.
  return Enqueue(now, ClientCall{CloseSession{*validity_.id()}}, timeout);
}

CallId SessionClient::Call(Instant now, std::string payload, WhenLate when_late,
                           std::optional<Duration> timeout) {
  if (!opening_ && !validity_.IsOpen()) return FailForLackOfSession(now);
  if (!may_call_)
    return Fail(CallFailure::kRefused, "calls in this session are for another process to make");
  return Submit(now, ClientCall{SessionCall{{}, 0, 0, std::move(payload)}, when_late}, timeout);
}

bool SessionClient::CallUnheard(std::string payload) {
  PAXOS_CHECK("CLIENT", payload.size() <= service_.payload_bytes_max, payload.size());
  if (!validity_.IsOpen()) return false;
  SubmitQuietly(SessionCall{{}, 0, 0, std::move(payload)}, CallStage::kHeld);
  return true;
}

CallId SessionClient::Ask(Instant now, std::string payload, std::optional<Duration> timeout) {
  return Submit(now, ClientCall{Question{std::move(payload)}}, timeout);
}

void SessionClient::StopAsking(CallId question) {
  const ClientCall* call = calls_.Find(question);
  if (call != nullptr && std::holds_alternative<Question>(call->body))
    Complete(question, CallError{CallFailure::kCancelled, "withdrawn"});
}

CallId SessionClient::Ensure(Instant now, Duration min_remaining, std::optional<Duration> timeout) {
  if (!validity_.IsOpen()) return FailForLackOfSession(now);
  if (min_remaining > validity_.Span() / 10 * kEnsurableTenths)
    return Fail(CallFailure::kRefused, "the session's TTL is too short for that");
  const CallId id = calls_.NextId();
  ensures_.emplace(id, EnsureCall{min_remaining, DeadlineAfter(now, timeout)});
  return id;
}

void SessionClient::Cancel(Instant now, CallId call) {
  Withdraw(now, call, Withdrawal::kCancelled);
}

CallId SessionClient::Submit(Instant now, ClientCall call, std::optional<Duration> timeout) {
  if (const std::size_t bytes = PayloadBytes(call.body); bytes > service_.payload_bytes_max) {
    return Fail(CallFailure::kRefused, "the call is larger than any server reads: it has " +
                                           std::to_string(bytes) + " bytes, and the limit is " +
                                           std::to_string(service_.payload_bytes_max));
  }
  if (calls_.size() >= options_.calls_max)
    return Fail(CallFailure::kOverloaded, "this client has too many calls pending");
  return Enqueue(now, std::move(call), timeout);
}

CallId SessionClient::Enqueue(Instant now, ClientCall call, std::optional<Duration> timeout) {
  const CallId id = calls_.NextId();
  call.stage = IsOfSession(call.body) ? CallStage::kHeld : CallStage::kReady;
  call.deadline = DeadlineAfter(now, timeout);
  calls_.Add(id, std::move(call));
  return id;
}

// A call of the client's own, which nobody waits for.
CallId SessionClient::SubmitQuietly(SessionRequestBody body, CallStage stage) {
  const CallId id = calls_.NextId();
  ClientCall call{std::move(body)};
  call.stage = stage;
  call.audience = Audience::kNobody;
  calls_.Add(id, std::move(call));
  return id;
}

CallId SessionClient::Fail(CallFailure why, std::string message) {
  const CallId id = calls_.NextId();
  ended_.push_back({id, CallError{why, std::move(message)}});
  return id;
}

CallId SessionClient::FailForLackOfSession(Instant now) {
  if (validity_.state(now) == SessionState::kLost)
    return Fail(CallFailure::kSessionLost, "the session has ended; open another");
  return Fail(CallFailure::kNoSession, "no session is open");
}

// S14. What was never sent can simply be dropped; else only the cluster knows who was first, the
// answer or the cancel.
void SessionClient::Withdraw(Instant now, CallId id, Withdrawal why) {
  ClientCall* call = calls_.Find(id);
  if (call == nullptr || !call->MayBeWithdrawn() || call->audience == Audience::kNobody) return;
  if (call->withdrawal != Withdrawal::kNone) return;
  call->withdrawal = why;
  calls_.SetDeadline(id, kNever);
  if (call->seq() == 0) return CompleteWithdrawn(id);
  if (!call->refusal) SubmitQuietly(CancelCall{{}, 0, 0, call->seq()}, CallStage::kReady);
  if (validity_.state(now) != SessionState::kSafe) CompleteUnsure(id);
}

// ---- completing -----------------------------------------------------------------------------

std::vector<EndedCall> SessionClient::TakeEnded() { return std::exchange(ended_, {}); }

void SessionClient::Tell(CallId id, CallEnd end) {
  if (calls_.Find(id)->audience == Audience::kUser) ended_.push_back({id, std::move(end)});
}

void SessionClient::Complete(CallId id, CallEnd end) {
  if (renewal_ == id) renewal_.reset();
  Tell(id, std::move(end));
  calls_.Remove(id);
}

// Its user hears of what nobody waits for as well: it may have to be undone.
void SessionClient::CompleteAnswered(CallId id, const CallAnswered& answered) {
  if (renewal_ == id) return Complete(id, answered);
  ClientCall& call = *calls_.Find(id);
  ended_.push_back({id, answered, call.audience,
                    std::move(std::get<SessionCall>(call.body).payload), call.when_late});
  calls_.Remove(id);
}

void SessionClient::CompleteWithdrawn(CallId id) {
  if (const std::optional<std::string>& refusal = calls_.Find(id)->refusal)
    return Complete(id, CallError{CallFailure::kRefused, *refusal});
  const bool timed_out = calls_.Find(id)->withdrawal == Withdrawal::kTimedOut;
  Complete(id, timed_out ? CallError{CallFailure::kTimedOut, "not granted in time"}
                         : CallError{CallFailure::kCancelled, "withdrawn"});
}

// The caller hears that nothing is certain; the call itself goes on, and an answer that turns up is
// one that nobody waits for (S14).
void SessionClient::CompleteUnsure(CallId id) {
  Tell(id, CallError{CallFailure::kSessionLost,
                     "no server confirmed the session in time, nor that the wait was over"});
  calls_.Find(id)->audience = Audience::kNobody;
}

void SessionClient::LoseSession() {
  validity_.Lose();
  EndSessionCalls(CallFailure::kSessionLost, "the session has ended");
}

void SessionClient::EndSessionCalls(CallFailure why, const std::string& message) {
  std::vector<CallId> ended;
  for (const auto& [id, call] : calls_.all()) {
    if (IsOfSession(call.body)) ended.push_back(id);
  }
  for (CallId id : ended) Complete(id, CallError{why, message});
  EndEnsures(CallError{why, message});
  keep_alive_.reset();
  renewal_.reset();
}

void SessionClient::EndEnsures(const CallError& why) {
  for (const auto& [id, ensure] : std::exchange(ensures_, {})) ended_.push_back({id, why});
}

}  // namespace paxos
