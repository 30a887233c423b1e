#include "lockservice/doors/redis/client_connection.h"

#include <utility>

#include "net/peers/news.h"

namespace lockservice::doors::redis {

ClientConnection::ClientConnection(Commons& commons, paxos::net::Stream& stream, std::int64_t id,
                                   std::function<void()> on_closed)
    : commons_(commons),
      stream_(stream),
      id_(id),
      on_closed_(std::move(on_closed)),
      runner_(commons.gateway,
              {commons.del_rule, [this](const std::string& line) { commons_.warn(line); },
               [this](const LockRequest& request, const LockOutcome& outcome) {
                 OnOutcome(request, outcome);
               }}) {
  stream_.SetHandler(*this);
}

void ClientConnection::OnBytes(std::string_view bytes) {
  // A client that is not admitted by its certificate, or without one, may still send AUTH.
  if (!std::exchange(has_spoken_, true)) {
    const paxos::Status admitted = Admit("", "");
    if (stream_.certified()) certificate_refusal_ = admitted.message();
  }
  if (waiting_.empty()) Serve(bytes);
  waiting_.erase(0, std::exchange(served_, 0));
  waiting_ += bytes;
  PauseOrResume();
}

void ClientConnection::OnClosed(const paxos::Status& why) {
  if (why.code() == paxos::ErrorCode::kNotPermitted && stream_.is_encrypted())
    WarnOfRefusal(why.message());
  std::exchange(on_closed_, {})();
}

// The client learns little: TLS gives it an alert, and a command NOAUTH.
void ClientConnection::WarnOfRefusal(const std::string& why) const {
  commons_.warn("a Redis client at " + paxos::net::HostOf(stream_.remote()) +
                " did not get in: " + why);
}

bool ClientConnection::HasRights() const {
  return caller_ && commons_.gateway.RightsOf(*caller_) != Rights{};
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
}

// What it leaves in `input` is served after the outcome of a request, or by OnDrained.
void ClientConnection::Serve(std::string_view& input) {
  while (!input.empty() && !runner_.is_busy() && stream_.is_open() &&
         stream_.queued_bytes() <= kUnsentBytesMax) {
    const RespParser::Progress progress = parser_.Feed(input);
    if (progress == RespParser::Progress::kCommand) Execute(parser_.words());
    if (progress == RespParser::Progress::kError) {
      Out().Error("ERR Protocol error: " + std::string(parser_.error()));
      return Close("the client broke the protocol");
    }
  }
}

void ClientConnection::PauseOrResume() {
  const bool is_behind = waiting_.size() - served_ > kWaitingBytesMax;
  if (!stream_.is_open() || std::exchange(is_paused_, is_behind) == is_behind) return;
  is_behind ? stream_.PauseReading() : stream_.ResumeReading();
}

void ClientConnection::Execute(Words words) {
  if (is_in_transaction_) return RefuseInTransaction(words);
  if (auto request = ParseLockCommand(words, database_)) return Start(*std::move(request));
  if (ExecuteOther(words)) return;
  Out().Error("ERR unknown command '" + std::string(words.front().substr(0, 128)) +
              "', since Quorate keeps only locks");
}

void ClientConnection::Start(paxos::Result<LockRequest> request) {
  if (!request.has_value()) return Refuse(request.error());
  if (!caller_ && !certificate_refusal_.empty()) WarnOfRefusal(certificate_refusal_);
  if (!caller_) return Refuse({paxos::ErrorCode::kNotPermitted, ""});
  names_no_value_ = request->evidence == Evidence::kConnection;
  if (const paxos::Status started = runner_.Start(*caller_, *std::move(request)); !started.ok())
    Refuse(started);
}

void ClientConnection::OnOutcome(const LockRequest& request, const LockOutcome& outcome) {
  if (outcome.is_done && request.verb == Verb::kTry && request.ttl == kEndless) {
    commons_.warn(
        "a Redis client took a lock without a TTL. If it dies before it sets one, the lock stays "
        "until `lockctl break`; use SET with NX and PX");
  }
  WriteOutcome(Out(), *caller_, request, outcome);
  CloseIfCutOff();
  ServeWaiting();
}

// Libraries pass an error on to the program, but many send an unanswered command again on a new
// connection. That saves a renewal. A DEL may have taken effect, and a second one would free the
// next holder's lock, so it gets the gateway's error first.
void ClientConnection::SendAway() {
  if (!runner_.is_busy() || !names_no_value_) CloseIfCutOff();
}

void ClientConnection::CloseIfCutOff() {
  if (commons_.gateway.is_cut_off() && stream_.is_open()) Close("this server is cut off");
}

void ClientConnection::Close(const std::string& why) {
  stream_.CloseAfterFlush({paxos::ErrorCode::kUnavailable, why});
}

RespWriter ClientConnection::Out() {
  std::string* queue = stream_.BeginSend();
  unsendable_.clear();
  return {queue != nullptr ? *queue : unsendable_, version_};
}

void ClientConnection::Refuse(const paxos::Status& why) {
  WriteFailure(Out(), caller_ ? &*caller_ : nullptr, why);
}

}  // namespace lockservice::doors::redis
