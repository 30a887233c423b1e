// How a client gets in at any server of its cluster. It is the same for the connection that carries
// its calls, for its lookout, and for a server that it asks to relay.
#pragma once

#include <functional>
#include <string>

#include "net/clients/server_connection.h"

namespace paxos::net::detail {

struct ClientAccess {
  std::function<ClientProtocol(const std::string& endpoint)> protocol_at{};
  // Is called first on each connection, if it is set. An error ends the attempt.
  std::function<Status(Connection& connection, const Hello& theirs)> log_in{};

  [[nodiscard]] Status LogIn(Connection& connection, const Hello& theirs) const {
    return log_in ? log_in(connection, theirs) : Status::Ok();
  }
};

}  // namespace paxos::net::detail
