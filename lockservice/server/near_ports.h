// The server's side of client/near_server.h.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "lockservice/access/caller.h"
#include "lockservice/client/near_server.h"
#include "lockservice/server/server.h"

namespace lockservice {

class Access;

namespace detail {

class NearPorts final : public NearServer {
 public:
  // Its clients count as having shown `credentials`, whose certificate gets the node's id once that
  // has started. Without `access` they may do everything.
  NearPorts(Server& server, Access* access, Credentials credentials)
      : server_(server), access_(access), credentials_(std::move(credentials)) {}

  std::unique_ptr<Port> Connect(const std::string& endpoint, Events& events) override;
  // Does nothing if the response is for none of its ports.
  void Deliver(paxos::Instant now, OutgoingResponse& response);
  void SendAllAway();

 private:
  class OpenPort;

  Server& server_;
  Access* const access_;
  Credentials credentials_;
  std::map<ConnectionId, OpenPort*> ports_;
  ConnectionId last_id_{std::uint64_t{1} << 63};  // far above those of sockets
};

}  // namespace detail
}  // namespace lockservice
