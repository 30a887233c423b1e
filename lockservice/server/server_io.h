// A Server on the runtime: brings it clients' requests, peers' messages, disk events and time, and
// sends what it answers. It writes to connections at the end of a turn, and also while it applies
// a large slot (Server::Drain).
//
//   clients --frames--> ServerLoop --OnRequest--> Server --Drain--> disk, peers
//      ^                    |                       |
//      '------ flush -------'<---- TakeOutgoing ----'
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "lockservice/server/near_ports.h"
#include "lockservice/server/server.h"
#include "net/clients/client_listener.h"
#include "net/connection.h"
#include "net/listener.h"
#include "net/loop/address.h"
#include "net/node_loop.h"
#include "net/runtime.h"
#include "net/tcp_transport.h"
#include "net/wire/news.h"

namespace paxos::net {
class Tls;
}

namespace lockservice {

class Access;

struct ServerLoopOptions {
  paxos::ClusterId cluster{};
  paxos::net::Address client_listen{};

  // Client connections; more are refused as overloaded.
  std::size_t connections_max = 4096;

  // Answers that a client's socket has not taken yet; a client that does not read is cut off.
  std::size_t answer_bytes_max = std::size_t{4} << 20;

  // Null: every connection is plain. Otherwise plain ones are taken only from loopback, unless
  // `admits_plain_from_afar`.
  std::shared_ptr<const paxos::net::Tls> tls{};
  bool admits_plain_from_afar = false;

  // Who may do what; it must outlive the loop. Null: everybody may do everything.
  Access* access = nullptr;

  // As `connections_max`, for those from one IP address.
  std::size_t connections_per_address_max = 2048;
};

class ServerLoop final : public paxos::net::NodeLoop {
 public:
  // All must outlive the loop.
  ServerLoop(paxos::net::Runtime& runtime, paxos::net::TcpTransport& transport, Server& server,
             const ServerLoopOptions& options);
  ~ServerLoop() override;

  // Recovers and replays.
  paxos::Status Recover(
      const std::function<void(paxos::Slot at, paxos::Slot of)>& replay_progress = {});
  // Then opens both ports. kIo: one cannot be had.
  paxos::Status OpenPorts();

  // Where clients reach it, with the port that was given. After OpenPorts.
  [[nodiscard]] const paxos::net::Address& client_address() const { return clients_.address(); }

  // One line for the operator about connections that were cut off: the first of each host for each
  // kind of reason, and again when an hour went by without. Who merely connects and goes, as health
  // checks do, is not told.
  void WhenCuttingOff(std::function<void(const std::string&)> function);

  // For lockd's doors, whose turns must follow this loop's. They count as this server.
  [[nodiscard]] detail::NearServer& near_server() { return near_ports_; }

  // Internal. As in ClientListener.
  [[nodiscard]] paxos::Status CheckRoom() const { return clients_.CheckRoom(); }

  paxos::Instant OnTurn(paxos::Instant now) override;

 private:
  class ClientPort;

  paxos::Status OnRequest(ClientPort& from, std::string_view payload);
  void FollowMembers(paxos::Instant now);
  paxos::Instant WatchQuorum(paxos::Instant now);
  void Send(std::span<OutgoingResponse> responses);

  paxos::net::Runtime& runtime_;
  Server& server_;
  ServerLoopOptions options_;
  std::function<void(const std::string&)> when_cutting_off_{};
  paxos::net::detail::ClientListener clients_;
  detail::NearPorts near_ports_;
  std::optional<paxos::Instant> asked_at_;  // by a client, in this turn
  std::uint64_t members_version_ = 0;       // that the Access and the clients know
  bool is_serving_ = false;
};

}  // namespace lockservice
