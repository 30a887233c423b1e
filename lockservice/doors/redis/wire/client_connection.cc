#include "lockservice/doors/redis/wire/client_connection.h"

#include <algorithm>
#include <utility>

#include "lockservice/doors/redis/server/login.h"

namespace lockservice::doors::redis {

ClientConnection::ClientConnection(Commons& commons, paxos::net::Stream& stream, std::int64_t id,
                                   std::function<void()> on_closed)
    : on_closed_(std::move(on_closed)),
      client_(commons, stream, id, [this] { OnAnswered(); }),
      commands_(client_, [this] { OnAnswered(); }) {
  stream.SetHandler(*this);
}

void ClientConnection::OnBytes(std::string_view bytes) {
  // A client that is not admitted by its certificate, or without one, may still send AUTH.
  if (!std::exchange(has_spoken_, true)) {
    const paxos::Status admitted = Admit(client_, "", "");
    if (client_.stream.certified()) client_.certificate_refusal = admitted.message();
  }
  if (waiting_.empty() && !commands_.is_busy()) {
    const KeyFeed feed = client_.gateway().feed();
    client_.grants.set_first_token(feed.first);
    newest_lease_ = std::max(LeaseId{feed.applied.value()}, client_.commons.newest_lease);
  }
  if (waiting_.empty()) Serve(bytes);
  waiting_.erase(0, std::exchange(served_, 0));
  waiting_ += bytes;
  PauseOrResume();
}

bool ClientConnection::HasRights() const { return client_.HasRights(); }

void ClientConnection::OnAnswered() {
  if (commands_.is_busy()) return;  // it has only waited for its place
  client_.place.Leave();
  client_.turn.Leave();
  LeaseId& newest = client_.commons.newest_lease;
  newest = std::max(newest, client_.grants.newest());
  if (is_stopping_) client_.Close("this server stops");
  client_.CloseIfCutOff();
  if (client_.has_ended()) {
    const paxos::Instant now = client_.commons.context.platform.Now();
    if (now - std::exchange(last_step_, now) > kStepAfterEndMax || client_.was_overloaded)
      client_.Close("the client has closed");
  }
  RestIfOverloaded();
  ServeWaiting();
}

// A command must be read in order to be refused. If long ones could come back at once, a few
// thousand clients would leave the server no time for anything else. So they wait in the kernel,
// and take no memory here.
void ClientConnection::RestIfOverloaded() {
  constexpr std::size_t kLongBytes = 4096;
  constexpr paxos::Duration kRestMin = std::chrono::seconds{2};
  constexpr paxos::Duration kRestMax = std::chrono::seconds{16};
  const bool was_long = parser_.size() > kLongBytes;
  if (was_long) {
    parser_.Drop();
    commands_.DropRequest();
  }
  if (!std::exchange(client_.was_overloaded, false) || !was_long) {
    rest_ = {};
    return;
  }
  rest_ = std::clamp(4 * rest_, kRestMin, kRestMax);
  is_resting_ = true;
  const auto sixteenths = static_cast<int>(8 + client_.commons.context.platform.Draw() % 9);
  SetAlarm(rest_ * sixteenths / 16, [this] {
    is_resting_ = false;
    ServeWaiting();
  });
}

void ClientConnection::ServeWaiting() {
  std::string_view rest = std::string_view(waiting_).substr(served_);
  Serve(rest);
  served_ = waiting_.size() - rest.size();
  if (rest.empty()) {
    waiting_.clear();
    if (waiting_.capacity() > kWaitingBytesMax) waiting_.shrink_to_fit();
    served_ = 0;
  }
  PauseOrResume();
  EndIfDone();
}

// What it leaves in `input` is served after an answer, or by OnDrained.
void ClientConnection::Serve(std::string_view& input) {
  const Platform& platform = client_.commons.context.platform;
  std::optional<paxos::Instant> until;
  while (!input.empty() && !commands_.is_busy() && !is_resting_ && !client_.is_sent_away &&
         (!client_.stream.is_open() || client_.stream.queued_bytes() <= kUnsentBytesMax)) {
    const RespParser::Progress progress = parser_.Feed(input);
    if (progress == RespParser::Progress::kCommand) commands_.Execute(parser_.words());
    if (!commands_.is_busy()) client_.place.Leave();
    if (progress == RespParser::Progress::kError) {
      client_.Out().Error("ERR Protocol error: " + std::string(parser_.error()));
      return client_.Close("the client broke the protocol");
    }
    if (input.empty() || commands_.is_busy() || !client_.caller) continue;
    if (!until) until = platform.Now() + kTimeOfAConnection;
    if (platform.Now() >= *until) client_.steps.Yield(Work::kShort, [] {});
  }
}

void ClientConnection::PauseOrResume() {
  client_.CountUnread();
  const bool is_behind = is_resting_ || waiting_.size() - served_ > kWaitingBytesMax;
  if (!client_.stream.is_open() || std::exchange(is_paused_, is_behind) == is_behind) return;
  is_behind ? client_.stream.PauseReading() : client_.stream.ResumeReading();
}

// ---- the end --------------------------------------------------------------------------------

bool ClientConnection::is_done() const {
  return client_.is_sent_away || (!commands_.is_busy() && waiting_.size() == served_);
}

void ClientConnection::NoteEnd() {
  if (!client_.has_ended()) last_step_ = client_.commons.context.platform.Now();
  if (is_resting_) client_.Close("the client has closed");
  commands_.OnHangUp(newest_lease_);
}

void ClientConnection::OnEnded() {
  NoteEnd();
  EndIfDone();
}

void ClientConnection::OnClosed(const paxos::Status& why) {
  if (why.code() == paxos::ErrorCode::kNotPermitted && client_.stream.is_encrypted())
    client_.WarnOfRefusal(why.message());
  const bool has_hung_up = why.code() == paxos::ErrorCode::kUnavailable;
  if (!has_hung_up || is_done() || client_.commons.lingering == kLingeringMax)
    return std::exchange(on_closed_, {})();
  NoteEnd();
  is_lingering_ = true;
  ++client_.commons.lingering;
  ServeWaiting();
}

void ClientConnection::EndIfDone() {
  if (!client_.has_ended() || !is_done()) return;
  if (!std::exchange(is_lingering_, false)) return client_.Close("the client has closed");
  --client_.commons.lingering;
  client_.is_sent_away = true;
  SetAlarm({}, [this] { std::exchange(on_closed_, {})(); });
}

void ClientConnection::SetAlarm(paxos::Duration after, std::function<void()> function) {
  Platform& platform = client_.commons.context.platform;
  if (!alarm_) alarm_ = platform.MakeAlarm();
  alarm_->Set(platform.Now() + after, std::move(function));
}

// Libraries pass an error on to the program, but many send an unanswered command again on a new
// connection. That saves a renewal. A DEL may have taken effect, and a second one would free the
// next holder's lock, so it gets the gateway's error first.
void ClientConnection::SendAway() {
  if (commands_.is_safe_to_repeat()) client_.CloseIfCutOff();
}

// A command that gets no answer has not begun, so its client may send it again.
void ClientConnection::BeginStop() {
  is_stopping_ = true;
  if (!commands_.is_busy()) client_.Close("this server stops");
}

}  // namespace lockservice::doors::redis
