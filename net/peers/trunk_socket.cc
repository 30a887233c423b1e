#include "net/peers/trunk_socket.h"

#include <algorithm>
#include <utility>

#include "net/streams/socket_stream.h"
#include "net/tls/wanted_cluster.h"

namespace paxos::net::detail {
namespace {

constexpr Duration kBetweenRedials = std::chrono::milliseconds{100};
constexpr std::int64_t kTicksOfMissedPings = 5;
// With the default silence, a probe leaves each second, and its answer is late after 2 s.
constexpr int kProbesPerSilence = 10;
constexpr int kLateAnswersPerSilence = 5;
// Longer than a queue takes to drain. Each change wakes all groups.
constexpr Duration kCrowdedAfterMark = std::chrono::seconds{3};
constexpr Duration kTrunkUnusedMax = std::chrono::seconds{30};
// What waits in the kernel is ahead of every heartbeat.
constexpr int kUnsentBytesMax = 128 << 10;
constexpr int kFramesPerTurnMax = 64;

}  // namespace

Greeting GreetingOfTrunk(Role ours) {
  const Hello hello{
      .role = ours, .cluster = kTrunkCluster, .node = NodeId{ours == Role::kPeer ? 1U : 0U}};
  const HelloExpectations expected{.role = ours == Role::kPeer ? Role::kClient : Role::kPeer,
                                   .cluster = kTrunkCluster};
  FrameLimits limits;
  limits.cap.fill(0);
  limits.SetCap(FrameType::kPeerMessage,
                static_cast<std::uint32_t>(paxos::detail::TrunkLimits{}.frame_bytes_max()));
  return {.ours = [hello] { return hello; },
          .check = [expected](const Hello& theirs) { return CheckHello(theirs, expected); },
          .limits = limits};
}

TrunkSocket::TrunkSocket(Runtime& runtime, std::shared_ptr<Trunk> trunk, Duration silence_max,
                         TrunkSocketEvents& events)
    : runtime_(runtime),
      trunk_(std::move(trunk)),
      silence_max_(silence_max),
      events_(events),
      output_(std::make_shared<Bell>(runtime, [this] { events_.OnOutput(*this); })),
      probe_(trunk_, silence_max / kProbesPerSilence) {}

TrunkSocket::~TrunkSocket() { output_->TurnOff(); }

void TrunkSocket::DialAt(Instant when, const Address& address, const DialOptions& options,
                         Duration patience) {
  address_ = address;
  options_ = options;
  gives_up_at_ = when + patience;
  dial_timer_.Set(when, [this] { BeginDial(); });
}

void TrunkSocket::BeginDial() {
  DialEvents& self = *this;
  dial_ =
      std::make_unique<Dial>(runtime_, address_, options_, GreetingOfTrunk(Role::kClient), self);
}

void TrunkSocket::OnConnected(std::unique_ptr<Connection> connection, const Hello& /*theirs*/) {
  dial_.reset();
  trunk_->MarkAnswered();
  Begin(std::move(connection));
}

// Lone servers and older hosts refuse a trunk, and so does a port that has room only for the
// reserves of its groups. With TLS, a host does so before the handshake.
void TrunkSocket::OnDialFailed(DialFailure how, const Status& why) {
  const bool is_refused = how != DialFailure::kUnreachable ||
                          why.reason() == ErrorReason::kNoSuchGroup ||
                          why.reason() == ErrorReason::kNoTls;
  if (!is_refused && Now() < gives_up_at_)
    return dial_timer_.SetAfter(kBetweenRedials, [this] { BeginDial(); });
  events_.OnEnd(*this, is_refused ? NoTrunkThere() : why);
}

void TrunkSocket::Accept(std::unique_ptr<Connection> connection, ChannelRoutes& routes) {
  routes_ = &routes;
  Begin(std::move(connection));
}

void TrunkSocket::Begin(std::unique_ptr<Connection> connection) {
  connection_ = std::move(connection);
  connection_->SetHandler(*this);
  machine_ = HostOf(connection_->remote());
  connection_->socket().LimitUnsent(kUnsentBytesMax);
  trunk_->OnConnected(
      {connection_->remote(), connection_->is_encrypted(), connection_->certified()}, output_);
  events_.OnOutput(*this);
}

TrunkSocket::Sending TrunkSocket::Send() {
  for (int frames = 0; connection_->is_open() && trunk_->has_output(); ++frames) {
    connection_->socket().Flush();  // the frame before
    if (connection_->queued_bytes() > 0) {
      was_full_ = true;
      return Sending::kAwaitsSocket;
    }
    if (frames == kFramesPerTurnMax) return Sending::kHasMore;
    SendFrame();
    has_sent_ = true;
  }
  return Sending::kDone;
}

void TrunkSocket::SendFrame() {
  connection_->Send(FrameType::kPeerMessage, 0, [this](std::string* out) {
    if (trunk_->TakeFrame(out, std::exchange(was_full_, false))) crowded_for_ = kCrowdedAfterMark;
  });
  TellPings();
}

void TrunkSocket::TellPings() {
  Pings pings = is_crowded() || is_beside_crowded_ ? Pings::kCrowded : Pings::kHeard;
  if (silent_ticks_ >= kTicksOfMissedPings) pings = Pings::kMissed;
  if (std::exchange(told_, pings) != pings) trunk_->OnPings(pings);
}

Status TrunkSocket::OnFrame(Connection& /*connection*/, const Frame& frame) {
  std::vector<Multiplexer::News> opened;
  if (Status taken = trunk_->OnFrame(frame.payload, &opened); !taken.ok()) return taken;
  if (std::erase_if(opened, [](const auto& each) { return each.channel == kCrowdMark; }) > 0)
    crowded_for_ = kCrowdedAfterMark;
  silent_ticks_ = 0;
  TellPings();
  const bool is_outdated = !opened.empty() && connection_->socket().IsTlsOutdated();
  for (const auto& [id, cluster] : opened) {
    const auto channel = std::make_shared<ChannelHandle>(trunk_, id);
    is_outdated ? channel->SetEnd(ChannelEnd::kDialAnew) : routes_->Pass(cluster, channel);
  }
  return Status::Ok();
}

void TrunkSocket::OnTick(Duration between_ticks, bool is_beside_crowded) {
  is_beside_crowded_ = is_beside_crowded;
  if (routes_ == nullptr) AwaitAnswer(between_ticks);
  trunk_->SetHostStarting(dial_ != nullptr && dial_->FindsStarting());
  if (connection_ == nullptr) return;
  if (!std::exchange(has_sent_, false) && connection_->queued_bytes() == 0) SendFrame();
  trunk_->OnTick();
  const std::uint64_t received = connection_->received_bytes();
  silent_ticks_ = std::exchange(received_bytes_, received) == received ? silent_ticks_ + 1 : 1;
  crowded_for_ -= std::min(crowded_for_, between_ticks);
  TellPings();
  if (silence_.OnTick(*connection_, between_ticks) >= silence_max_)
    connection_->Close({ErrorCode::kTimeout, "the pings on the trunk have stopped"});
  if (routes_ != nullptr) return;
  unused_ticks_ = trunk_->channels() == probe_.channels() ? unused_ticks_ + 1 : 0;
  if (unused_ticks_ * between_ticks > kTrunkUnusedMax)
    connection_->Close({ErrorCode::kUnavailable, "the trunk was not in use"});
}

void TrunkSocket::AwaitAnswer(Duration between_ticks) {
  const Duration waited =
      connection_ == nullptr ? dialing_for_ += between_ticks : probe_.OnTick(between_ticks);
  waited < silence_max_ / kLateAnswersPerSilence ? trunk_->MarkAnswered()
                                                 : trunk_->MarkUnanswered();
  if (connection_ != nullptr && trunk_->has_output()) events_.OnOutput(*this);
}

void TrunkSocket::OnClosed(Connection& /*connection*/, const Status& why) {
  events_.OnEnd(*this, why);
}

}  // namespace paxos::net::detail
