#include "lockservice/server/server_io.h"

#include <algorithm>
#include <set>
#include <utility>

#include "lockservice/access/native_caller.h"
#include "paxos/codec/archive.h"

namespace lockservice {

using paxos::ErrorCode;
using paxos::Frame;
using paxos::FrameLimits;
using paxos::FrameType;
using paxos::Status;
using paxos::net::Connection;
using paxos::net::Hello;

namespace {

// What a client may send: requests, and no larger than the largest honest one.
FrameLimits RequestLimits() {
  FrameLimits limits;
  limits.cap.fill(0);
  limits.SetCap(FrameType::kBackupRequest, 1024);
  return limits.SetCap(FrameType::kClientRequest, kRequestBytesMax);
}

}  // namespace

// One client's connection, as its handler.
class ServerLoop::ClientPort final : public paxos::net::ConnectionHandler {
 public:
  ClientPort(ServerLoop& loop, ConnectionId id, std::unique_ptr<Connection> connection)
      : loop_(loop), id_(id), connection_(std::move(connection)) {
    connection_->SetHandler(*this);
    if (loop.options_.access == nullptr) return;
    caller_.emplace(*loop.options_.access, Credentials{.remote = connection_->remote(),
                                                       .certificate = connection_->certified()});
  }

  [[nodiscard]] ConnectionId id() const { return id_; }
  // Null: it may do everything.
  [[nodiscard]] NativeCaller* caller() { return caller_ ? &*caller_ : nullptr; }

  [[nodiscard]] bool follows_members() const { return follows_members_; }

  void Introduce(IntroduceRequest process) {
    if (!origin_) return;
    origin_->program = std::move(process.program);
    origin_->host = std::move(process.host);
    origin_->pid = process.pid;
    origin_->Shorten();
  }

  // Before a call that is not refused, when the user is known.
  void TellOriginOnce() {
    if (!origin_) return;
    origin_->address = connection_->remote();
    if (caller_) origin_->user = caller_->user();
    loop_.server_.SetOrigin(id_, std::move(*origin_));
    origin_.reset();
  }

  // Whoever asks for more than it reads is told to come back, before it is cut off.
  void Send(const OutgoingResponse& response) {
    const auto* body = std::get_if<ResponseBody>(&response.body);
    if (response.id == kStandingRequest && body != nullptr)
      follows_members_ = std::holds_alternative<MembersResult>(*body);
    const bool is_read = body != nullptr && (std::holds_alternative<ReadResult>(*body) ||
                                             std::holds_alternative<StaleResult>(*body));
    if (is_read && connection_->queued_bytes() > loop_.options_.answer_bytes_max / 2)
      return Send({id_, response.id, ResponseBody(RetryReason::kOverloaded)});
    connection_->Send(FrameType::kClientResponse, level_,
                      [&](std::string* out) { response.AppendTo(out, level_); });
  }

  void Send(const BackupPart& part) {
    makes_backup_ = true;
    connection_->Send(FrameType::kBackupPart, 0, part);
  }

  // The rest of a backup needs no majority, and no other server has it.
  void SendAway() {
    if (makes_backup_) return;
    connection_->CloseAfterFlush({ErrorCode::kUnavailable, "this server is cut off"});
  }

  Status OnFrame(Connection& /*connection*/, const Frame& frame) override {
    if (frame.type == FrameType::kBackupRequest) return loop_.OnBackup(*this, frame.payload);
    if (frame.type != FrameType::kClientRequest)
      return {ErrorCode::kDamaged, "a frame that is no request"};
    level_ = std::min(frame.group, kClientLevel);
    return loop_.OnRequest(*this, frame.payload);
  }
  void OnClosed(Connection& connection, const Status& why) override {
    loop_.OnClosed(id_, connection.remote(), why);
  }

 private:
  ServerLoop& loop_;
  ConnectionId id_;
  std::unique_ptr<Connection> connection_;
  std::optional<NativeCaller> caller_;
  std::optional<Origin> origin_ = Origin{};  // until the server is told
  std::uint32_t level_ = 0;                  // that the client understands
  bool follows_members_ = false;
  bool makes_backup_ = false;
};

ServerLoop::ServerLoop(paxos::net::Runtime& runtime, paxos::net::TcpTransport& transport,
                       Server& server, const ServerLoopOptions& options)
    : NodeLoop(runtime, transport, server.node()),
      runtime_(runtime),
      server_(server),
      options_(options) {
  server_.set_cluster(options.cluster);
}

ServerLoop::~ServerLoop() = default;

void ServerLoop::WhenCuttingOff(std::function<void(const std::string&)> function) {
  when_cutting_off_ = std::move(function);
}

Status ServerLoop::Recover(
    const std::function<void(paxos::Slot at, paxos::Slot of)>& replay_progress) {
  return server_.Start(paxos::net::Now(), replay_progress);
}

Status ServerLoop::OpenPorts() {
  if (Status opened = OpenNetwork(); !opened.ok()) return opened.Annotate("open the peer port");
  paxos::net::ListenerOptions listen;
  listen.address = options_.client_listen;
  listen.connections_max = options_.connections_max;
  listen.connections_per_address_max = options_.connections_per_address_max;
  listen.tls = options_.tls;
  listen.admits_plain_from_afar = options_.admits_plain_from_afar;
  listen.connection.write_bytes_max = options_.answer_bytes_max;
  // The kernel counts a reader's full buffer as silence: a slow one has as long as one that hangs.
  // A quiet one has as long again, since the probes begin after half of the time.
  listen.connection.unacknowledged_max = 2 * listen.connection.write_stall_max;
  Hello ours{paxos::net::Role::kPeer, paxos::net::kProtocolVersion, options_.cluster,
             server_.node().replica().options().self};
  ours.levels.machine = kClientLevel;
  paxos::net::HelloExpectations expected;
  expected.role = paxos::net::Role::kClient;
  expected.cluster = options_.cluster;
  const paxos::net::Greeting greeting{
      [ours] { return ours; },
      [expected](const Hello& theirs) { return CheckHello(theirs, expected); }, RequestLimits()};
  auto listener = paxos::net::Listener::Open(runtime_, listen, greeting, *this);
  if (!listener.has_value()) return listener.error().Annotate("open the client port");
  listener_ = std::move(*listener);
  is_serving_ = true;
  FollowMembers(paxos::net::Now());
  return Status::Ok();
}

paxos::Instant ServerLoop::OnTurn(paxos::Instant now) {
  if (!is_serving_) return paxos::kNever;
  if (server_.next_wakeup() <= now) server_.OnTime(now);
  server_.set_connections(ports_.size());
  server_.Drain(now, [this](std::span<OutgoingResponse> responses) {
    Send(responses);
    runtime_.Flush();
  });
  FollowMembers(now);
  SendResponses(now);
  asked_at_.reset();
  return std::min(WatchQuorum(now), server_.next_wakeup());
}

// Clients that connect afterwards are served: they may want the status or a stale read, and for
// anything else they are told to ask elsewhere.
paxos::Instant ServerLoop::WatchQuorum(paxos::Instant now) {
  const paxos::Replica& replica = server_.node().replica();
  std::optional<detail::QuorumWatch::Leader> leader;
  const std::optional<paxos::NodeId> node =
      replica.IsLeading() ? replica.options().self : replica.leader_hint();
  if (node) leader = detail::QuorumWatch::Leader{*node, replica.acceptor().promised()};
  detail::QuorumWatch& watch = server_.quorum_watch_;
  const bool was_cut_off = watch.is_cut_off();
  const std::optional<paxos::Duration> age = server_.AgeAt(now);
  const paxos::Instant next = watch.Observe(now, age, leader);
  if (was_cut_off || !watch.is_cut_off()) return next;
  for (const auto& [id, port] : ports_) port->SendAway();
  if (age && when_cutting_off_)
    when_cutting_off_("connections are closed, since this server is cut off from the majority");
  return next;
}

// [M1] The certificate of a server counts for as long as that is a member. Clients are told
// at once, since this server may be the last one that they know.
void ServerLoop::FollowMembers(paxos::Instant now) {
  const paxos::Configuration& newest = server_.node().replica().configurations().newest();
  if (newest.version == members_version_) return;
  members_version_ = newest.version;
  for (const auto& [id, port] : ports_) {
    if (port->follows_members()) server_.OnRequest(now, id, {kStandingRequest, MembersRequest{}});
  }
  if (options_.access == nullptr) return;
  std::set<paxos::NodeId> members{server_.node().replica().options().self};
  for (const paxos::MemberInfo& member : newest.members) members.insert(member.node);
  options_.access->SetMembers(std::move(members));
}

void ServerLoop::SendResponses(paxos::Instant now) {
  for (const auto& [to, part] : server_.backups().TakeAnswers(now)) {
    const auto port = ports_.find(to);
    if (port != ports_.end()) port->second->Send(part);
  }
  std::vector<OutgoingResponse> responses = server_.TakeOutgoing();
  Send(responses);
}

void ServerLoop::Send(std::span<OutgoingResponse> responses) {
  for (OutgoingResponse& response : responses) {
    const auto port = ports_.find(response.to);
    if (port == ports_.end()) continue;
    if (NativeCaller* caller = port->second->caller()) caller->Review(response);
    port->second->Send(response);
  }
}

// ---- connections ----------------------------------------------------------------------------

void ServerLoop::OnConnection(std::unique_ptr<Connection> connection, const Hello& /*theirs*/) {
  const ConnectionId id = ++last_connection_;
  ports_.emplace(id, std::make_unique<ClientPort>(*this, id, std::move(connection)));
}

void ServerLoop::OnGreetingFailed(const std::string& remote, const Status& why) {
  const bool just_went = why.code() == ErrorCode::kUnavailable;
  if (!just_went) CutOff(remote, why);
}

Status ServerLoop::OnRequest(ClientPort& from, std::string_view payload) {
  auto request = paxos::Decode<Request>(payload);
  if (!request.has_value()) return request.error().Annotate("request");
  NativeCaller* const caller = from.caller();
  if (auto* login = std::get_if<LoginRequest>(&request->body))
    return caller == nullptr ? Status::Ok() : caller->LogIn(std::move(login->token));
  if (auto* process = std::get_if<IntroduceRequest>(&request->body)) {
    from.Introduce(std::move(*process));
    return Status::Ok();
  }
  // The reads and calls of a turn share one reading of the clocks, which would be 4 % of the cost
  // of each. It only decides when a read is given up: entries get their time at the end of the
  // turn.
  const bool may_share = std::holds_alternative<ReadRequest>(request->body) ||
                         std::holds_alternative<CallRequest>(request->body);
  if (!asked_at_ || !may_share) asked_at_ = paxos::net::Now();
  const auto role = server_.node().replica().IsLeading() ? NativeCaller::Role::kLeader
                                                         : NativeCaller::Role::kFollower;
  Clearance clearance = caller != nullptr ? caller->Clear(*request, role) : Clearance{};
  if (std::holds_alternative<CallRequest>(request->body) && !clearance.refusal)
    from.TellOriginOnce();
  server_.OnRequest(*asked_at_, from.id(), *std::move(request), std::move(clearance));
  return Status::Ok();
}

Status ServerLoop::OnBackup(ClientPort& from, std::string_view payload) {
  const auto request = paxos::Decode<BackupRequest>(payload);
  if (!request.has_value()) return request.error().Annotate("backup request");
  const Status may = from.caller() == nullptr ? Status::Ok() : from.caller()->Permit(*request);
  if (may.ok()) {
    server_.backups().OnRequest(paxos::net::Now(), from.id(), *request);
  } else {
    from.Send(BackupPart{.refusal = std::string(kForbidden) + may.message()});
  }
  return Status::Ok();
}

void ServerLoop::OnClosed(ConnectionId connection, const std::string& remote, const Status& why) {
  if (why.code() != ErrorCode::kUnavailable) CutOff(remote, why);
  server_.OnDisconnect(connection);
  ports_.erase(connection);
}

void ServerLoop::CutOff(const std::string& remote, const Status& why) {
  const std::string kind = paxos::net::HostOf(remote) + " " + paxos::Name(why.code());
  const bool is_news = cut_off_.Hear(paxos::net::Now(), kind);
  if (is_news && when_cutting_off_) when_cutting_off_(remote + ": " + why.ToString());
}

}  // namespace lockservice
