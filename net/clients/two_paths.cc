#include "net/clients/two_paths.h"

#include <algorithm>
#include <utility>

namespace paxos::net::detail {
namespace {

// Doubled after each try, since the server may never be in reach, or lose each race against the
// relay.
constexpr Duration kBetweenDirectTriesMin = std::chrono::seconds{1};
constexpr Duration kBetweenDirectTriesMax = std::chrono::minutes{1};

// A relay needs more round trips too, so it wins only if the direct path is broken. Where servers
// are far or crowded, the last connection has taken long, and the next direct one will as well.
Duration HeadStartAfter(Duration connect_time) {
  using std::chrono::milliseconds;
  return std::min<Duration>(milliseconds{200} + 2 * connect_time, milliseconds{700});
}

}  // namespace

TwoPaths::TwoPaths(Runtime& runtime, const ClientAccess& access, ServerConnectionEvents& events)
    : runtime_(runtime), access_(access), events_(events) {}

void TwoPaths::Open(const std::string& endpoint, const std::string& relay) {
  Close();
  direct_.began = Now();
  endpoint_ = endpoint;
  relay_ = relay;
  if (!relay_.empty()) relay_timer_.SetAfter(HeadStartAfter(connect_time_), [this] { AskRelay(); });
  direct_.connection.Open(endpoint, access_.protocol_at(endpoint));
}

void TwoPaths::HurryRelay(const std::string& relay) {
  if (has_asked_relay_) return;
  relay_ = relay;
  relay_timer_.SetAfter(Duration{}, [this] { AskRelay(); });
}

void TwoPaths::Close() {
  direct_.connection.Close();
  relayed_.connection.Close();
  EndRelay();
  direct_failure_.reset();
  detour_timer_.Cancel();
}

void TwoPaths::TryDirectLater() {
  between_tries_ = std::clamp(2 * between_tries_, kBetweenDirectTriesMin, kBetweenDirectTriesMax);
  detour_timer_.SetAfter(between_tries_, [this] {
    ClientProtocol protocol = access_.protocol_at(endpoint_);
    protocol.redial_after = {};
    direct_.connection.Open(endpoint_, protocol);
  });
}

void TwoPaths::EndDetour() {
  Close();
  events_.OnClosed({ErrorCode::kUnavailable, "the relay is no longer needed"});
}

void TwoPaths::EndRelay() {
  relay_.clear();
  relay_timer_.Cancel();
  relay_dial_.reset();
  has_asked_relay_ = false;
}

// The owner's own time limit for connecting may end it earlier.
void TwoPaths::AskRelay() {
  has_asked_relay_ = true;
  relayed_.began = Now();
  const DialOptions options = access_.protocol_at(relay_).dial;
  relay_timer_.SetAfter(2 * options.connect_time_max, [this] {
    relayed_.connection.Close();
    OnFailed(relayed_, {ErrorCode::kTimeout, "the relay does not answer"});
  });
  relay_dial_ = std::make_unique<RelayDial>(runtime_, access_, RelayRequest{endpoint_},
                                            std::bind_front(&TwoPaths::OnRelaying, this));
  relay_dial_->Begin(std::string(relay_));
}

void TwoPaths::OnRelaying(const Result<RelayDial::Socket>& socket) {
  if (!socket) return OnFailed(relayed_, socket.error());
  relayed_.began += socket->lost_time;
  ClientProtocol protocol = access_.protocol_at(endpoint_);
  if (!socket->was_encrypted) protocol.dial.tls = nullptr;  // it has fallen back to plain
  relayed_.connection.OpenRelayed(socket->fd, endpoint_, protocol);
}

Status TwoPaths::Path::OnConnected(Connection& made, const Hello& theirs) {
  if (this == &paths.direct_ && paths.is_relayed()) {
    paths.detour_timer_.SetAfter(Duration{}, [&owner = paths] { owner.EndDetour(); });
    return {ErrorCode::kUnavailable, "it was only tried"};
  }
  if (Status admitted = paths.access_.LogIn(made, theirs); !admitted.ok()) return admitted;
  (this == &paths.direct_ ? paths.relayed_ : paths.direct_).connection.Close();
  paths.EndRelay();
  if (this == &paths.relayed_)
    paths.TryDirectLater();
  else
    paths.between_tries_ = {};
  paths.connect_time_ = Now() - began - connection.lost_time();
  const Status taken = paths.events_.OnConnected(made, theirs);
  if (!taken.ok()) paths.direct_failure_ = taken;
  return taken;
}

// A server that has answered with a refusal would refuse a relayed client too.
void TwoPaths::OnFailed(const Path& path, const Status& why) {
  const bool is_direct = &path == &direct_;
  if (is_direct && is_relayed()) return detour_timer_.is_set() ? void() : TryDirectLater();
  const bool is_unreachable =
      why.code() == ErrorCode::kUnavailable || why.code() == ErrorCode::kTimeout;
  if (is_direct) direct_failure_ = why;
  if (is_direct && is_unreachable && !relay_.empty()) {
    if (!has_asked_relay_) AskRelay();
    return;
  }
  const std::optional<Status> failure = direct_failure_;
  EndRelay();
  if (!failure) return;
  Close();
  events_.OnNotConnected(*failure);
}

}  // namespace paxos::net::detail
