#include "service/group/client_ports.h"

#include <utility>

#include "net/node_loop.h"
#include "net/runtime.h"
#include "net/service/certificates.h"
#include "net/trunk/channel.h"
#include "paxos/session/gate.h"
#include "service/common/protocol.h"

namespace paxos::service {
namespace {

// A client without a certificate stays long enough to be told so.
constexpr Duration kStrangersPatience = std::chrono::seconds{5};

constexpr const char* kRemovedServer =
    "the certificate is that of a server which this cluster has removed";

std::string UserOfServer(const net::Certified& who) {
  return "server:" + (who.host.empty() ? ShortText(who.node) : who.host);
}

// A removed server may find out that it is removed: it may ask who the members are, and repeat its
// own removal or its own addition, which the log then answers without a change [N1].
bool IsAboutOwnRemoval(const SessionRequest& request, NodeId self) {
  const auto* question = std::get_if<Question>(&request.body);
  if (question == nullptr) return false;
  const Result<Inquiry> inquiry = Decode<Inquiry>(question->payload);
  if (!inquiry) return false;
  const auto* change = std::get_if<MemberChange>(&*inquiry);
  if (change == nullptr) return std::holds_alternative<MembersInquiry>(*inquiry);
  if (const auto* add = std::get_if<AddMember>(change)) return add->member.node == self;
  const auto* removal = std::get_if<RemoveMember>(change);
  return removal != nullptr && removal->node == self;
}

// These give up a session, or restrict their sender.
bool NeedsNoRight(const SessionRequest& request) {
  return std::holds_alternative<CloseSession>(request.body) ||
         (request.id == paxos::detail::kTieRequest &&
          std::holds_alternative<Question>(request.body));
}

}  // namespace

class ClientPorts::Port final : public net::detail::ClientListener::Client {
 public:
  explicit Port(ClientPorts& owner) : owner_(owner), patience_(owner.runtime_) {}

  [[nodiscard]] bool is_known() const { return is_known_; }
  [[nodiscard]] const std::string& user() const { return user_; }
  [[nodiscard]] const std::string& host() const { return host_; }

 private:
  [[nodiscard]] bool IsAdmin() const {
    return is_admin_ && (host_.empty() || owner_.member_names_.contains(host_));
  }
  // It is asked at each request, so a removal also holds for open connections.
  [[nodiscard]] bool IsRemoved() const {
    if (node_ == NodeId{}) return false;
    const Configurations& log = owner_.dispatcher_.sessions().node().replica().configurations();
    return !log.everyone().Lists(node_) && log.WasRemoved(node_);
  }

  void OnOpened() override {
    const std::optional<net::Certified> who = connection().certified();
    is_known_ = !owner_.has_tls_ || (who && who->cluster == owner_.cluster_);
    is_admin_ = !owner_.has_tls_ ||
                (who && (who->role == net::Certified::Role::kServer || who->user == kAdminUser));
    if (who) user_ = who->user.empty() ? UserOfServer(*who) : who->user;
    if (who) host_ = who->host;
    if (who && is_known_) node_ = who->node;
    if (is_known_) {
      // A call that fits no slot is read, and refused. If its connection were closed, the client
      // would send it again on each new one, and get no other call through.
      ReadRequestsOf(ClientConnectionOptions().payload_bytes_max);
      return owner_.OnClient(id());
    }
    patience_.SetAfter(kStrangersPatience, [this] {
      connection().Close({ErrorCode::kNotPermitted, "it has no certificate of this cluster"});
    });
  }

  Status OnRequest(const Frame& frame) override {
    if (frame.group < detail::kReasonsGroup) return RefuseOldClient(frame.payload);
    if (IsAdmitted()) return owner_.OnRequest(id(), frame.payload, IsAdmin());
    const auto request = Decode<SessionRequest>(frame.payload);
    if (!request) return request.error();
    if (is_known_) return OnRequestOfRemoved(*request, frame.payload);
    Answer(request->id,
           Refused{"this cluster serves only clients that show one of its certificates",
                   ErrorReason::kForbidden});
    return Status::Ok();
  }

  // [X1] A refusal would say that a call has had no effect, although it may have been sent before
  // the removal too. So the session is called expired, and the Open of the next one is refused.
  Status OnRequestOfRemoved(const SessionRequest& request, std::string_view bytes) {
    const bool may_ask = IsAboutOwnRemoval(request, node_);
    if (may_ask || NeedsNoRight(request)) return owner_.OnRequest(id(), bytes, may_ask);
    if (paxos::detail::SessionNamedIn(request.body))
      Answer(request.id,
             CommandResult{SessionError::kExpired, owner_.dispatcher_.sessions().applied()});
    else
      Answer(request.id, Refused{kRemovedServer, ErrorReason::kForbidden});
    return Status::Ok();
  }

  // [X1] As for a removed server, a session is called expired, and the next Open is refused. If the
  // connection were closed, the client would try one server after the other, and never say why.
  Status RefuseOldClient(std::string_view payload) {
    const auto request = Decode<SessionRequest>(payload);
    if (!request) return request.error();
    const Status why = detail::ClientIsTooOld();
    NoteRefusal(why);
    if (paxos::detail::SessionNamedIn(request->body))
      Answer(request->id, CommandResult{SessionError::kExpired}, kFormatVersion);
    else
      Answer(request->id, Refused{why.message()}, kFormatVersion);
    return Status::Ok();
  }

  void Answer(RequestId request, const SessionAnswer& answer,
              unsigned version = paxos::detail::kReasonsVersion) {
    connection().Send(FrameType::kClientResponse, 0, [&](std::string* out) {
      BinaryWriter(out, version).Write(SessionResponse{request, answer});
    });
  }

  Status MayBackUp(const paxos::detail::BackupRequest& /*request*/) override {
    if (IsStillAMember()) return Status::Ok();
    return Status(
               ErrorCode::kNotPermitted,
               std::string(detail::kBackupForbidden) +
                   (IsRemoved() ? kRemovedServer
                                : "a backup takes the certificate of a server, or of user admin"))
        .WithReason(ErrorReason::kForbidden);
  }

  bool IsAdmitted() override { return is_known_ && !IsRemoved(); }
  bool IsStillAMember() override { return IsAdmitted() && IsAdmin(); }
  void OnGone() override { owner_.OnClientGone(id()); }

  ClientPorts& owner_;
  net::Timer patience_;
  std::string user_;
  std::string host_;
  NodeId node_{};  // that its certificate names; 0 for a user or a host
  bool is_known_ = false;
  bool is_admin_ = false;
};

ClientPorts::ClientPorts(net::Runtime& runtime, detail::Dispatcher& dispatcher,
                         paxos::detail::Backups& backups, Log log, Answers answers)
    : runtime_(runtime),
      dispatcher_(dispatcher),
      backups_(backups),
      answers_(std::move(answers)),
      clients_([this] { return std::make_unique<Port>(*this); },
               [log = std::move(log)](const std::string& remote, const Status& why) {
                 log(Severity::kWarning,
                     "client " + remote + ": " + net::detail::WithoutControls(why.message()));
               },
               &backups) {}

Status ClientPorts::Open(const net::Address& address, ClusterId cluster, NodeId self,
                         const std::shared_ptr<const net::Tls>& tls,
                         net::detail::SharedPort* shared_port) {
  cluster_ = cluster;
  has_tls_ = tls != nullptr;
  if (has_tls_)
    own_user_ =
        UserOfServer({.node = self, .host = tls->identity().value_or(net::Certified{}).host});
  near_->Open(runtime_, *this);
  clients_.LeadToLeaderOf(dispatcher_.sessions());
  const net::ListenerOptions options{.address = address,
                                     .connection = ClientConnectionOptions(),
                                     .tls = tls,
                                     .admits_plain_from_loopback = false};
  const net::Hello hello{.role = net::Role::kPeer,
                         .cluster = cluster,
                         .node = self,
                         .levels = {.machine = detail::kServiceLevel}};
  return clients_.Open(runtime_, options, GreetingOf(hello), shared_port)
      .Annotate("the address for clients");
}

void ClientPorts::OnClientGone(ConnectionId connection) {
  dispatcher_.OnDisconnect(connection);
  backups_.OnDisconnect(connection);
  meters_.OnDisconnect(connection);
}

void ClientPorts::EndTurn(Instant now) {
  clients_.EndTurn(now);
  meters_.EndTurn();
}

void ClientPorts::Send(ConnectionId to, const std::string& response) {
  if (detail::NearPort::IsNear(to)) return near_->Send(to, response);
  if (const auto* port = clients_.Find<Port>(to)) {
    port->connection().Send(FrameType::kClientResponse, 0,
                            [&](std::string* out) { out->append(response); });
  }
}

bool ClientPorts::HasRoom(ConnectionId connection) const {
  if (detail::NearPort::IsNear(connection)) return near_->HasRoom(connection);
  const auto* port = clients_.Find<Port>(connection);
  if (port == nullptr || !port->connection().is_open()) return false;
  const std::size_t waiting = port->connection().queued_bytes();
  // On a full trunk, each group has one large answer at a time.
  const net::detail::Channel* const channel = port->connection().channel();
  if (channel != nullptr && channel->IsOverfull(waiting)) return false;
  return waiting < ClientConnectionOptions().write_bytes_max / 2;
}

std::string_view ClientPorts::UserOf(ConnectionId connection) const {
  if (detail::NearPort::IsNear(connection)) return own_user_;
  const auto* port = clients_.Find<Port>(connection);
  return port == nullptr ? std::string_view() : port->user();
}

std::string_view ClientPorts::HostOf(ConnectionId connection) const {
  const auto* port = clients_.Find<Port>(connection);
  return port == nullptr ? std::string_view() : port->host();
}

void ClientPorts::SendToAll(const std::string& response) {
  near_->SendToAll(response);
  clients_.ForEach<Port>([&](const Port& port) {
    if (port.is_known()) Send(port.id(), response);
  });
}

}  // namespace paxos::service
