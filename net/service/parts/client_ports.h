// The connections of a server's clients: takes their requests apart, and sends the answers.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "net/listener.h"
#include "net/service/log.h"
#include "paxos/session/backups.h"
#include "paxos/session/requests.h"

namespace paxos::service {

class ClientPortEvents {
 public:
  virtual ~ClientPortEvents() = default;
  // `is_admin`: the client may change the members. An error closes the connection.
  virtual Status OnRequest(const Asker& asker, const SessionRequestBody& body, bool is_admin) = 0;
  virtual void OnClient(ConnectionId connection) = 0;
  virtual void OnClientGone(ConnectionId connection) = 0;
  // Only from a client that may change the members.
  virtual Status OnBackup(ConnectionId /*from*/, const paxos::detail::BackupRequest& /*request*/) {
    return {ErrorCode::kInvalidArgument, "this server makes no backups"};
  }
};

class ClientPorts final : private net::ListenerEvents {
 public:
  // `events` must outlive it.
  ClientPorts(ClientPortEvents& events, Log log);
  ~ClientPorts() override;

  // With `tls`, only clients that show a certificate of `cluster` are served.
  Status Open(net::Runtime& runtime, const net::Address& address, ClusterId cluster, NodeId self,
              const std::shared_ptr<const net::Tls>& tls);
  // `response` is an encoded SessionResponse. False: it is too large.
  bool Send(const Asker& to, const std::string& response);
  // Whether the connection is open, and has room for the largest reply.
  [[nodiscard]] bool HasRoom(ConnectionId connection) const;
  void SendToAll(const std::string& response);
  void SendBackup(ConnectionId to, const paxos::detail::BackupPart& part);

 private:
  class Port;

  void OnConnection(std::unique_ptr<net::Connection> connection, const net::Hello& theirs) override;
  void OnGreetingFailed(const std::string& remote, const Status& why) override;

  ClientPortEvents& events_;
  const Log log_;
  net::Runtime* runtime_ = nullptr;
  ClusterId cluster_{};
  bool has_tls_ = false;
  Instant quiet_until_ = Instant::min();
  ConnectionId last_connection_{};
  std::map<ConnectionId, std::unique_ptr<Port>> ports_;
  std::unique_ptr<net::Listener> listener_;
};

}  // namespace paxos::service
