// How the lock service's clients use a ServerConnection (net/clients/server_connection.h).
#pragma once

#include <chrono>
#include <cstdint>

#include "lockservice/client/identity_io.h"
#include "lockservice/protocol.h"
#include "net/clients/server_connection.h"

namespace lockservice::detail {

// One name server that does not answer costs a look-up five seconds. More would cost sessions.
inline constexpr paxos::Duration kLookupTimeMax = std::chrono::seconds{6};

// For a server of `cluster`; 0: of any.
paxos::net::detail::ClientProtocol ProtocolFor(const ClientIdentity& identity,
                                               paxos::ClusterId cluster,
                                               std::uint32_t response_bytes_max);

paxos::Result<Response> ResponseIn(const paxos::Frame& frame);

}  // namespace lockservice::detail
