// How a client shows who it is to servers that have TLS or rules (docs/operate/security.md).
//
//   auto identity = ReadIdentity({.tls_directory = "/etc/quorate/tls", .token_file = "ci.token"});
//   if (!identity.has_value()) return identity.error();
//   auto session = Session::Open({.client = {.endpoints = {"10.0.0.1:7201"}}, .identity =
//   *identity});
#pragma once

#include <memory>
#include <string>

#include "paxos/types.h"
#include "quorate/result.h"

namespace paxos::net {
class Connection;
class Tls;
struct DialOptions;
struct Hello;
}  // namespace paxos::net

namespace lockservice {

// The default is an anonymous client without encryption.
struct ClientIdentity {
  std::shared_ptr<paxos::net::Tls> tls{};  // null: connections are plain
  // Empty: none. It goes before a client certificate. Without `tls` it is sent only to loopback
  // addresses, and calls to others fail as not permitted.
  std::string token{};

  // With `tls`: whether its files are read again before a new connection, if they have changed.
  bool follows_files = true;
  // With `tls`: whether a server without TLS is accepted. Only for a cluster that is moving to TLS.
  bool falls_back_to_plain = false;
  // The cluster whose servers are accepted; 0: any. One authority may have signed for several.
  paxos::ClusterId cluster{};
  // What its holds and waits show beside the host and the pid, to all who may read their locks.
  // Empty: the name of the executable file.
  std::string program{};
};

// Empty: there is none.
struct IdentityFiles {
  std::string tls_directory{};  // as `lockd certs` makes it
  std::string token_file{};     // the token on one line
};
paxos::Result<ClientIdentity> ReadIdentity(const IdentityFiles& files);

// ---- for whoever dials a server by itself

void SetTls(const ClientIdentity& identity, paxos::net::DialOptions& options);
// Sends the token, if there is one, on a new connection. kNotPermitted: others could read it there,
// or the server is older than release 0.6.
paxos::Status ShowToken(const ClientIdentity& identity, paxos::net::Connection& connection,
                        const paxos::net::Hello& theirs);

}  // namespace lockservice
