// What a port for clients does with a RelayRequest (port_protocol.h).
//
//   client                    follower                        leader
//     | RelayRequest  --------> | RelayRequest{client} --------> | takes the socket as if it had
//     |  <-------------- answer |  <--------------------- answer | just accepted it
//     | TLS, hello, calls ====== splice =======================> |
//
// The follower never speaks for the client: the leader checks the client's own certificate and
// token. It takes only the client's address from the follower. A relayed connection counts against
// that address, never counts as coming from loopback, and is not relayed again.
#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "net/clients/relay_dial.h"
#include "net/clients/splice.h"
#include "net/listener.h"
#include "paxos/session/server.h"

namespace paxos::net::detail {

// Without TLS, this is all that tells another server from a client.
bool IsHostOfAMember(const SessionServer& server, const std::string& host);

class Relays {
 public:
  // `runtime` and `listener` must outlive it, and `server` its calls. `options` and `self` are the
  // listener's own.
  Relays(Runtime& runtime, const SessionServer& server, Listener& listener,
         const ListenerOptions& options, const Hello& self);

  // For a client that is admitted, and until it is destroyed, the attempt to relay it.
  using Attempt = std::unique_ptr<RelayDial>;
  // `from` must outlive the attempt, and is closed once that has ended. Null: it has ended. After
  // an error the caller closes `from`.
  Result<Attempt> OnRequest(Connection& from, const RelayRequest& request);

 private:
  Status TakeFromServer(Connection& from, const std::string& client);
  Status GreetAnew(Connection& from, const Address& client);
  void Join(Connection& client, int leader, const std::shared_ptr<void>& place);

  Runtime& runtime_;
  const SessionServer& server_;
  Listener& listener_;
  const Hello self_;
  const bool has_tls_;
  const ClientAccess access_;  // of this server, at the leader
  std::map<std::uint64_t, Splice> splices_;
  std::uint64_t last_splice_ = 0;
};

}  // namespace paxos::net::detail
