#include "sim/clients/client_host.h"

#include <algorithm>
#include <utility>

namespace paxos::sim {
namespace {

constexpr const char* kAnyEndpoint = "any";

ClockOptions ClockOfClient(const Cluster& cluster, ClientId id) {
  const Swarm& swarm = cluster.swarm();
  return DrawClock(cluster.chance().Of(Subject::kClock, 1'000 + id.value()), swarm.drift,
                   swarm.classes);
}

}  // namespace

std::string EndpointOf(NodeId node) { return "n" + std::to_string(node.value()); }

std::vector<std::string> EndpointsOf(const Swarm& swarm) {
  if (swarm.spares > 0) return {kAnyEndpoint};
  std::vector<std::string> endpoints;
  for (std::uint64_t i = 1; i <= swarm.machines(); ++i) endpoints.push_back(EndpointOf(NodeId{i}));
  return endpoints;
}

ClientHost::ClientHost(Cluster& cluster, ClientId id)
    : cluster_(cluster),
      id_(id),
      seed_(cluster.chance().KeyOf(Subject::kClient, id.value(), 1)),
      clock_(ClockOfClient(cluster, id)),
      own_rate_(ClockOfClient(cluster, id).rate) {}

// "c3 starts": pictures know a client by this beginning.
void ClientHost::Note(EventKind kind, const std::string& what) {
  cluster_.trace().Add(cluster_.now(), kind, NodeId{},
                       Text{"c" + std::to_string(id_.value()) + " " + what});
}

// ---- the process ----------------------------------------------------------------------------

void ClientHost::Start() {
  if (std::exchange(is_up_, true)) return;
  clock_.StartProcess(cluster_.now());
  Note(EventKind::kClient, "starts");
  OnStart(Mix(seed_, ++life_));
}

void ClientHost::Die() {
  if (!std::exchange(is_up_, false)) return;
  Note(EventKind::kClient, "dies");
  for (const auto& [socket, line] : std::exchange(lines_, {})) cluster_.sockets().Close(socket);
  line_.reset();
  held_.clear();
  ++clock_epoch_;
  is_paused_ = false;
  if (clock_.IsSuspended()) clock_.Resume(cluster_.now(), Duration{});
  DisarmTimer();
  OnDeath();
}

void ClientHost::Pause() {
  is_paused_ = is_up_;
  if (is_paused_) OnPause();
}

// Timers that fell due meanwhile fire before what arrived meanwhile, or after it.
void ClientHost::Resume() {
  if (clock_.IsSuspended() || !std::exchange(is_paused_, false)) return;
  const auto on_time = [this](Instant now) { OnTime(now); };
  const bool timers_first = Mix(seed_, ++pauses_) % 2 == 0;
  if (timers_first) Turn(on_time);
  is_catching_up_ = true;
  for (const auto& input : std::exchange(held_, {})) {
    if (is_up_) input();
  }
  is_catching_up_ = false;
  Turn(on_time);
}

void ClientHost::Suspend() {
  Pause();
  if (!is_paused_ || clock_.IsSuspended()) return;
  clock_.Suspend(cluster_.now());
  ++clock_epoch_;
  FollowClock();
}

void ClientHost::WakeUp(Duration error) {
  if (!clock_.IsSuspended()) return;
  clock_.Resume(cluster_.now(), error);
  FollowClock();
  is_paused_ = false;
  Turn([this](Instant now) { OnWakeUp(now); });
  is_paused_ = is_up_;
  Resume();
}

void ClientHost::ChangeClock(const ClockChange& change) {
  Note(EventKind::kClock, "clock " + std::to_string(change.rate));
  clock_.Change(cluster_.now(), change);
  FollowClock();
}

void ClientHost::SteerClock(Clock::PartsPerMillion rate) {
  if (rate == 0 && !clock_.IsSteered()) return;
  Note(EventKind::kClock, "clock steered by " + std::to_string(rate) + " ppm");
  clock_.Steer(cluster_.now(), rate);
  FollowClock();
}

void ClientHost::Calm() {
  WakeUp(Duration{});
  CorrectClock();
  SteerClock(0);
  Resume();
}

// ---- turns and the timer --------------------------------------------------------------------

void ClientHost::Input(std::function<void()> input) {
  if (!is_up_) return;
  if (is_paused_) return held_.push_back(std::move(input));
  input();
}

// A timer that follows a steered clock may be late: like the real loop, each turn looks at it.
void ClientHost::EndTurn() {
  if (is_in_batch_) return;
  if (!is_catching_up_ && next_wakeup() <= Now()) OnTime(Now());
  Settle();
}

// Not reentrant: what the receiver of an answer calls is carried out by the loop that told it.
void ClientHost::Settle() {
  if (std::exchange(is_settling_, true)) return;
  std::size_t rounds = 0;
  while (is_up_ && CarryOutWishes()) ++rounds;
  is_settling_ = false;
  if (!is_up_) return;
  OnSettled(rounds);
  ArmTimer();
}

void ClientHost::FollowClock() {
  if (!is_up_) return;
  OnClockChange();
  DisarmTimer();
  ArmTimer();
}

void ClientHost::DisarmTimer() {
  armed_ = kEndOfTime;
  ++timer_;
}

void ClientHost::ArmTimer() {
  const Instant wanted = next_wakeup();
  if (wanted == kNever) return;
  const Time when = clock_.WhenTimerFires(cluster_.now(), wanted);
  if (when >= armed_) return;
  armed_ = when;
  cluster_.queue().At(when, [this, number = ++timer_] {
    if (number != timer_ || !is_up_) return;
    armed_ = kEndOfTime;
    if (!is_paused_ && next_wakeup() > Now()) return ArmTimer();
    cluster_.trace().Add(cluster_.now(), EventKind::kWake, NodeId{}, Number{id_.value()});
    Input([this] { Turn([this](Instant now) { OnTime(now); }); });
  });
}

// ---- connections ----------------------------------------------------------------------------

NodeId ClientHost::Resolve(const std::string& endpoint) {
  if (endpoint != kAnyEndpoint) return NodeId{std::stoull(endpoint.substr(1))};
  const std::vector<NodeId> nodes = cluster_.Present();
  return nodes[(id_.value() + lookups_++) % nodes.size()];
}

void ClientHost::Dial(const Connect& wish) {
  const NodeId node = Resolve(wish.endpoint);
  const SocketId socket = cluster_.sockets().Connect(id_, node, *this);
  lines_[socket] = Line{socket, node, wish.link};
}

void ClientHost::HangUp(LinkId link) {
  const auto found = std::find_if(lines_.begin(), lines_.end(),
                                  [link](const auto& each) { return each.second.link == link; });
  if (found == lines_.end()) return;
  cluster_.sockets().Close(found->first);
  if (line_ && line_->socket == found->first) line_.reset();
  lines_.erase(found);
}

void ClientHost::OnConnected(SocketId socket) {
  Input([this, socket] {
    const auto found = lines_.find(socket);
    if (found == lines_.end()) return;
    line_ = found->second;
    Turn([this, link = found->second.link](Instant now) { OnLinkUp(now, link); });
  });
}

void ClientHost::OnDisconnected(SocketId socket) {
  Input([this, socket] {
    const auto found = lines_.find(socket);
    if (found == lines_.end()) return;
    const LinkId link = found->second.link;
    lines_.erase(found);
    if (line_ && line_->socket == socket) line_.reset();
    Turn([this, link](Instant now) { OnLinkDown(now, link); });
  });
}

void ClientHost::OnBytes(SocketId socket, std::string_view bytes) {
  std::string kept(bytes);
  cluster_.trace().Add(cluster_.now(), EventKind::kSocket, NodeId{}, Text{kept});
  Input([this, socket, kept = std::move(kept)] {
    const auto found = lines_.find(socket);
    if (found != lines_.end()) OnMessage(Line(found->second), kept);  // it may hang up meanwhile
  });
}

void ClientHost::OnBatch(SocketId socket, std::string_view batch) {
  is_in_batch_ = ReadsWholeBatches();
  ClientSockets::OnBatch(socket, batch);
  if (std::exchange(is_in_batch_, false) && IsRunning()) EndTurn();
}

}  // namespace paxos::sim
