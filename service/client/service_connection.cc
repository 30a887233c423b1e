#include "service/client/service_connection.h"

#include <limits>
#include <utility>

#include "net/clients/port_protocol.h"
#include "service/client/shared_connections.h"
#include "service/common/names.h"
#include "service/common/protocol.h"

namespace paxos::service::detail {

ServiceConnection::ServiceConnection(net::Runtime& runtime, SessionClient& client, Events events)
    : runtime_(runtime),
      events_(std::move(events)),
      socket_(runtime, client, {[this](const std::string& /*endpoint*/) { return MakeProtocol(); }},
              *this) {}

Status ServiceConnection::Configure(const ClientOptions& options, ClusterId cluster,
                                    std::shared_ptr<NearPort> near_port) {
  near_port_ = std::move(near_port);
  cluster_ = options.cluster.empty() ? cluster : ClusterIdOf(options.cluster);
  if (options.shared != nullptr) trunks_ = options.shared->trunks();
  if (options.tls.empty()) return Status::Ok();
  auto tls = TlsOfClient(options);
  if (!tls) return tls.error();
  tls_ = *std::move(tls);
  reloads_tls_ = options.shared == nullptr || !options.shared->is_watched();
  const std::optional<net::Certified> identity = tls_->identity();
  if (identity && cluster_ == ClusterId{}) cluster_ = identity->cluster;
  return Status::Ok();
}

void ServiceConnection::Open(const Connect& wish) {
  Close();
  if (near_port_ != nullptr && near_port_->IsOpenAt(wish.endpoint)) {
    near_.emplace(runtime_, near_port_,
                  NearConnection::Events{events_.on_connected, events_.on_response,
                                         std::bind_front(&ServiceConnection::OnClosed, this)});
    return;
  }
  socket_.Open(wish);
}

net::detail::ClientProtocol ServiceConnection::MakeProtocol() const {
  // Files that cannot be used leave the old certificates in use.
  if (reloads_tls_ && tls_->HaveFilesChanged()) static_cast<void>(tls_->Reload());
  net::DialOptions options{.connection = ClientConnectionOptions(), .tls = tls_};
  options.connection.write_bytes_max =
      std::numeric_limits<std::size_t>::max();  // calls are bounded
  return {.greeting = GreetingOf({.role = net::Role::kClient, .cluster = cluster_}),
          .dial = options,
          .trunks = trunks_};
}

void ServiceConnection::Close() {
  socket_.Close();
  near_.reset();
}

void ServiceConnection::Send(RequestId id, const SessionRequestBody& body) {
  if (near_) return near_->Send(id, body);
  socket_.Send(FrameType::kClientRequest, kReasonsGroup,
               std::pair<RequestId, const SessionRequestBody&>(id, body));
}

bool ServiceConnection::is_connected() const {
  return near_ ? near_->is_connected() : socket_.is_connected();
}

Status ServiceConnection::OnConnected(net::Connection& connection, const net::Hello& theirs) {
  if (Status release = net::detail::CheckRelease(theirs); !release.ok()) return release;
  connection.SendBatches();
  cluster_ = theirs.cluster;
  events_.on_connected();
  return Status::Ok();
}

void ServiceConnection::OnClosed(const Status& why) {
  near_.reset();
  events_.on_lost(why);
}

}  // namespace paxos::service::detail
