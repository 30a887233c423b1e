#include "net/peers/dialer.h"

#include <algorithm>
#include <utility>

#include "net/tcp_transport.h"

namespace paxos::net {
namespace {

// A link that is lost sooner than this after its hello was no success: dialing again at once would
// make two nodes that disagree about something spin.
constexpr Duration kStable = std::chrono::seconds{1};
// A refused handshake costs far more than a refused connection, and a host may refuse one for each
// of its groups. On trunks, a thousand groups may dial a host that is down. So the pause is a
// quarter of the time since the first failure, up to this with the attempt itself. [N1] It stays
// below ReplicaOptions::introductions_max, after which a group that starts there votes.
constexpr Duration kPauseAfterHandshakeMax = std::chrono::seconds{1};
// [N1] For the same reason, the dials of about the first second wait for no other handshakes.
constexpr std::uint64_t kUrgentDials = 12;

}  // namespace

PeerDialer::PeerDialer(Runtime& runtime, NodeId peer, const Address& address,
                       const PeerDialerOptions& options, Greeting greeting, std::uint64_t seed,
                       PeerDialerEvents& events, TcpTransportStats& stats)
    : runtime_(runtime),
      peer_(peer),
      address_(address),
      options_(options),
      greeting_(std::move(greeting)),
      random_(seed),
      events_(events),
      stats_(stats),
      timer_(runtime) {}

void PeerDialer::Begin() { BeginAfter(Duration{0}); }

void PeerDialer::BeginAfter(Duration delay) {
  const bool was_dialed = dialed_at_ != Instant{};
  const bool was_brief = was_dialed && Now() - dialed_at_ < kStable;
  backs_off_since_.reset();
  failures_ = was_brief ? failures_ + 1 : 0;
  Schedule(delay + NextDelay());
}

void PeerDialer::Stop() {
  timer_.Cancel();
  dial_.reset();
}

void PeerDialer::Schedule(Duration delay) {
  timer_.SetAfter(delay, [this] {
    attempt_began_ = Now();
    ++stats_.dials;
    DialOptions options = options_.dial;
    options.is_urgent = ++dials_ <= kUrgentDials;
    dial_ = std::make_unique<Dial>(runtime_, address_, options, greeting_, *this, options_.trunks);
  });
}

Duration PeerDialer::NextDelay() {
  if (failures_ == 0) return Duration{0};
  Duration whole = options_.redial_first;
  for (std::uint32_t i = 1; i < failures_ && whole < options_.redial_last; ++i) whole *= 2;
  whole = std::min(whole, options_.redial_last);
  if (backs_off_since_) {
    const Instant now = Now();
    whole = std::max(whole, std::min((now - *backs_off_since_) / 4,
                                     attempt_began_ + kPauseAfterHandshakeMax - now));
  }
  const auto count = static_cast<std::uint64_t>(whole.count());
  return Duration{static_cast<std::int64_t>(random_.Between(count / 2, count))};
}

void PeerDialer::OnConnected(std::unique_ptr<Connection> connection, const Hello& theirs) {
  dial_.reset();
  dialed_at_ = Now();
  events_.OnDialed(peer_, std::move(connection), theirs);
}

void PeerDialer::OnDialFailed(DialFailure how, const Status& why) {
  dial_.reset();
  ++stats_.dials_failed;
  ++failures_;
  if (why.code() != ErrorCode::kNotPermitted && options_.trunks == nullptr)
    backs_off_since_.reset();
  else if (!backs_off_since_)
    backs_off_since_ = Now();
  Schedule(NextDelay());
  events_.OnDialFailed(peer_, how, why);
}

}  // namespace paxos::net
