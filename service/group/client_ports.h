// The ports of a group for its clients, a socket and a NearPort. It finds out who the clients are,
// gives the requests of those that it serves to the Dispatcher, and sends the responses.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "net/clients/client_listener.h"
#include "net/listener.h"
#include "net/service/log.h"
#include "paxos/dispatch/dispatcher.h"
#include "service/client/near_port.h"
#include "service/common/protocol.h"
#include "service/monitor/request_meters.h"

namespace paxos::service {

class ClientPorts final : public detail::DispatcherOwner, private ClientPortEvents {
 public:
  // What only the group knows.
  struct Answers {
    // As DispatcherOwner::OnServerInquiry.
    std::function<void(const Asker& asker, const Inquiry& inquiry, bool is_admin)> on_inquiry{};
    // The first response on each connection.
    std::function<std::string()> members_news{};
  };

  // It uses `dispatcher` and `backups` from Open on, but not in its destructor. Only clients that
  // may change the members get backups.
  ClientPorts(net::Runtime& runtime, detail::Dispatcher& dispatcher,
              paxos::detail::Backups& backups, Log log, Answers answers);
  ~ClientPorts() override { near_->Close(); }

  // With `tls`, only clients that show a certificate of `cluster` are served, and no server that
  // the cluster has removed.
  Status Open(const net::Address& address, ClusterId cluster, NodeId self,
              const std::shared_ptr<const net::Tls>& tls,
              net::detail::SharedPort* shared_port = nullptr);
  // The host whose certificate the client has shown, or empty.
  [[nodiscard]] std::string_view HostOf(ConnectionId connection) const;
  // A host administers the group only while a member has its name.
  void SetMemberNames(std::set<std::string> names) { member_names_ = std::move(names); }
  void SendToAll(const std::string& response);
  [[nodiscard]] Status CheckRoom() const { return clients_.CheckRoom(); }
  // Sends parts of backups, and news of the leader.
  void EndTurn(Instant now);
  [[nodiscard]] const detail::RequestCounts& counts() const { return meters_.counts(); }
  // For clients in this process, which have the rights of this server.
  [[nodiscard]] const std::shared_ptr<detail::NearPort>& near() const { return near_; }

 private:
  class Port;

  Status OnRequest(ConnectionId from, std::string_view request, bool is_admin) override {
    return dispatcher_.OnRequest(from, request, is_admin);
  }
  void OnClient(ConnectionId connection) override { Send(connection, answers_.members_news()); }
  void OnClientGone(ConnectionId connection) override;

  Instant Now() override { return net::Now(); }
  void Send(ConnectionId to, const std::string& response) override;
  [[nodiscard]] bool HasRoom(ConnectionId connection) const override;
  [[nodiscard]] std::string_view UserOf(ConnectionId connection) const override;
  void OnServerInquiry(const Asker& asker, const Inquiry& inquiry, bool is_admin) override {
    answers_.on_inquiry(asker, inquiry, is_admin);
  }
  void OnCall(const Asker& asker, Instant now) override { meters_.OnCall(asker, now); }
  void OnRead() override { meters_.OnRead(); }
  void OnAnswer(const Asker& asker, const ServerAnswer& answer) override {
    meters_.OnAnswer(asker, answer);
  }

  net::Runtime& runtime_;
  detail::Dispatcher& dispatcher_;
  paxos::detail::Backups& backups_;
  const Answers answers_;
  detail::RequestMeters meters_;
  ClusterId cluster_{};
  bool has_tls_ = false;
  std::string own_user_;
  std::set<std::string> member_names_;
  net::detail::ClientListener clients_;
  const std::shared_ptr<detail::NearPort> near_ = std::make_shared<detail::NearPort>();
};

}  // namespace paxos::service
