// The protocol of a Service on its port for clients: finds out who they are, and passes on the
// requests of those that it serves.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "net/clients/client_listener.h"
#include "net/listener.h"
#include "net/service/log.h"
#include "service/client/near_port.h"
#include "service/common/protocol.h"

namespace paxos::service {

class ClientPorts final {
 public:
  // `events` must outlive it, and so must `backups`, which only clients get that may change the
  // members.
  ClientPorts(ClientPortEvents& events, Log log, paxos::detail::Backups* backups = nullptr);
  ~ClientPorts() { near_->Close(); }

  // As in ClientListener. Its log also says which servers were removed.
  void LeadToLeaderOf(const SessionServer& server) {
    server_ = &server;
    clients_.LeadToLeaderOf(server);
  }
  // With `tls`, only clients that show a certificate of `cluster` are served, and no server that
  // the cluster has removed.
  Status Open(net::Runtime& runtime, const net::Address& address, ClusterId cluster, NodeId self,
              const std::shared_ptr<const net::Tls>& tls,
              net::detail::SharedPort* shared_port = nullptr);
  // `response` is an encoded SessionResponse.
  void Send(ConnectionId to, const std::string& response);
  // Whether the connection is open, and has room for the largest reply.
  [[nodiscard]] bool HasRoom(ConnectionId connection) const;
  // As CallContext::user.
  [[nodiscard]] std::string_view UserOf(ConnectionId connection) const;
  // The host whose certificate the client has shown, or empty.
  [[nodiscard]] std::string_view HostOf(ConnectionId connection) const;
  // A host administers the group only while a member has its name.
  void SetMemberNames(std::set<std::string> names) { member_names_ = std::move(names); }
  void SendToAll(const std::string& response);
  [[nodiscard]] Status CheckRoom() const { return clients_.CheckRoom(); }
  // At the end of each turn. It also sends news of the leader.
  void SendBackups(Instant now) { clients_.EndTurn(now); }
  // For clients in this process, which have the rights of this server.
  [[nodiscard]] const std::shared_ptr<detail::NearPort>& near() const { return near_; }

 private:
  class Port;

  ClientPortEvents& events_;
  const SessionServer* server_ = nullptr;
  net::Runtime* runtime_ = nullptr;
  ClusterId cluster_{};
  bool has_tls_ = false;
  std::string own_user_;
  std::set<std::string> member_names_;
  net::detail::ClientListener clients_;
  const std::shared_ptr<detail::NearPort> near_ = std::make_shared<detail::NearPort>();
};

}  // namespace paxos::service
