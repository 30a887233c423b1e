// How the requests and responses of paxos/dispatch/inquiries.h travel between a client and a port.
#pragma once

#include <cstdint>
#include <string_view>

#include "net/connection.h"
#include "net/wire/greeting.h"
#include "paxos/dispatch/inquiries.h"
#include "paxos/session/requests.h"

namespace paxos::service {

namespace detail {
// What a server says as Levels::machine in its hello to a client. Without it, a client of 0.6 would
// send neither ties nor batches.
inline constexpr std::uint32_t kServiceLevel = 2;
// The group of the frames of a client's requests, to a service or to a host, and of a host's
// responses. Their sender reads and writes descriptions of kReasonsVersion (paxos/core/reasons.h).
// Releases before 0.6 say 0. A client's hello has no level, so its first request is refused.
inline constexpr std::uint32_t kReasonsGroup = 1;

// How a refusal of a backup begins that is for lack of a right.
inline constexpr std::string_view kBackupForbidden = "not permitted: ";

inline Status ClientIsTooOld() {
  return {ErrorCode::kNotPermitted,
          "this client is of a release older than 0.6, which the server does not work with. "
          "Upgrade the client to 0.6 or later"};
}
}  // namespace detail

// What a server's ports pass on.
class ClientPortEvents {
 public:
  virtual ~ClientPortEvents() = default;
  // As Dispatcher::OnRequest. An error closes the connection.
  virtual Status OnRequest(ConnectionId from, std::string_view request, bool is_admin) = 0;
  virtual void OnClient(ConnectionId connection) = 0;
  virtual void OnClientGone(ConnectionId connection) = 0;
};

// How a connection begins, for the side that says `ours`. A client with cluster 0 takes any.
net::Greeting GreetingOf(const net::Hello& ours);
// A connection that may carry the largest reply.
net::ConnectionOptions ClientConnectionOptions();

}  // namespace paxos::service
