// One attempt to get a socket that leads to the leader: connects to a server, and makes a
// RelayRequest there (port_protocol.h). A client asks a follower so, and that one asks the leader.
#pragma once

#include <functional>
#include <string>

#include "net/clients/access.h"
#include "net/clients/port_protocol.h"

namespace paxos::net::detail {

class RelayDial final : private ServerConnectionEvents {
 public:
  struct Socket {
    int fd = -1;                 // to be taken over
    bool was_encrypted = false;  // the request
    Duration lost_time{};        // as in ServerConnection
  };
  // Called once, and perhaps by Begin. It may destroy the RelayDial.
  using OnEnd = std::function<void(const Result<Socket>& socket)>;

  // `runtime` and `access` must outlive it. It has no time limit but those of the dial.
  RelayDial(Runtime& runtime, const ClientAccess& access, RelayRequest request, OnEnd on_end);
  void Begin(const std::string& server);

 private:
  Status OnConnected(Connection& connection, const Hello& theirs) override;
  Status OnFrame(const Frame& frame) override;
  void OnNotConnected(const Status& why) override { End(why); }
  void OnClosed(const Status& why) override { End(why); }
  void End(const Result<Socket>& socket);

  const ClientAccess& access_;
  const RelayRequest request_;
  OnEnd on_end_;
  ServerConnection connection_;
  Connection* connected_ = nullptr;
};

}  // namespace paxos::net::detail
