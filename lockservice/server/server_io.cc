#include "lockservice/server/server_io.h"

#include <algorithm>
#include <set>
#include <utility>

#include "lockservice/access/native_caller.h"
#include "lockservice/objects/force.h"
#include "net/tls/owned_nonce.h"
#include "paxos/codec/archive.h"

namespace lockservice {

using paxos::ErrorCode;
using paxos::Frame;
using paxos::FrameLimits;
using paxos::FrameType;
using paxos::Status;
using paxos::net::Hello;

namespace {

constexpr std::string_view kClientIsTooOld =
    "this client is older than release 0.6, which this server needs; upgrade lockctl, or build the "
    "program with a newer library";

// What a client may send: requests, and no larger than the largest honest one.
FrameLimits RequestLimits() {
  FrameLimits limits;
  limits.cap.fill(0);
  limits.SetCap(FrameType::kBatch, paxos::detail::kBatchBytesMax);
  limits.SetCap(FrameType::kBackupRequest, 1024).SetCap(FrameType::kComparisonRequest, 1024);
  return limits.SetCap(FrameType::kClientRequest, kRequestBytesMax);
}

// What this server would show at its own port.
Credentials OwnCredentials(const ServerLoopOptions& options) {
  Credentials own{.remote = "127.0.0.1:0"};
  if (options.tls != nullptr)
    own.certificate = {options.cluster, paxos::net::Certified::Role::kServer};
  return own;
}

}  // namespace

// One client's connection.
class ServerLoop::ClientPort final : public paxos::net::detail::ClientListener::Client {
 public:
  explicit ClientPort(ServerLoop& loop) : loop_(loop) {}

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
    origin_->address = connection().remote();
    if (caller_) origin_->user = caller_->user();
    loop_.server_.SetOrigin(id(), std::move(*origin_));
    origin_.reset();
  }

  // The door of another server has signed already. Nobody else can pass for such a door.
  void Sign(Break& breaking) {
    const bool is_of_server = IsOfServer();
    if (is_of_server && !detail::SplitReason(breaking.reason).breaker.empty()) return;
    const std::string user = caller_ && !is_of_server ? caller_->user() : "";
    detail::SignReason(breaking.reason, {connection().remote(), user});
  }

  // [U1] A closed connection would make an old client try the next server for ever. All releases
  // report a refusal at once, and those after 0.1 end their session for this one.
  bool RefuseIfTooOld(const Request& request) {
    if (level_ >= kClientFloor) return false;
    Send({id(), request.id, ResponseBody(lockservice::Forbid(request.body, kClientIsTooOld))});
    return true;
  }

  // Whoever asks for more than it reads is told to come back, before it is cut off.
  void Send(const OutgoingResponse& response) {
    const auto* body = std::get_if<ResponseBody>(&response.body);
    if (response.id == kStandingRequest && body != nullptr)
      follows_members_ = std::holds_alternative<MembersResult>(*body);
    const bool is_read = body != nullptr && (std::holds_alternative<ReadResult>(*body) ||
                                             std::holds_alternative<StaleResult>(*body));
    if (is_read && connection().queued_bytes() > loop_.options_.answer_bytes_max / 2)
      return Send({id(), response.id, ResponseBody(RetryReason::kOverloaded)});
    connection().Send(FrameType::kClientResponse, level_,
                      [&](std::string* out) { response.AppendTo(out, level_); });
  }

  // The rest of a backup needs no majority, and no other server has it.
  void SendAway() {
    if (makes_backup()) return;
    connection().CloseAfterFlush({ErrorCode::kUnavailable, "this server is cut off"});
  }

 private:
  [[nodiscard]] bool IsOfServer() const {
    if (loop_.options_.tls != nullptr) return caller_ && caller_->IsMember();
    const auto from = paxos::net::ParseAddress(connection().remote());
    return from && paxos::net::detail::IsHostOfAMember(loop_.server_.session_server(), from->host);
  }

  void OnOpened() override {
    if (loop_.options_.access == nullptr) return;
    caller_.emplace(
        *loop_.options_.access,
        Credentials{.remote = connection().remote(), .certificate = connection().certified()},
        loop_.server_);
  }
  Status OnRequest(const Frame& frame) override {
    level_ = std::min(frame.group, kClientLevel);
    return loop_.OnRequest(*this, frame.payload);
  }
  Status MayBackUp(const BackupRequest& request) override {
    const Status may = caller_ ? caller_->Permit(request) : Status::Ok();
    return may.ok() ? may
                    : Status(may.code(), std::string(kForbidden) + may.message())
                          .WithReason(paxos::ErrorReason::kForbidden);
  }
  bool IsAdmitted() override { return !caller_ || caller_->Admit().ok(); }
  void OnGone() override { loop_.server_.OnDisconnect(id()); }

  ServerLoop& loop_;
  std::optional<NativeCaller> caller_;
  std::optional<Origin> origin_ = Origin{};  // until the server is told
  std::uint32_t level_ = 0;                  // that the client understands
  bool follows_members_ = false;
};

ServerLoop::ServerLoop(paxos::net::Runtime& runtime, paxos::net::TcpTransport& transport,
                       Server& server, const ServerLoopOptions& options)
    : NodeLoop(runtime, transport, server.node()),
      runtime_(runtime),
      server_(server),
      options_(options),
      clients_([this] { return std::make_unique<ClientPort>(*this); },
               [this](const std::string& remote, const Status& why) {
                 if (when_cutting_off_) when_cutting_off_(remote + ": " + why.ToString());
               },
               &server.backups()),
      near_ports_(server, options.access, OwnCredentials(options)) {
  clients_.LeadToLeaderOf(server.session_server());
  server_.set_cluster(options.cluster);
  server_.gate().OwnNoncesBy(paxos::net::detail::OwnedNonce);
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
  if (Status opened = clients_.Open(runtime_, listen, greeting); !opened.ok())
    return opened.Annotate("open the client port");
  is_serving_ = true;
  FollowMembers(paxos::net::Now());
  return Status::Ok();
}

paxos::Instant ServerLoop::OnTurn(paxos::Instant now) {
  if (!is_serving_) return paxos::kNever;
  if (server_.next_wakeup() <= now) server_.OnTime(now);
  server_.set_connections(clients_.size());
  server_.Drain(now, [this](std::span<OutgoingResponse> early) {
    Send(early);
    runtime_.Flush();
  });
  FollowMembers(now);
  clients_.EndTurn(now);
  std::vector<OutgoingResponse> responses = server_.TakeOutgoing();
  Send(responses);
  asked_at_.reset();
  return std::min(WatchQuorum(now), server_.next_wakeup());
}

// Clients that connect afterwards are served: they may want the status or a stale read, and for
// anything else they are told to ask elsewhere.
paxos::Instant ServerLoop::WatchQuorum(paxos::Instant now) {
  const detail::QuorumWatch& watch = server_.quorum_watch();
  const bool was_cut_off = watch.is_cut_off();
  const paxos::Instant next = server_.WatchQuorum(now);
  if (was_cut_off || !watch.is_cut_off()) return next;
  clients_.ForEach<ClientPort>([](ClientPort& port) { port.SendAway(); });
  near_ports_.SendAllAway();
  if (server_.AgeAt(now) && when_cutting_off_)
    when_cutting_off_("connections are closed, since this server is cut off from the majority");
  return next;
}

// [M1] The certificate of a server counts for as long as that is a member. Clients are told
// at once, since this server may be the last one that they know.
void ServerLoop::FollowMembers(paxos::Instant now) {
  const paxos::Configuration& newest = server_.node().replica().configurations().newest();
  if (newest.version == members_version_) return;
  members_version_ = newest.version;
  clients_.ForEach<ClientPort>([&](const ClientPort& port) {
    if (port.follows_members())
      server_.OnRequest(now, port.id(), {kStandingRequest, MembersRequest{}});
  });
  if (options_.access == nullptr) return;
  std::set<paxos::NodeId> members{server_.node().replica().options().self};
  for (const paxos::MemberInfo& member : newest.members) members.insert(member.node);
  options_.access->SetMembers(std::move(members));
}

void ServerLoop::Send(std::span<OutgoingResponse> responses) {
  if (responses.empty()) return;
  const paxos::Instant now = paxos::net::Now();
  for (OutgoingResponse& response : responses) {
    auto* const port = clients_.Find<ClientPort>(response.to);
    if (port == nullptr) {
      near_ports_.Deliver(now, response);
      continue;
    }
    if (NativeCaller* caller = port->caller()) caller->Review(response);
    port->Send(response);
  }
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
  if (from.RefuseIfTooOld(*request)) return Status::Ok();
  // The reads and calls of a turn share one reading of the clocks, which would be 4 % of the cost
  // of each. It only decides when a read is given up: entries get their time at the end of the
  // turn.
  const bool may_share = std::holds_alternative<ReadRequest>(request->body) ||
                         std::holds_alternative<CallRequest>(request->body);
  if (!asked_at_ || !may_share) asked_at_ = paxos::net::Now();
  const auto role = server_.node().replica().IsLeading() ? NativeCaller::Role::kLeader
                                                         : NativeCaller::Role::kFollower;
  Clearance clearance = caller != nullptr ? caller->Clear(*request, role) : Clearance{};
  if (auto* call = std::get_if<CallRequest>(&request->body);
      call != nullptr && !clearance.refusal) {
    from.TellOriginOnce();
    if (auto* breaking = std::get_if<Break>(&call->operation)) from.Sign(*breaking);
  }
  server_.OnRequest(*asked_at_, from.id(), *std::move(request), std::move(clearance));
  return Status::Ok();
}

}  // namespace lockservice
