#include "paxos/session/client.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "paxos/check.h"
#include "paxos/codec/archive.h"
#include "paxos/session/client/window.h"
#include "paxos/session/in_order.h"

namespace paxos {
namespace {

// The most that Ensure may ask for, in tenths of a session's whole validity: to renew it takes
// time, so beyond that it would never end.
constexpr std::int64_t kEnsurableTenths = 9;

// The window of seqs is bound enough for shorter calls.
constexpr std::size_t kCountedBytesMin = 4096;

Instant DeadlineAfter(Instant now, std::optional<Duration> timeout) {
  return timeout ? now + *timeout : kNever;
}

std::size_t PayloadBytes(const SessionRequestBody& body) {
  if (const auto* call = std::get_if<SessionCall>(&body)) return call->payload.size();
  if (const auto* question = std::get_if<Question>(&body)) return question->payload.size();
  return 0;
}

}  // namespace

SessionClient::SessionClient(const SessionClientOptions& options, CalledService service)
    : options_(options),
      service_(std::move(service)),
      random_(options.seed),
      link_(ClientLinkOptions{options.endpoints, options.connect_timeout, options.backoff_min,
                              options.backoff_max, options.answer_timeout / 10,
                              options.learns_endpoints},
            random_.Next()),
      validity_(options.drift, options.epsilon),
      retries_(options) {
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
  TieSession({session});
  validity_.Begin(session, ttl);
  calls_.Restart(first_seq.value_or(1));
  may_call_ = first_seq.has_value();
}

CallId SessionClient::Close(Instant now, std::optional<Duration> timeout) {
  if (!validity_.IsOpen()) return FailForLackOfSession(now);
  EndSessionCalls(CallFailure::kNoSession, "the session was closed");
  validity_.Close();
  // Full or not: it gives back.
  return calls_.Enqueue(ClientCall{CloseSession{*validity_.id()}}, DeadlineAfter(now, timeout));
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
  calls_.SubmitQuietly(SessionCall{{}, 0, 0, std::move(payload)}, CallStage::kHeld);
  return true;
}

CallId SessionClient::Ask(Instant now, std::string payload, std::optional<Duration> timeout) {
  return Submit(now, ClientCall{Question{std::move(payload)}}, timeout);
}

void SessionClient::StopAsking(CallId question) {
  const ClientCall* call = calls_.Find(question);
  if (call != nullptr && std::holds_alternative<Question>(call->body))
    calls_.Complete(question, CallError{CallFailure::kCancelled, "withdrawn"});
}

CallId SessionClient::Ensure(Instant now, Duration min_remaining, std::optional<Duration> timeout) {
  if (!validity_.IsOpen()) return FailForLackOfSession(now);
  if (min_remaining > validity_.Span() / 10 * kEnsurableTenths)
    return Fail(CallFailure::kRefused, "the session's TTL is too short for that");
  const CallId id = calls_.NextId();
  ensures_.Add(id, EnsureCall{min_remaining, DeadlineAfter(now, timeout)});
  return id;
}

void SessionClient::Cancel(Instant now, CallId call) {
  Withdraw(now, call, Withdrawal::kCancelled);
}

CallId SessionClient::Submit(Instant now, ClientCall&& call, std::optional<Duration> timeout) {
  if (const std::size_t bytes = PayloadBytes(call.body); bytes > service_.payload_bytes_max) {
    return Fail(CallFailure::kRefused, "the call is larger than any server reads: it has " +
                                           std::to_string(bytes) + " bytes, and the limit is " +
                                           std::to_string(service_.payload_bytes_max));
  }
  if (calls_.size() >= options_.calls_max)
    return Fail(CallFailure::kOverloaded, "this client has too many calls pending: its limit is " +
                                              std::to_string(options_.calls_max));
  return calls_.Enqueue(std::move(call), DeadlineAfter(now, timeout));
}

CallId SessionClient::Fail(CallFailure why, std::string message) {
  return calls_.Fail(why, std::move(message));
}

CallId SessionClient::FailForLackOfSession(Instant now) {
  if (validity_.state(now) == SessionState::kLost)
    return Fail(CallFailure::kSessionLost, "the session has ended; open another");
  return Fail(CallFailure::kNoSession, "no session is open");
}

void SessionClient::Withdraw(Instant now, CallId id, Withdrawal why) {
  if (calls_.Withdraw(id, why) && validity_.state(now) != SessionState::kSafe)
    calls_.CompleteUnsure(id);
}

// ---- completing -----------------------------------------------------------------------------

std::vector<EndedCall> SessionClient::TakeEnded() {
  return detail::TakeLeavingRoom(calls_.ended());
}

void SessionClient::LoseSession() {
  validity_.Lose();
  EndSessionCalls(CallFailure::kSessionLost, "the session has ended");
}

void SessionClient::OnOtherCluster() {
  if (validity_.IsOpen()) return LoseSession();
  EndSessionCalls(CallFailure::kCancelled, "withdrawn");
}

void SessionClient::EndSessionCalls(CallFailure why, const std::string& message) {
  calls_.CompleteAllOfSession({why, message});
  ensures_.EndAll(CallError{why, message}, calls_.ended());
  keep_alives_.Abandon();
}

// ---- time and connections -------------------------------------------------------------------

void SessionClient::OnConnected(LinkId link) {
  if (!link_.IsCurrent(link) || link_.IsUp()) return;
  link_.OnConnected();
  TieIfConfirmed();
  ties_.OnConnected();
}

void SessionClient::OnConnectedWithTies(LinkId link) {
  if (!link_.IsCurrent(link) || link_.IsUp()) return;
  OnConnected(link);
  ties_.OnServerChecksTies();
  ties_.SendIfDue(output_.send);
}

void SessionClient::OnDisconnected(Instant now, LinkId link) {
  if (!link_.IsCurrent(link)) return;
  link_.TryLast();
  link_.Leave(now);
  detail::Retries::EndLongRests(calls_, link_.id());
  ForgetConnection();
}

detail::Expectation SessionClient::Expect() const {
  using Owed = detail::Expectation::Owed;
  const bool is_closing = validity_.state(Instant{}) == SessionState::kClosed && calls_.size() > 0;
  detail::Expectation expected{
      .waits = calls_.waiting_calls() > 0,
      .needs_leader = opening_ || validity_.IsOpen() || link_.follows_hint() || is_closing};
  if (calls_.sent_calls() == 0 && !calls_.HasWaits()) return expected;
  expected.patience = options_.answer_timeout;
  // A keep-alive is sent in the turn in which it is made.
  if (calls_.sent_calls() > (keep_alives_.call() ? 1U : 0U)) {
    expected.owed = Owed::kAnswers;
  } else {
    expected.owed = keep_alives_.call() ? Owed::kKeepAlive : Owed::kLateReply;
    expected.gathering = detail::Retries::GatheringFor(validity_.ttl());
    expected.patience = retries_.PatienceForSignOfLife(validity_.ttl(), keep_alives_.timeouts());
  }
  expected.patience += retries_.PatienceForDistance(link_.connect_time());
  if (calls_.sent_calls() > 0)
    expected.times_out_at = std::max(calls_.next_stage_alarm(), retries_.busy_until());
  return expected;
}

void SessionClient::OnSilent(Instant now, LinkId link) {
  if (!link_.IsUp() || !link_.IsCurrent(link)) return;
  keep_alives_.OnTimedOut();
  link_.TryLast();
  LeaveServer(now);
}

bool SessionClient::OnNewLeader(Instant now, const std::string& address) {
  if (link_.LeadsTo(address)) return false;
  if (link_.IsCurrent(link_.id())) output_.disconnect = link_.id();
  link_.GoTo(now, address);
  detail::Retries::EndLongRests(calls_, link_.id());
  ForgetConnection();
  return true;
}

SessionClientOutput SessionClient::TakeOutput() {
  return {std::exchange(output_.disconnect, {}), std::exchange(output_.connect, {}), TakeRequests(),
          std::exchange(output_.states, {})};
}

std::vector<SessionRequest> SessionClient::TakeRequests() {
  return detail::TakeLeavingRoom(output_.send);
}

Instant SessionClient::next_wakeup() const {
  Instant next = std::min({calls_.next_alarm(), validity_.next_change(), ensures_.next_deadline()});
  if (WantsServer()) next = std::min(next, link_.next_wakeup());
  if (link_.IsUp()) next = std::min(next, NextKeepAlive());
  return next;
}

void SessionClient::Advance(Instant now) { AdvanceAndSend(now, nullptr); }

void SessionClient::AdvanceAndSend(Instant now, const Send& send) {
  if (link_.HasTimedOut(now)) link_.TryLast();
  if (link_.HasTimedOut(now) || link_.IsDueHome(now)) LeaveServer(now);
  while (const std::optional<CallId> due = calls_.FirstDue(now)) OnAlarm(now, *due);
  ReportState(now);
  if (!ensures_.empty()) ensures_.EndHopeless(now, validity_, calls_.ended());
  RenewIfDue(now);
  if (WantsServer()) {
    if (std::optional<Connect> connect = link_.Attempt(now)) output_.connect = *std::move(connect);
  }
  if (link_.IsUp()) SendReady(now, send);
  if (!ensures_.empty()) ensures_.EndDue(now, validity_, calls_.ended());
}

bool SessionClient::WantsServer() const {
  return calls_.size() > 0 || validity_.IsOpen() || !ensures_.empty();
}

// It hangs, or talks nonsense.
void SessionClient::LeaveServer(Instant now) {
  output_.disconnect = link_.id();
  link_.Leave(now);
  ForgetConnection();
}

// [X1] What was sent is sent again as it is, wherever the next connection leads. Only a keep-alive
// has no identity: the next one is a new one, with a sending of its own (S01).
void SessionClient::ForgetConnection() {
  output_.send.clear();
  retries_.OnConnectionEnded();
  if (const std::optional<CallId> keep_alive = keep_alives_.Abandon()) calls_.Remove(*keep_alive);
  calls_.SendAllAgain();
}

// Within the turn in which validity passes (S15). From then on nobody can tell whether a wait that
// is being withdrawn was granted (S14).
void SessionClient::ReportState(Instant now) {
  const std::optional<StateChange> change = validity_.TakeChange(now);
  if (!change) return;
  output_.states.push_back(*change);
  if (change->to == SessionState::kJeopardy) calls_.GiveUpWithdrawals();
}

Instant SessionClient::NextKeepAlive() const {
  if (!validity_.IsOpen()) return kNever;
  Duration interval = validity_.ttl() / 3;
  if (calls_.HasWaits()) interval = std::min(interval, options_.wait_check_interval);
  return std::max(validity_.acknowledged() + interval, keep_alives_.earliest());
}

// Any answered command renews (S01); an idle session needs a keep-alive every TTL / 3. Validity
// that is wanted at once comes from a command of no effect, since keep-alives are gathered; they
// serve where another process makes the calls.
void SessionClient::RenewIfDue(Instant now) {
  if (!validity_.IsOpen()) return;
  const bool lacks = !ensures_.empty() && ensures_.NeedRenewal(now, validity_);
  const bool asks_early = lacks && !may_call_ && now >= keep_alives_.earliest();
  if (link_.IsUp() && (asks_early || now >= NextKeepAlive()))
    keep_alives_.OnMade(calls_.SubmitQuietly(KeepAlive{*validity_.id()}, CallStage::kReady));
  if (lacks && may_call_ && !calls_.Contains(renewal_))
    renewal_ = calls_.SubmitQuietly(SessionCall{{}, 0, 0, service_.no_effect}, CallStage::kHeld);
}

// Keep-alives go at any time: their answers are gathered, so they tell little about a server, and a
// session must not end over a question.
void SessionClient::SendReady(Instant now, const Send& send) {
  if (send) {
    for (const SessionRequest& earlier : TakeRequests()) send(earlier.id, earlier.body);
  }
  const std::optional<CallId> keep_alive = keep_alives_.call();
  if (keep_alive && calls_.Find(*keep_alive)->stage == CallStage::kReady)
    SendOne(now, *keep_alive, send);
  while (link_.TakesCall(now)) {
    const std::optional<CallId> next = NextToSend();
    if (!next) return;
    const std::uint64_t seq = calls_.next_seq();
    SendOne(now, *next, send);
    if (calls_.next_seq() != seq) retries_.OnSeqTaken(now, seq, calls_);
    link_.OnCall(now);
  }
}

std::optional<CallId> SessionClient::NextToSend() const {
  if (const std::optional<CallId> ready = calls_.FirstReady()) return ready;
  std::uint64_t start = calls_.answered_below();
  if (calls_.HasWaits()) start -= start % detail::WindowStep(options_.window);
  const bool has_room =
      calls_.next_seq() < start + options_.window && calls_.sent_bytes() < service_.sent_bytes_max;
  return validity_.IsOpen() && has_room ? calls_.FirstHeld() : std::nullopt;
}

void SessionClient::SendOne(Instant now, CallId id, const Send& send) {
  ClientCall& call = *calls_.Find(id);
  calls_.Number(call, validity_.id(), options_.window);
  if (!call.first_sent) call.first_sent = now;  // [S01]
  if (!call.tried_since) call.tried_since = now;
  ++call.sendings;
  if (send)
    send(RequestId(id.value()), call.body);
  else
    output_.send.push_back(SessionRequest{RequestId(id.value()), call.body});
  calls_.SetStage(id, CallStage::kSent, now + PatienceFor(call));
  if (const std::size_t bytes = PayloadBytes(call.body);
      bytes >= kCountedBytesMin && call.MayWait())
    calls_.CountAsSent(id, bytes);
}

// A session that this client keeps alive has no more than a third of its TTL for a keep-alive. One
// that another process calls through is asked about when the user wants to know, and the answer may
// take its time.
Duration SessionClient::PatienceFor(const ClientCall& call) const {
  if (!std::holds_alternative<KeepAlive>(call.body))
    return retries_.PatienceFor(call) + retries_.PatienceForDistance(link_.connect_time());
  const Duration patience = retries_.PatienceForKeepAlive(keep_alives_.timeouts());
  return may_call_ ? std::min<Duration>(validity_.ttl() / 3, patience) : patience;
}

// ---- ties -----------------------------------------------------------------------------------

// Before the validity of the new session begins.
void SessionClient::TieSession(const detail::Tie& tie) {
  TieIfConfirmed();
  acknowledged_elsewhere_ = Instant::min();
  calls_.GiveUpClosing(ties_.Begin(tie, calls_.ClosingSessions()));
  if (link_.IsUp()) ties_.SendIfDue(output_.send);
}

// To meet a server is not enough, since it may be of another cluster.
void SessionClient::TieIfConfirmed() {
  if (std::exchange(acknowledged_elsewhere_, validity_.acknowledged()) < validity_.acknowledged())
    ties_.OnConfirmed();
}

// ---- alarms ---------------------------------------------------------------------------------

void SessionClient::OnAlarm(Instant now, CallId id) {
  const ClientCall& call = *calls_.Find(id);
  if (now >= call.deadline) return OnDeadline(now, id);
  const bool is_on_its_way = call.stage == CallStage::kSent;
  if (!is_on_its_way) return calls_.SetStage(id, CallStage::kReady);
  if (keep_alives_.call() == id) keep_alives_.OnTimedOut();
  if (now < retries_.busy_until()) {
    // [T1] Log time runs on, so the session needs further keep-alives, answered or not.
    if (keep_alives_.call() == id) return calls_.Remove(*keep_alives_.Abandon());
    return calls_.SetStage(id, CallStage::kSent, retries_.busy_until());
  }
  calls_.NoteTimeouts();
  link_.TryLast();
  LeaveServer(now);
}

// What has an effect goes on in the background, so that "unreachable" says no more than it knows.
void SessionClient::OnDeadline(Instant now, CallId id) {
  ClientCall& call = *calls_.Find(id);
  if (call.MayBeWithdrawn()) return Withdraw(now, id, Withdrawal::kTimedOut);
  const bool goes_on = std::holds_alternative<SessionCall>(call.body);
  const bool was_opening = opening_ == id;
  calls_.SetDeadline(id, kNever);
  calls_.Tell(id, CallError{CallFailure::kUnreachable, "no answer in time"});
  if (goes_on) {
    call.audience = Audience::kNobody;
    return;
  }
  // A busy server would still run the question, and may hang in it.
  const bool leaves = now < retries_.machine_busy_until() && calls_.OldestSentQuestion() == id;
  calls_.Remove(id);
  if (leaves) {
    LeaveServer(now);
    link_.ForgiveHome();
  }
  if (!was_opening) return;
  opening_.reset();
  EndSessionCalls(CallFailure::kNoSession, "no session could be opened in time");
}

// ---- answers --------------------------------------------------------------------------------

void SessionClient::OnAnswer(Instant now, LinkId link, RequestId request,
                             const SessionAnswer& answer) {
  if (!link_.IsUp() || !link_.IsCurrent(link)) return;
  if (request == detail::kTieRequest) return ties_.OnInstance(detail::InstanceIn(answer));
  if (!std::holds_alternative<NotLeader>(answer)) link_.OnAnswer();
  const CallId id(request.value());
  const ClientCall* asked = calls_.Find(id);
  if (asked == nullptr || asked->sendings == 0) return;
  std::visit([&](const auto& each) { On(now, id, each); }, answer);
}

void SessionClient::OnReply(Instant now, LinkId link, RequestId id, std::string_view reply) {
  ClientCall* const call = calls_.Find(CallId(id.value()));
  if (call == nullptr || !call->MayWait() || call->sendings == 0 || !link_.IsUp() ||
      !link_.IsCurrent(link))
    return OnAnswer(now, link, id, CommandResult{CallAnswered{std::string(reply)}});
  link_.OnAnswer();
  link_.OnProgress();
  CompleteAnswered(CallId(id.value()), *call, reply);
}

void SessionClient::On(Instant now, CallId id, const CommandResult& result) {
  link_.OnProgress();
  const SessionRequestBody& body = calls_.Find(id)->body;
  if (std::holds_alternative<OpenSession>(body)) return OnOpened(id, result.result);
  if (std::holds_alternative<KeepAlive>(body)) return OnRenewed(id, result.result);
  if (std::holds_alternative<SessionCall>(body)) return OnCallResult(now, id, result.result);
  if (std::holds_alternative<CancelCall>(body)) return OnCancelResult(now, id, result.result);
  // It was closed by this request, an earlier sending of it, or time: there is no more to do.
  if (std::holds_alternative<CloseSession>(body)) return calls_.Complete(id, SessionClosed{});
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
  detail::Retries::EndLongRests(calls_, link_.id());
  ForgetConnection();
}

void SessionClient::On(Instant now, CallId id, const RetryReason& reason) {
  if (keep_alives_.call() == id) {
    keep_alives_.OnRefused(now + link_.Backoff(1, options_.backoff_max));
    return calls_.Remove(id);
  }
  ClientCall& call = *calls_.Find(id);
  const bool is_unwatched = reason == RetryReason::kWaitsUnwatched && call.MayWait();
  if (std::exchange(call.is_unwatched, is_unwatched) != is_unwatched) call.rests = 0;
  if (reason == RetryReason::kOverloaded) {
    call.refused_on = link_.id();
    return Rest(now, id, options_.backoff_max,
                retries_.RestForLength(now, call, calls_.next_seq(), random_));
  }
  if (!is_unwatched) return Rest(now, id, options_.backoff_max);
  NoteWaiting(id);
  call.tried_since.reset();
  Rest(now, id, options_.wait_check_interval);  // each asking is a command of the log
}

void SessionClient::On(Instant now, CallId id, const Refused& refused) {
  link_.OnProgress();
  const bool was_opening = opening_ == id;
  if (keep_alives_.call() == id) keep_alives_.OnRefused(now + options_.backoff_max);
  const CallError error{CallFailure::kRefused, refused.why, ReasonOf(refused)};
  if (renewal_ == id) ensures_.EndAll(error, calls_.ended());
  const ClientCall& call = *calls_.Find(id);
  const bool was_executed = error.reason == ErrorReason::kReplyTooLarge;
  if (call.MayWait() && call.sendings > 1 && !was_executed)
    return calls_.CancelRefused(id, refused);
  if (const auto* cancel = std::get_if<CancelCall>(&call.body))
    calls_.OnCancelRefused(cancel->target, refused.why);
  calls_.Complete(id, error);
  if (!was_opening) return;
  opening_.reset();
  EndSessionCalls(CallFailure::kNoSession, "no session could be opened: " + refused.why);
}

void SessionClient::On(Instant now, CallId id, const QuestionAnswered& answered) {
  link_.OnProgress();
  auto* question = std::get_if<Question>(&calls_.Find(id)->body);
  if (question == nullptr) return LeaveServer(now);
  calls_.ended().push_back({id, answered, Audience::kUser, std::move(question->payload)});
  calls_.Remove(id);
}

// ---- results --------------------------------------------------------------------------------

void SessionClient::OnOpened(CallId id, const SessionResult& result) {
  opening_.reset();
  if (const auto* opened = std::get_if<SessionOpened>(&result)) {
    TieSession({opened->session, std::get<OpenSession>(calls_.Find(id)->body).nonce});
    validity_.Begin(opened->session, opened->ttl);
    validity_.Acknowledge(*calls_.Find(id)->first_sent);
    return calls_.Complete(id, *opened);
  }
  const std::string why = "the cluster has no room for another session";
  calls_.Complete(id, CallError{CallFailure::kOverloaded, why});
  EndSessionCalls(CallFailure::kNoSession, why);
}

void SessionClient::OnRenewed(CallId id, const SessionResult& result) {
  const Instant sent = *calls_.Find(id)->first_sent;
  keep_alives_.OnAnswered();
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
  CompleteAnswered(id, *calls_.Find(id), answered->payload);
}

void SessionClient::CompleteAnswered(CallId id, ClientCall& call, std::string_view reply) {
  validity_.Acknowledge(*call.first_sent);
  if (renewal_ == id) return calls_.Remove(id);
  calls_.CompleteAnswered(id, call, reply);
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
  if (const std::optional<CallId> wait = calls_.FindWait(target))
    OnCallResult(now, *wait, *target_result);
}

// None of these proves that the session lives (S01).
void SessionClient::OnSessionError(Instant now, CallId id, SessionError error) {
  switch (error) {
    case SessionError::kExpired:
      return LoseSession();
    case SessionError::kSeqTooFar:
      calls_.OnSeqTooFar(id);
      return Rest(now, id, options_.backoff_max);
    case SessionError::kTableFull:
      return Rest(now, id, options_.backoff_max);
    case SessionError::kCancelled:
      return calls_.CompleteWithdrawn(id);
    case SessionError::kAnswered:
      may_call_ = false;
      return calls_.CompleteCutOff(id);
    case SessionError::kBadCommand:
      return calls_.Complete(id,
                             CallError{CallFailure::kRefused, "the servers cannot read this call"});
  }
}

void SessionClient::Rest(Instant now, CallId id, Duration longest, Duration more) {
  const std::uint32_t rests = ++calls_.Find(id)->rests;
  calls_.SetStage(id, CallStage::kResting, now + link_.Backoff(rests, longest) + more);
}

}  // namespace paxos
