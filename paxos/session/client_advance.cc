// What follows from an input, at the end of it: connecting, renewing, sending, and what is due.
#include <algorithm>
#include <utility>
#include <vector>

#include "paxos/session/client.h"

namespace paxos {
namespace {

// The window of seqs cannot move past a call that rests.
void ShortenRestsOfLongCalls(CallTable& calls, Instant latest) {
  for (const auto& [id, call] : calls.all()) {
    if (call.stage == CallStage::kResting && call.length() > 0 && call.act_at > latest)
      calls.SetStage(id, CallStage::kResting, latest);
  }
}

}  // namespace

// ---- time and connections -------------------------------------------------------------------

void SessionClient::OnConnected(LinkId link) {
  if (link_.IsCurrent(link) && !link_.IsUp()) link_.OnConnected();
}

void SessionClient::OnDisconnected(Instant now, LinkId link) {
  if (!link_.IsCurrent(link)) return;
  link_.Leave(now);
  EndLongRests();
  ForgetConnection();
}

SessionClientOutput SessionClient::TakeOutput() { return std::exchange(output_, {}); }

Instant SessionClient::next_wakeup() const {
  Instant next = std::min(calls_.next_alarm(), validity_.next_change());
  for (const auto& [id, ensure] : ensures_) next = std::min(next, ensure.deadline);
  if (WantsServer()) next = std::min(next, link_.next_wakeup());
  if (link_.IsUp()) next = std::min(next, NextKeepAlive());
  return next;
}

void SessionClient::Advance(Instant now) {
  if (link_.HasTimedOut(now)) LeaveServer(now);
  while (const std::optional<CallId> due = calls_.FirstDue(now)) OnAlarm(now, *due);
  ReportState(now);
  EndHopelessEnsures(now);
  RenewIfDue(now);
  if (WantsServer()) {
    if (std::optional<Connect> connect = link_.Attempt(now)) output_.connect = *std::move(connect);
  }
  if (link_.IsUp()) SendReady(now);
  CompleteEnsured(now);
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
  if (keep_alive_) calls_.Remove(*std::exchange(keep_alive_, std::nullopt));
  calls_.SendAllAgain();
}

// Within the turn in which validity passes (S15). From then on nobody can tell whether a wait that
// is being withdrawn was granted (S14).
void SessionClient::ReportState(Instant now) {
  const std::optional<StateChange> change = validity_.TakeChange(now);
  if (!change) return;
  output_.states.push_back(*change);
  if (change->to != SessionState::kJeopardy) return;
  std::vector<CallId> unsure;
  for (const auto& [id, call] : calls_.all()) {
    if (call.withdrawal != Withdrawal::kNone && call.audience == Audience::kUser)
      unsure.push_back(id);
  }
  for (CallId id : unsure) CompleteUnsure(id);
}

Instant SessionClient::NextKeepAlive() const {
  if (!validity_.IsOpen() || keep_alive_) return kNever;
  Duration interval = validity_.ttl() / 3;
  if (calls_.HasWaits()) interval = std::min(interval, options_.wait_check_interval);
  return std::max(validity_.acknowledged() + interval, keep_alive_not_before_);
}

// Any answered command renews (S01); an idle session needs a keep-alive every TTL / 3. Validity
// that is wanted at once comes from a command of no effect, since keep-alives are gathered; they
// serve where another process makes the calls.
void SessionClient::RenewIfDue(Instant now) {
  if (!validity_.IsOpen()) return;
  const bool lacks = std::any_of(ensures_.begin(), ensures_.end(), [&](const auto& ensure) {
    return validity_.valid_until() < now + ensure.second.min_remaining;
  });
  const bool asks_early = lacks && !may_call_ && !keep_alive_ && now >= keep_alive_not_before_;
  if (link_.IsUp() && (asks_early || now >= NextKeepAlive()))
    keep_alive_ = SubmitQuietly(KeepAlive{*validity_.id()}, CallStage::kReady);
  if (lacks && may_call_ && !renewal_)
    renewal_ = SubmitQuietly(SessionCall{{}, 0, 0, service_.no_effect}, CallStage::kHeld);
}

// Keep-alives go at any time: their answers are gathered, so they tell little about a server, and a
// session must not end over a question.
void SessionClient::SendReady(Instant now) {
  if (keep_alive_ && calls_.Find(*keep_alive_)->stage == CallStage::kReady)
    SendOne(now, *keep_alive_);
  while (link_.TakesCall(now)) {
    const std::optional<CallId> next = NextToSend();
    if (!next) return;
    const std::uint64_t seq = calls_.next_seq();
    SendOne(now, *next);
    if (calls_.next_seq() != seq && seq % (options_.window / 2 + 1) == 0)
      ShortenRestsOfLongCalls(calls_, now + options_.backoff_max);
    link_.OnCall(now);
  }
}

std::optional<CallId> SessionClient::NextToSend() const {
  if (const std::optional<CallId> ready = calls_.FirstReady()) return ready;
  const bool has_room = calls_.next_seq() < calls_.answered_below() + options_.window;
  return validity_.IsOpen() && has_room ? calls_.FirstHeld() : std::nullopt;
}

// A call that is sent again is the same to the byte: were it larger, a server could refuse now what
// another has let in. What it says of earlier calls is still true then.
void SessionClient::SendOne(Instant now, CallId id) {
  ClientCall& call = *calls_.Find(id);
  const auto fill_in = [&](auto& request) {
    if (request.answered_below > 0) return;
    if (request.seq == 0) request.seq = calls_.TakeSeq();
    request.session = *validity_.id();
    CallTable::Answered answered = calls_.TakeAnswered(request.seq, options_.window);
    request.answered_below = answered.answered_below;
    request.unanswered = std::move(answered.unanswered);
  };
  if (auto* request = std::get_if<SessionCall>(&call.body)) fill_in(*request);
  if (auto* cancel = std::get_if<CancelCall>(&call.body)) fill_in(*cancel);
  if (!call.first_sent) call.first_sent = now;  // [S01]
  if (!call.tried_since) call.tried_since = now;
  ++call.sendings;
  output_.send.push_back(SessionRequest{RequestId(id.value()), call.body});
  calls_.SetStage(id, CallStage::kSent, now + PatienceFor(call));
}

// A server with a queue that is longer than this would never answer anybody if it did not grow.
// Keep-alives are gathered for up to a second, perhaps behind a round that is on its way. A session
// that this client keeps alive has no more than a third of its TTL for one; one that another
// process calls through is asked about when the user wants to know, and the answer may take its
// time.
Duration SessionClient::PatienceFor(const ClientCall& call) const {
  constexpr Duration kGathering = std::chrono::seconds{2};
  const auto doubled = [](Duration patience, std::uint32_t timeouts) {
    return patience * (1 << std::min<std::uint32_t>(timeouts, 3));
  };
  if (!std::holds_alternative<KeepAlive>(call.body))
    return doubled((1 + call.length()) * options_.answer_timeout, call.timeouts);
  const Duration patience = doubled(kGathering + options_.answer_timeout, keep_alive_timeouts_);
  return may_call_ ? std::min<Duration>(validity_.ttl() / 3, patience) : patience;
}

// While each answer takes longer than may pass, one renewal would follow the other for ever. One or
// two may be an election's fault.
void SessionClient::EndHopelessEnsures(Instant now) {
  constexpr std::uint32_t kRenewalsMax = 3;
  if (ensures_.empty()) return;
  std::vector<CallId> hopeless;
  for (auto& [id, ensure] : ensures_) {
    const bool is_valid = validity_.valid_until() >= now + ensure.min_remaining;
    const bool is_unanswered = validity_.acknowledged() < ensure.renewal_began;
    if (is_valid || is_unanswered) continue;
    ensure.renewal_began = now;
    if (++ensure.renewals > kRenewalsMax && ensure.deadline == kNever) hopeless.push_back(id);
  }
  const std::string why = "the servers answer too slowly to leave so much validity";
  for (CallId id : hopeless) {
    ensures_.erase(id);
    ended_.push_back({id, CallError{CallFailure::kOverloaded, why}});
  }
}

void SessionClient::CompleteEnsured(Instant now) {
  for (auto it = ensures_.begin(); it != ensures_.end();) {
    const auto& [id, ensure] = *it;
    const bool is_valid = validity_.valid_until() >= now + ensure.min_remaining;
    if (!is_valid && now < ensure.deadline) {
      ++it;
      continue;
    }
    CallEnd end = CallError{CallFailure::kUnreachable, "not renewed in time"};
    if (is_valid) end = Ensured{validity_.valid_until()};
    ended_.push_back({id, std::move(end)});
    it = ensures_.erase(it);
  }
}

// ---- alarms ---------------------------------------------------------------------------------

void SessionClient::OnAlarm(Instant now, CallId id) {
  const ClientCall& call = *calls_.Find(id);
  if (now >= call.deadline) return OnDeadline(now, id);
  const bool is_on_its_way = call.stage == CallStage::kSent;
  if (!is_on_its_way) return calls_.SetStage(id, CallStage::kReady);
  calls_.NoteTimeouts();
  if (keep_alive_ == id) ++keep_alive_timeouts_;
  LeaveServer(now);
}

// What has an effect goes on in the background, so that "unreachable" says no more than it knows.
void SessionClient::OnDeadline(Instant now, CallId id) {
  ClientCall& call = *calls_.Find(id);
  if (call.MayBeWithdrawn()) return Withdraw(now, id, Withdrawal::kTimedOut);
  const bool goes_on = std::holds_alternative<SessionCall>(call.body);
  const bool was_opening = opening_ == id;
  calls_.SetDeadline(id, kNever);
  Tell(id, CallError{CallFailure::kUnreachable, "no answer in time"});
  if (goes_on) {
    call.audience = Audience::kNobody;
    return;
  }
  calls_.Remove(id);
  if (!was_opening) return;
  opening_.reset();
  EndSessionCalls(CallFailure::kNoSession, "no session could be opened in time");
}

}  // namespace paxos
