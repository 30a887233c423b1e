#include "lockservice/client/identity_io.h"

#include "lockservice/access/environment.h"
#include "lockservice/cluster_file/json_file.h"
#include "lockservice/protocol.h"
#include "net/connection.h"
#include "net/loop/address.h"
#include "net/peers/dial.h"
#include "net/tls/tls.h"

namespace lockservice {
namespace {

paxos::Result<std::string> ReadToken(const std::string& path) {
  const paxos::Result<std::string> bytes = ReadSettingsFile(path);
  if (!bytes.has_value()) return bytes.error();
  return detail::TokenIn(*bytes);
}

}  // namespace

paxos::Result<ClientIdentity> ReadIdentity(const IdentityFiles& files) {
  ClientIdentity identity;
  if (!files.tls_directory.empty()) {
    auto tls = paxos::net::Tls::Load(files.tls_directory);
    if (!tls.has_value()) return tls.error();
    identity.tls = *std::move(tls);
  }
  if (!files.token_file.empty()) {
    const paxos::Result<std::string> token = ReadToken(files.token_file);
    if (!token.has_value()) return token.error().Annotate("token file " + files.token_file);
    identity.token = *token;
  }
  return identity;
}

// Files that are no working set, perhaps because they are being replaced, leave the old one in use.
void SetTls(const ClientIdentity& identity, paxos::net::DialOptions& options) {
  if (identity.tls != nullptr && identity.follows_files && identity.tls->HaveFilesChanged())
    static_cast<void>(identity.tls->Reload());
  options.tls = identity.tls;
  options.falls_back_to_plain = identity.falls_back_to_plain;
}

paxos::Status ShowToken(const ClientIdentity& identity, paxos::net::Connection& connection,
                        const paxos::net::Hello& theirs) {
  if (theirs.levels.machine < kClientFloor) {  // [U1]
    return {paxos::ErrorCode::kNotPermitted,
            "the server is older than release 0.6, which this client needs; upgrade lockd, or use "
            "a client of the server's release"};
  }
  if (identity.token.empty()) return paxos::Status::Ok();
  const auto remote = paxos::net::ParseAddress(connection.remote());
  const bool is_near = remote.has_value() && paxos::net::IsLoopback(*remote);
  if (!is_near && !connection.is_encrypted()) {
    return {paxos::ErrorCode::kNotPermitted,
            connection.remote() + ": a token is not sent to another machine without TLS"};
  }
  connection.Send(paxos::FrameType::kClientRequest, kClientLevel,
                  Request{{}, LoginRequest{identity.token}});
  return paxos::Status::Ok();
}

}  // namespace lockservice
