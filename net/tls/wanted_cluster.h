// How a TLS dialer says which cluster it wants, before the other side has to choose a certificate.
// It offers the application protocol (ALPN) "quorate/CLUSTER_ID", which a lone server ignores. The
// server name (SNI) is not free for this, since proxies route by it.
//
// It is only a wish. The certificates and hellos of both sides are checked as without it.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "paxos/types.h"

namespace paxos::net::detail {

// The list of protocols, as it is sent.
std::string ProtocolsFor(ClusterId cluster);

// Reads the first bytes of a handshake. None: more must come. 0: it names no cluster.
std::optional<ClusterId> ClusterInHandshake(std::string_view bytes);

// The fatal alert no_application_protocol (RFC 7301), for a cluster that is not there.
inline constexpr std::string_view kNoSuchClusterAlert{"\x15\x03\x03\x00\x02\x02\x78", 7};

// What the dialer is told then, with or without TLS.
inline constexpr const char* kNoSuchGroupWords =
    "this host runs no such group: start the group there, or name the right one in "
    "ClientOptions::cluster";

}  // namespace paxos::net::detail
