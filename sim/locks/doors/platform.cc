#include "sim/locks/doors/platform.h"

#include <algorithm>
#include <array>
#include <deque>
#include <optional>
#include <string>
#include <utility>

#include "paxos/check.h"
#include "sim/clients/batches.h"
#include "sim/clients/workload_with_clients.h"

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
  if (call == nullptr) return nullptr;
  if (const auto* traced = std::get_if<lockservice::Traced>(&call->operation))
    return std::get_if<lockservice::LeaseCall>(&traced->operation);
  return std::get_if<lockservice::LeaseCall>(&call->operation);
}

const lockservice::KeepHeld* KeepIn(const lockservice::LeaseCall& call) {
  if (const auto* retime = std::get_if<lockservice::RetimeHeld>(&call.action)) return &retime->keep;
  return std::get_if<lockservice::KeepHeld>(&call.action);
}

bool IsEditOfSession(const lockservice::LeaseCall& call) {
  const auto* edit = std::get_if<lockservice::EditKeys>(&call.action);
  return edit != nullptr && edit->writer != lockservice::LeaseId{};
}

bool Frees(const lockservice::LeaseCall& call) {
  const auto* rewrite = std::get_if<lockservice::RewriteHeld>(&call.action);
  return std::holds_alternative<lockservice::FreeHeld>(call.action) ||
         (rewrite != nullptr && rewrite->sequel == lockservice::Sequel::kHoldIsReleased);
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
  void HoldUpAnswers(Time until) { held_until_ = until; }

 private:
  struct News {
    Time due{};
    std::optional<std::string> bytes{};
    bool is_up = false;
  };

  void OnResume(Instant now) override { client_.OnResume(now); }
  Instant OnTurn(Instant now) override {
    while (!inbox_.empty() && inbox_.front().due <= platform_.wires_.cluster().now()) {
      const News news = std::move(inbox_.front());
      inbox_.pop_front();
      Tell(news);
    }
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
    server_ = NodeId{std::stoull(wish.endpoint.substr(1))};
    platform_.dialed_.insert(server_);
    platform_.FollowCuts();
    socket_ =
        platform_.wires_.Dial(platform_.self_, server_, std::bind_front(&SimLink::OnNews, this));
  }

  void HangUp() {
    inbox_.clear();
    if (socket_) platform_.wires_.HangUp(*std::exchange(socket_, std::nullopt));
  }

  void Send(const lockservice::Request& request) {
    if (!socket_) return;
    platform_.OnRequestLeaves(*this, request);
    batches_.OnSent<lockservice::CallRequest>(request.id, request.body);
    platform_.wires_.cluster().sockets().SendToServer(*socket_, Encode(request));
  }

  void OnNews(std::optional<std::string> bytes, bool is_up) {
    Cluster& cluster = platform_.wires_.cluster();
    const Duration lag = cluster.now() < platform_.slow_until_ ? platform_.slowness_ : Duration{};
    const Time due = std::min(std::max(held_until_, cluster.now() + lag),
                              std::max(cluster.now(), Time{cluster.swarm().noise}));
    inbox_.push_back({due, std::move(bytes), is_up});
    if (due == cluster.now()) return;
    cluster.queue().At(due, [&cluster, self = platform_.self_] {
      cluster.host(self).Do([](Program& /*program*/, Instant /*now*/) {});  // makes a turn
    });
  }

  void Tell(const News& news) {
    const auto& [due, bytes, is_up] = news;
    if (!is_up) HangUp();
    if (!is_up) return client_.OnDisconnected(platform_.Now(), link_);
    if (!bytes) {
      batches_.OnConnected(*socket_, server_);
      return client_.OnConnected(platform_.Now(), link_);
    }
    const auto response =
        Decode<lockservice::Response>(*bytes, lockservice::VersionFor(lockservice::kClientLevel));
    PAXOS_CHECK("CODEC", response.has_value(), *bytes);
    platform_.judge_.OnGatewayAnswered(platform_.self_, *response);
    batches_.OnAnswer(response->id, response->body);
    client_.OnResponse(platform_.Now(), link_, *response);
  }

  SimPlatform& platform_;
  lockservice::ClientEvents& events_;
  lockservice::Client client_;
  LinkId link_{};
  NodeId server_{};
  detail::ClientBatches batches_{platform_.wires_.cluster(), platform_.wires_.batch_marks()};
  std::optional<SocketId> socket_;
  std::deque<News> inbox_;
  Time held_until_{};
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
  DoorWires::Call& call = *wires_.Find(socket);
  if (call.is_over) return;
  call.last_read = wires_.cluster().now();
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
  LetGoIfOutrun();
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
    if (is_cut || cluster.now() < delayed_until_)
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

// A request is dangerous when it arrives after its client has given up and gone on elsewhere, and
// an answer when it comes late, perhaps several times in a row.
void SimPlatform::OnRequestLeaves(SimLink& link, const lockservice::Request& request) {
  judge_.locks().OnAsked(request.body);
  Cluster& cluster = wires_.cluster();
  const FaultClasses& classes = cluster.swarm().classes;
  const bool may_delay = classes.Has(FaultClass::kClients) || classes.Has(FaultClass::kClog);
  const lockservice::LeaseCall* call = LeaseCallIn(request);
  const bool is_read = std::holds_alternative<lockservice::ReadRequest>(request.body);
  if (call != nullptr && classes.Has(FaultClass::kAim) && random_.Chance(1, 48)) StrikeDuringCall();
  if (!may_delay || (call == nullptr && !is_read) || cluster.now() < next_delay_) return;
  if (cluster.now() >= Time{cluster.swarm().noise} || (call != nullptr && AimAt(*call))) return;
  const bool follows_one = cluster.now() < next_delay_ + milliseconds{100};
  const std::uint64_t rarity = (is_read ? 16U : 8U) << (Mix(cluster.swarm().seed, 32) % 4);
  if (!random_.Chance(1, follows_one ? 2 : rarity)) return;
  Time end = cluster.now() + DrawDelay();
  if (random_.Chance(1, 2)) {
    HoldUpRequests(end);
  } else if (random_.Chance(1, 3)) {
    slowness_ = LogUniform(random_, milliseconds{100}, seconds{2});
    end = slow_until_ = cluster.now() + slowness_ * static_cast<int>(random_.Between(2, 8));
  } else {
    link.HoldUpAnswers(end);
  }
  next_delay_ = end + (random_.Chance(1, 2) ? seconds{2} : seconds{0});
}

void SimPlatform::StrikeDuringCall() {
  using enum FaultClass;
  constexpr std::array kKinds{kSuspend, kSuspend, kPause, kPartition, kCrash};
  Cluster& cluster = wires_.cluster();
  const FaultClass kind = kKinds.at(random_.Below(kKinds.size()));
  const Time when = cluster.now() + DurationBetween(random_, {}, CommandTime(cluster.swarm()));
  const Duration lasts = LogUniform(random_, milliseconds{100}, seconds{3});
  cluster.StrikeSoon(self_, {when, kind, random_.Next(), lasts});
}

// A release matters if it comes after the next grant, an edit after a resume, and a shorter TTL
// after the next renewal. Most so if that was the first command of a new leader, for whom no time
// has passed.
bool SimPlatform::AimAt(const lockservice::LeaseCall& call) {
  Cluster& cluster = wires_.cluster();
  if ((Frees(call) || IsEditOfSession(call)) && random_.Chance(1, 8)) {
    HoldUpRequests(cluster.now() + LogUniform(random_, milliseconds{300}, seconds{2}));
    return true;
  }
  const lockservice::KeepHeld* keep = KeepIn(call);
  if (keep == nullptr || !keep->ttl || keep->adds) return false;
  const LockSpec& spec = judge_.locks().spec().locks();
  const auto lease = spec.leases().find(
      spec.OldestOn(keep->names.front()).value_or(lockservice::Holder{}).session);
  if (lease == spec.leases().end() || !random_.Chance(*keep->ttl < lease->second.ttl ? 4 : 1, 6))
    return false;
  outrun_ = {lease->first, lease->second.renewed};
  HoldUpRequests(cluster.now() + seconds{5});
  const Host* leader = cluster.Leader();
  const bool is_last_command =
      lease->second.deadline == spec.log_time() + ClockDrift{}.Lengthen(lease->second.ttl);
  if (leader == nullptr || leader->id() == self_ || !is_last_command) return true;
  const Duration election = cluster.swarm().replica.election_timeout_max;
  wires_.SlowDownNextLeader();
  cluster.StrikeSoon(leader->id(), {cluster.now(), FaultClass::kCrash, random_.Next(), election});
  return true;
}

void SimPlatform::HoldUpRequests(Time until) {
  delayed_until_ = next_delay_ = until;
  FollowCuts();
}

void SimPlatform::LetGoIfOutrun() {
  if (!outrun_) return;
  const auto& leases = judge_.locks().spec().locks().leases();
  const auto lease = leases.find(outrun_->first);
  const Time now = wires_.cluster().now();
  if (lease != leases.end() && lease->second.renewed == outrun_->second && now < delayed_until_)
    return;
  outrun_.reset();
  delayed_until_ = std::min(delayed_until_, now);
}

}  // namespace paxos::sim
