// A client's connection to one server of a service at a time: a socket, a channel of a trunk, or
// the near port if that server is its own. Which server to try, and when, is for its owner to say.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "net/clients/leader_connection.h"
#include "net/tls/tls.h"
#include "paxos/session/client.h"
#include "quorate/options.h"
#include "service/client/near_port.h"

namespace paxos::service::detail {

class ServiceConnection final : private net::detail::ServerConnectionEvents {
 public:
  struct Events {
    std::function<void()> on_connected{};
    // An encoded SessionResponse. An error closes the connection.
    std::function<Status(std::string_view response)> on_response{};
    // Also if it was never made.
    std::function<void(const Status& why)> on_lost{};
  };

  // `runtime` and `client` must outlive it.
  ServiceConnection(net::Runtime& runtime, SessionClient& client, Events events);
  // Loads the certificates. `cluster` counts if `options` name none. If it is 0 too, the connection
  // keeps to the cluster of its certificate, or else to the first one that it meets.
  Status Configure(const ClientOptions& options, ClusterId cluster,
                   std::shared_ptr<NearPort> near_port);
  [[nodiscard]] const std::shared_ptr<NearPort>& near_port() const { return near_port_; }

  // Ends the last attempt, and begins one.
  void Open(const Connect& wish);
  // Without a word to the events.
  void Close();
  void Send(RequestId id, const SessionRequestBody& body);
  [[nodiscard]] bool is_connected() const;
  // As in LeaderConnection.
  Instant EndTurn(Instant now) { return socket_.EndTurn(now); }

 private:
  [[nodiscard]] net::detail::ClientProtocol MakeProtocol() const;
  Status OnConnected(net::Connection& connection, const net::Hello& theirs) override;
  void OnNotConnected(const Status& why) override { OnClosed(why); }
  Status OnFrame(const Frame& frame) override { return events_.on_response(frame.payload); }
  void OnClosed(const Status& why) override;

  net::Runtime& runtime_;
  const Events events_;
  std::shared_ptr<NearPort> near_port_;
  std::shared_ptr<net::Tls> tls_;
  std::shared_ptr<net::detail::Trunks> trunks_;
  bool reloads_tls_ = false;
  ClusterId cluster_{};
  net::detail::LeaderConnection socket_;
  std::optional<NearConnection> near_;  // in its place
};

}  // namespace paxos::service::detail
