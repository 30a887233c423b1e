#include "net/service/parts/client_ports.h"

#include <utility>

#include "net/runtime.h"
#include "net/service/admin/download.h"
#include "net/service/certificates.h"
#include "net/service/parts/protocol.h"

namespace paxos::service {
namespace {

constexpr Duration kBetweenRefusalsLogged = std::chrono::seconds{10};
// A client without a certificate stays long enough to be told so.
constexpr Duration kStrangersPatience = std::chrono::seconds{5};

}  // namespace

class ClientPorts::Port final : public net::ConnectionHandler {
 public:
  Port(ClientPorts& owner, ConnectionId id, std::unique_ptr<net::Connection> connection)
      : owner_(owner), id_(id), connection_(std::move(connection)), patience_(*owner.runtime_) {
    connection_->SetHandler(*this);
    const std::optional<net::Certified> who = connection_->certified();
    is_known_ = !owner.has_tls_ || (who && who->cluster == owner.cluster_);
    is_admin_ = !owner.has_tls_ ||
                (who && (who->role == net::Certified::Role::kServer || who->user == kAdminUser));
    if (is_known_) return;
    patience_.SetAfter(kStrangersPatience, [this] {
      connection_->Close({ErrorCode::kNotPermitted, "it has no certificate of this cluster"});
    });
  }

  net::Connection& connection() { return *connection_; }
  [[nodiscard]] bool is_known() const { return is_known_; }

 private:
  Status OnFrame(net::Connection& /*connection*/, const Frame& frame) override {
    if (frame.type == FrameType::kBackupRequest) return OnBackup(frame.payload);
    const auto request = Decode<SessionRequest>(frame.payload);
    if (!request) return request.error();
    if (is_known_) return owner_.events_.OnRequest({id_, request->id}, request->body, is_admin_);
    const Refused refused{"this cluster serves only clients that show one of its certificates"};
    connection_->Send(FrameType::kClientResponse, 0, SessionResponse{request->id, refused});
    return Status::Ok();
  }

  Status OnBackup(std::string_view payload) {
    const auto request = Decode<paxos::detail::BackupRequest>(payload);
    if (!request) return request.error();
    if (is_known_ && is_admin_) return owner_.events_.OnBackup(id_, *request);
    owner_.SendBackup(id_,
                      {.refusal = std::string(detail::kBackupForbidden) +
                                  "a backup takes the certificate of a server, or of user admin"});
    return Status::Ok();
  }

  void OnClosed(net::Connection& /*connection*/, const Status& /*why*/) override {
    owner_.events_.OnClientGone(id_);
    owner_.ports_.erase(ConnectionId{id_});  // this object
  }

  ClientPorts& owner_;
  const ConnectionId id_;
  const std::unique_ptr<net::Connection> connection_;
  net::Timer patience_;
  bool is_known_ = false;
  bool is_admin_ = false;
};

ClientPorts::ClientPorts(ClientPortEvents& events, Log log)
    : events_(events), log_(std::move(log)) {}

ClientPorts::~ClientPorts() = default;

Status ClientPorts::Open(net::Runtime& runtime, const net::Address& address, ClusterId cluster,
                         NodeId self, const std::shared_ptr<const net::Tls>& tls) {
  runtime_ = &runtime;
  cluster_ = cluster;
  has_tls_ = tls != nullptr;
  const net::ListenerOptions options{.address = address,
                                     .connection = ClientConnectionOptions(),
                                     .tls = tls,
                                     .admits_plain_from_loopback = false};
  const net::Hello hello{.role = net::Role::kPeer, .cluster = cluster, .node = self};
  auto listener = net::Listener::Open(runtime, options, GreetingOf(hello), *this);
  if (!listener) return listener.error().Annotate("the address for clients");
  listener_ = *std::move(listener);
  return Status::Ok();
}

bool ClientPorts::Send(const Asker& to, const std::string& response) {
  if (response.size() > ClientConnectionOptions().payload_bytes_max) return false;
  const auto port = ports_.find(to.connection);
  if (port == ports_.end()) return true;
  port->second->connection().Send(FrameType::kClientResponse, 0,
                                  [&](std::string* out) { out->append(response); });
  return true;
}

bool ClientPorts::HasRoom(ConnectionId connection) const {
  const auto port = ports_.find(connection);
  return port != ports_.end() && port->second->connection().is_open() &&
         port->second->connection().queued_bytes() < ClientConnectionOptions().write_bytes_max / 2;
}

void ClientPorts::SendToAll(const std::string& response) {
  for (const auto& [id, port] : ports_)
    if (port->is_known()) Send({id}, response);
}

void ClientPorts::SendBackup(ConnectionId to, const paxos::detail::BackupPart& part) {
  const auto port = ports_.find(to);
  if (port != ports_.end()) port->second->connection().Send(FrameType::kBackupPart, 0, part);
}

void ClientPorts::OnConnection(std::unique_ptr<net::Connection> connection,
                               const net::Hello& /*theirs*/) {
  const ConnectionId id = ++last_connection_;
  ports_[id] = std::make_unique<Port>(*this, id, std::move(connection));
  if (ports_[id]->is_known()) events_.OnClient(id);
}

// Who says nothing and goes checks whether the port is open.
void ClientPorts::OnGreetingFailed(const std::string& remote, const Status& why) {
  if (why.code() == ErrorCode::kUnavailable || net::Now() < quiet_until_) return;
  quiet_until_ = net::Now() + kBetweenRefusalsLogged;
  log_(Severity::kWarning, "refused a client at " + remote + ": " + ToText(why.message()));
}

}  // namespace paxos::service
