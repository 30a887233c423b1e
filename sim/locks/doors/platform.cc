#include "sim/locks/doors/platform.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "paxos/check.h"

namespace paxos::sim {
namespace {

class SimPort final : public net::StreamPort {
 public:
  explicit SimPort(net::Address address) : address_(std::move(address)) {}
  [[nodiscard]] const net::Address& address() const override { return address_; }
  [[nodiscard]] std::size_t connections() const override { return 0; }

 private:
  net::Address address_;
};

const lockservice::LeaseCall* LeaseCallIn(const lockservice::Request& request) {
  const auto* call = std::get_if<lockservice::CallRequest>(&request.body);
  return call != nullptr ? std::get_if<lockservice::LeaseCall>(&call->operation) : nullptr;
}

bool GivesNewTtl(const lockservice::LeaseCall& call) {
  const auto* keep = std::get_if<lockservice::KeepHeld>(&call.action);
  return (keep != nullptr && keep->ttl) ||
         std::holds_alternative<lockservice::RetimeHeld>(call.action);
}

}  // namespace

class SimPlatform::SimAlarm final : public lockservice::doors::Alarm {
 public:
  explicit SimAlarm(SimPlatform& platform) : platform_(platform) {
    platform_.alarms_.push_back(this);
  }
  ~SimAlarm() override { std::erase(platform_.alarms_, this); }
  SimAlarm(const SimAlarm&) = delete;
  SimAlarm& operator=(const SimAlarm&) = delete;

  void Set(Instant when, std::function<void()> function) override {
    when_ = when;
    function_ = std::move(function);
  }
  [[nodiscard]] bool is_set() const override { return when_ != kNever; }
  [[nodiscard]] Instant when() const { return when_; }
  void Ring() {
    when_ = kNever;
    std::exchange(function_, nullptr)();
  }

 private:
  SimPlatform& platform_;
  Instant when_ = kNever;
  std::function<void()> function_;
};

// The socket takes all at once, so no queue outlasts its turn.
class SimPlatform::SimStream final : public net::Stream {
 public:
  SimStream(SimPlatform& platform, SocketId socket)
      : platform_(platform), socket_(socket), remote_("127.0.0.1:" + ShortText(socket)) {
    platform_.streams_[socket_] = this;
  }
  ~SimStream() override {
    platform_.streams_.erase(socket_);
    platform_.wires_.Find(socket_)->is_over = true;
    platform_.wires_.cluster().sockets().CloseAtServer(socket_);
  }
  SimStream(const SimStream&) = delete;
  SimStream& operator=(const SimStream&) = delete;

  void SetHandler(net::StreamHandler& handler) override { handler_ = &handler; }
  std::string* BeginSend() override { return is_open() ? &out_ : nullptr; }
  void PauseReading() override { is_paused_ = true; }
  void ResumeReading() override { is_paused_ = false; }
  void Close(Status why) override {
    out_.clear();
    if (is_open()) end_ = std::move(why);
  }
  void CloseAfterFlush(Status why) override {
    Flush();
    Close(std::move(why));
  }
  [[nodiscard]] bool is_open() const override { return !end_; }
  [[nodiscard]] std::size_t queued_bytes() const override { return out_.size(); }
  [[nodiscard]] const std::string& remote() const override { return remote_; }
  [[nodiscard]] bool is_encrypted() const override { return false; }
  [[nodiscard]] std::optional<net::Certified> certified() const override { return std::nullopt; }

  void Receive(std::string_view bytes) { in_ += bytes; }
  [[nodiscard]] bool HasNews() const {
    return handler_ != nullptr && (end_ || is_drained_ || (!in_.empty() && !is_paused_));
  }
  // The handler may destroy the stream.
  void TellNews() {
    if (end_) return std::exchange(handler_, nullptr)->OnClosed(Status(*end_));
    if (std::exchange(is_drained_, false)) return handler_->OnDrained();
    handler_->OnBytes(std::exchange(in_, {}));
  }
  void Flush() {
    if (out_.empty()) return;
    is_drained_ = out_.size() >= net::kLongQueueBytes;
    Cluster& cluster = platform_.wires_.cluster();
    platform_.wires_.Find(socket_)->last_write = cluster.now();
    cluster.sockets().SendToClient(socket_, std::exchange(out_, {}));
  }

 private:
  SimPlatform& platform_;
  const SocketId socket_;
  const std::string remote_;
  net::StreamHandler* handler_ = nullptr;
  std::string in_;
  std::string out_;
  std::optional<Status> end_;
  bool is_paused_ = false;
  bool is_drained_ = false;
};

class SimPlatform::SimLink final : public lockservice::doors::ClusterLink,
                                   private net::TurnHandler {
 public:
  SimLink(SimPlatform& platform, const lockservice::ClientOptions& options,
          lockservice::ClientEvents& events)
      : platform_(platform), events_(events), client_(options) {
    platform_.AddTurnHandler(*this);
  }
  ~SimLink() override {
    platform_.RemoveTurnHandler(*this);
    HangUp();
  }
  SimLink(const SimLink&) = delete;
  SimLink& operator=(const SimLink&) = delete;

  [[nodiscard]] lockservice::Client& client() override { return client_; }
  // Without changes of members, the simulator's nodes know no addresses.
  void SetServers(const std::vector<std::string>& addresses) override {
    if (!addresses.front().empty()) client_.SetServers(addresses);
  }
  [[nodiscard]] const std::string& last_trouble() const override { return no_trouble_; }

 private:
  void OnResume(Instant now) override { client_.OnResume(now); }
  Instant OnTurn(Instant now) override {
    if (client_.next_wakeup() <= now) client_.OnTime(now);
    for (auto output = client_.TakeOutput(); !output.empty(); output = client_.TakeOutput()) {
      if (output.disconnect == link_) HangUp();
      if (output.connect) Dial(*output.connect);
      for (const lockservice::Request& request : output.send) Send(request);
      for (const lockservice::StateChange& change : output.states) events_.OnStateChange(change);
      for (const lockservice::Completion& completion : output.done)
        events_.OnCompletion(completion);
    }
    return client_.next_wakeup();
  }

  void Dial(const paxos::Connect& wish) {
    HangUp();
    link_ = wish.link;
    const NodeId to{std::stoull(wish.endpoint.substr(1))};
    platform_.dialed_.insert(to);
    platform_.FollowCuts();
    socket_ = platform_.wires_.Dial(platform_.self_, to, std::bind_front(&SimLink::OnNews, this));
  }

  void HangUp() {
    if (socket_) platform_.wires_.HangUp(*std::exchange(socket_, std::nullopt));
  }

  void Send(const lockservice::Request& request) {
    if (!socket_) return;
    platform_.OnRequestLeaves(request);
    platform_.wires_.cluster().sockets().SendToServer(*socket_, Encode(request));
  }

  void OnNews(const std::optional<std::string>& bytes, bool is_up) {
    if (!is_up) HangUp();
    if (!is_up) return client_.OnDisconnected(platform_.Now(), link_);
    if (!bytes) return client_.OnConnected(platform_.Now(), link_);
    const auto response =
        Decode<lockservice::Response>(*bytes, lockservice::VersionFor(lockservice::kClientLevel));
    PAXOS_CHECK("CODEC", response.has_value(), *bytes);
    client_.OnResponse(platform_.Now(), link_, *response);
  }

  SimPlatform& platform_;
  lockservice::ClientEvents& events_;
  lockservice::Client client_;
  LinkId link_{};
  std::optional<SocketId> socket_;
  const std::string no_trouble_;
};

Instant SimPlatform::Now() const {
  return wires_.cluster().host(self_).clock().Read(wires_.cluster().now());
}

std::unique_ptr<lockservice::doors::Alarm> SimPlatform::MakeAlarm() {
  return std::make_unique<SimAlarm>(*this);
}

std::unique_ptr<lockservice::doors::ClusterLink> SimPlatform::Connect(
    const lockservice::ClientOptions& options, lockservice::ClientEvents& events) {
  return std::make_unique<SimLink>(*this, options, events);
}

Result<std::unique_ptr<net::StreamPort>> SimPlatform::Listen(const net::StreamPortOptions& options,
                                                             net::StreamPort::OnStream on_stream) {
  ports_[static_cast<DoorPort>(options.address.port)] = std::move(on_stream);
  return std::unique_ptr<net::StreamPort>(std::make_unique<SimPort>(options.address));
}

// ---- turns ----------------------------------------------------------------------------------

// A connection is accepted with its first bytes.
void SimPlatform::OnBytes(SocketId socket, std::string_view bytes) {
  const DoorWires::Call& call = *wires_.Find(socket);
  if (call.is_over) return;
  if (!streams_.contains(socket)) ports_.at(call.port)(std::make_unique<SimStream>(*this, socket));
  streams_.at(socket)->Receive(bytes);
  ServeStreams();
}

void SimPlatform::OnClosed(SocketId socket) {
  const auto found = streams_.find(socket);
  if (found != streams_.end()) found->second->Close({ErrorCode::kUnavailable, "closed"});
  ServeStreams();
  wires_.Find(socket)->is_over = true;
}

void SimPlatform::ServeStreams() {
  for (auto next = streams_.begin(); next != streams_.end();) {
    const SocketId socket = next->first;
    if (next->second->HasNews()) next->second->TellNews();
    next = streams_.upper_bound(socket);
  }
}

void SimPlatform::RunAlarms() {
  const Instant now = Now();
  for (SimAlarm* alarm : std::vector(alarms_)) {
    if (std::ranges::count(alarms_, alarm) > 0 && alarm->when() <= now) alarm->Ring();
  }
}

void SimPlatform::OnResume() {
  for (net::TurnHandler* handler : handlers_) handler->OnResume(Now());
}

void SimPlatform::EndTurn() {
  FollowCuts();
  ServeStreams();
  RunAlarms();
  const Instant now = Now();
  wanted_ = kNever;
  for (net::TurnHandler* handler : handlers_) wanted_ = std::min(wanted_, handler->OnTurn(now));
  for (const auto& [socket, stream] : streams_) {
    stream->Flush();
    if (stream->HasNews()) wanted_ = now;
  }
}

Instant SimPlatform::next_wakeup() const {
  Instant next = wanted_;
  for (const SimAlarm* alarm : alarms_) next = std::min(next, alarm->when());
  return next;
}

// ---- faults ---------------------------------------------------------------------------------

// What cuts two nodes apart also cuts the gateway of each from the other.
void SimPlatform::FollowCuts() {
  Cluster& cluster = wires_.cluster();
  for (const NodeId node : dialed_) {
    const bool is_cut = node != self_ && (cluster.network().IsCut(self_, node) ||
                                          cluster.network().IsCut(node, self_));
    if (is_cut || (delayed_from_ <= cluster.now() && cluster.now() < delayed_until_))
      cluster.sockets().Cut(DoorWires::AsClient(self_), node);
    else
      cluster.sockets().Mend(DoorWires::AsClient(self_), node);
  }
}

// Mostly about as long as a client's patience, and sometimes longer than the gateway's sessions.
Duration SimPlatform::DrawDelay() {
  const Duration election = wires_.cluster().swarm().replica.election_timeout_max;
  if (random_.Chance(1, 12)) return DurationBetween(random_, seconds{10}, seconds{25});
  return random_.Chance(1, 2) ? LogUniform(random_, election / 2, 4 * election)
                              : LogUniform(random_, milliseconds{100}, seconds{5});
}

// A call is dangerous when it arrives after its client has given up and gone on elsewhere, and an
// answer when it comes late, perhaps several times in a row. A new TTL is most so if the later
// renewal was the first command of a new leader, for whom no time has passed.
void SimPlatform::OnRequestLeaves(const lockservice::Request& request) {
  judge_.OnAsked(request.body);
  Cluster& cluster = wires_.cluster();
  const FaultClasses& classes = cluster.swarm().classes;
  const bool may_delay = classes.Has(FaultClass::kClients) || classes.Has(FaultClass::kClog);
  const lockservice::LeaseCall* call = LeaseCallIn(request);
  if (!may_delay || call == nullptr || cluster.now() < next_delay_) return;
  const bool follows_one = cluster.now() < delayed_until_ + milliseconds{100};
  if (!random_.Chance(1, follows_one ? 2 : GivesNewTtl(*call) ? 4 : 8)) return;
  const bool holds_up_answer = !GivesNewTtl(*call) && random_.Chance(1, 2);
  delayed_from_ = cluster.now() + Duration{holds_up_answer ? 1 : 0};
  delayed_until_ = cluster.now() + DrawDelay();
  next_delay_ = delayed_until_ + (random_.Chance(1, 2) ? seconds{2} : seconds{0});
  FollowCuts();
  if (holds_up_answer) {
    cluster.queue().After(Duration{1}, [&cluster, self = self_] {
      cluster.host(self).Do([](Program& /*program*/, Instant /*now*/) {});  // for FollowCuts
    });
  }
  const Host* leader = cluster.Leader();
  if (!GivesNewTtl(*call) || leader == nullptr || leader->id() == self_ || random_.Chance(1, 2))
    return;
  const Duration election = cluster.swarm().replica.election_timeout_max;
  cluster.StrikeSoon(leader->id(), {cluster.now(), FaultClass::kCrash, random_.Next(), election});
}

}  // namespace paxos::sim
